package io.sinkron.examples.cli;

import io.sinkron.examples.cli.LoadReport.Second;
import io.sinkron.examples.json.JsonWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import tools.jackson.databind.JsonNode;

/**
 * {@code load}: sends requests at a fixed rate and measures their latencies.
 *
 * <p>Each request has a time at which it is due, and its latency counts from then, also if it could be sent only later because the server was slow with the ones before. Otherwise a server that stands
 * still for a second would spoil one measurement instead of a thousand (coordinated omission).
 */
@Command(
        name = "load",
        description =
                "Sends requests at a fixed rate, and prints their latencies. Its locks, queues and keys begin with"
                        + " 'load-'.")
final class LoadCommand extends ClientCommand {
    private static final int MAX_RATE = 1_000_000;
    private static final int MAX_SECONDS = 86_400;
    private static final int MAX_CONNECTIONS = 10_000;
    private static final int NAMES = 10_000;
    private static final int QUEUES = 16;

    /** The number of cache requests for each write. */
    private static final int READS_A_WRITE = 10;

    private static final int WAIT_MILLIS = 1_000;
    private static final int SESSION_TTL_MILLIS = 60_000;
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(SESSION_TTL_MILLIS / 4 / 1_000);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final String BODY = "x".repeat(100);
    private static final byte[] NOTHING = {};
    private static final byte[] SESSION = JsonWriter.object(w -> w.integer("ttl_ms", SESSION_TTL_MILLIS));
    private static final byte[] VALUE = JsonWriter.object(w -> w.text("value", BODY));
    private static final byte[] MESSAGE =
            JsonWriter.object(w -> w.objects("messages", List.of(BODY), (message, body) -> message.text("body", body)));

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "1000",
            description = "Requests per second. Default: 1000")
    private int rate;

    @Option(
            names = "--seconds",
            converter = OptionValues.Seconds.class,
            paramLabel = "N",
            defaultValue = "30",
            description = "How many seconds the test runs. Default: 30")
    private int seconds;

    @Option(
            names = "--mix",
            paramLabel = "lock,queue,cache",
            split = OptionValues.COMMA,
            splitSynopsisLabel = ",",
            defaultValue = "lock,queue,cache",
            description = "The services to test, in equal parts. Default: all three")
    private List<Service> mix;

    @Option(
            names = "--connections",
            paramLabel = "N",
            defaultValue = "64",
            description = "The most connections, each with one request at a time. Default: 64")
    private int connections;

    @Option(names = "--report", paramLabel = "FILE", description = "Writes a page with charts to this file (HTML).")
    private Path report;

    private final Map<Service, Recorder> recorders = new EnumMap<>(Service.class);
    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final AtomicLong next = new AtomicLong();

    /** The services that {@code --mix} can name. */
    enum Service {
        lock,
        queue,
        cache
    }

    private void check(String option, int value, int max) {
        if (value < 1 || value > max) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Invalid value for option '" + option + "': " + value + " is not between 1 and " + max);
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        check("--rate", rate, MAX_RATE);
        check("--seconds", seconds, MAX_SECONDS);
        check("--connections", connections, MAX_CONNECTIONS);
        // The JDK keeps only five idle connections to a server by default, and would close the others after each
        // request.
        System.setProperty("http.maxConnections", String.valueOf(connections));
        ApiClient api = client.client();
        api.requireReadyNode();
        for (Service service : Service.values()) {
            recorders.put(service, new Recorder(LoadReport.MIN_NANOS, LoadReport.MAX_NANOS, 3));
        }
        CompletableFuture<Long> startNanos = new CompletableFuture<>();
        CountDownLatch connecting = new CountDownLatch(connections);
        CountDownLatch running = new CountDownLatch(connections);
        for (int i = 0; i < connections; i++) {
            Worker worker = new Worker(api, i);
            Thread thread = new Thread(
                    () -> {
                        try {
                            worker.connect(connecting);
                            worker.run(startNanos.join());
                        } finally {
                            running.countDown();
                        }
                    },
                    "load-" + i);
            thread.setDaemon(true);
            thread.start();
        }
        // The clock starts after the handshakes, which are no part of a request's latency.
        connecting.await();
        startNanos.complete(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(100));
        LoadReport result = watch(running, startNanos.join());
        result.print(out(), errors());
        if (report != null) {
            Files.writeString(
                    report,
                    result.html("sinkron load: " + rate + " requests/s for " + seconds + " s, " + mix, errors()));
            out().println("report: " + report);
        }
        return errors.isEmpty() ? 0 : 1;
    }

    private Map<String, Long> errors() {
        Map<String, Long> counted = new TreeMap<>();
        errors.forEach((code, count) -> counted.put(code, count.sum()));
        return counted;
    }

    /** Prints a line each second until all requests are answered. */
    private LoadReport watch(CountDownLatch running, long startNanos) throws InterruptedException {
        LoadReport result = new LoadReport();
        boolean isOver = false;
        for (long number = 1; !isOver; number++) {
            long endNanos = startNanos + TimeUnit.SECONDS.toNanos(number);
            isOver = running.await(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            Histogram all = LoadReport.newHistogram();
            for (Service service : Service.values()) {
                Histogram interval = recorders.get(service).getIntervalHistogram();
                result.of(service).add(interval);
                all.add(interval);
            }
            Second second = result.add(all, errors());
            if (!isOver) {
                out().println(second);
            }
        }
        return result;
    }

    /** Sends one request after the other. Each worker has a session of its own, and takes and releases, sends, receives and acknowledges in turn. */
    private final class Worker {
        private final ApiClient api;
        private final int node;
        private final SplittableRandom random;
        private String session = "";
        private long keptNanos;
        private String lock = "";
        private long token;
        private String queue = "";
        private final List<String> receipts = new ArrayList<>();

        Worker(ApiClient api, int number) {
            this.api = api;
            this.node = number;
            this.random = new SplittableRandom(number);
        }

        void connect(CountDownLatch connecting) {
            try {
                call("GET", "/health/live", NOTHING);
            } catch (CommandFailure unreachable) {
                // Each request tries again, and counts its failure.
            } finally {
                connecting.countDown();
            }
        }

        void run(long startNanos) {
            long count = (long) rate * seconds;
            for (long i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
                // Not i * nanos a request: that would round the rate.
                long dueNanos = startNanos + (long) (i * (1e9 / rate));
                for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
                    LockSupport.parkNanos(left);
                }
                Service service = mix.get((int) (i % mix.size()));
                try {
                    send(service);
                    recorders.get(service).recordValue(Math.max(0, System.nanoTime() - dueNanos));
                } catch (CommandFailure failed) {
                    recorders.get(service).recordValue(Math.max(0, System.nanoTime() - dueNanos));
                    errors.computeIfAbsent(failed.code(), code -> new LongAdder())
                            .increment();
                    forget(service);
                }
            }
            try {
                if (!session.isEmpty()) {
                    call("DELETE", "/sessions/" + session, NOTHING);
                }
            } catch (CommandFailure gone) {
                session = "";
            }
        }

        private void forget(Service service) {
            if (service == Service.lock) {
                lock = "";
                session = "";
            } else if (service == Service.queue) {
                queue = "";
                receipts.clear();
            }
        }

        private JsonNode call(String method, String path, byte[] body) {
            return api.callAt(node, method, path, body, PATIENCE);
        }

        private void send(Service service) {
            switch (service) {
                case lock -> sendLock();
                case queue -> sendQueue();
                case cache -> sendCache();
            }
        }

        private void sendLock() {
            long now = System.nanoTime();
            if (session.isEmpty()) {
                session = call("POST", "/sessions", SESSION).path("session").asString();
                keptNanos = now;
            } else if (now - keptNanos > KEEPALIVE_NANOS) {
                call("POST", "/sessions/" + session + "/keepalive", NOTHING);
                keptNanos = now;
            }
            if (lock.isEmpty()) {
                // A lock stays held until this worker's next lock request. At a low rate that takes seconds, and
                // another worker that waited for the same lock would measure this program instead of the server.
                String name = "load-" + node + "-" + random.nextInt(NAMES);
                byte[] body = JsonWriter.object(w ->
                        w.text("session", session).text("mode", "exclusive").integer("wait_ms", WAIT_MILLIS));
                token = call("POST", "/locks/" + name + "/acquire", body)
                        .path("token")
                        .asLong();
                lock = name;
            } else {
                String held = lock;
                lock = "";
                byte[] body = JsonWriter.object(w -> w.text("session", session).integer("token", token));
                call("POST", "/locks/" + held + "/release", body);
            }
        }

        private void sendQueue() {
            if (queue.isEmpty()) {
                String chosen = "/queues/load-" + random.nextInt(QUEUES);
                call("POST", chosen + "/enqueue", MESSAGE);
                queue = chosen;
            } else if (receipts.isEmpty()) {
                call("POST", queue + "/dequeue", NOTHING)
                        .path("messages")
                        .forEach(message -> receipts.add(message.path("receipt").asString()));
                // Another worker may have taken the message, and left its own.
                queue = receipts.isEmpty() ? "" : queue;
            } else {
                call("POST", queue + "/ack", JsonWriter.object(w -> w.texts("receipts", receipts)));
                queue = "";
                receipts.clear();
            }
        }

        private void sendCache() {
            String path = "/cache/load-" + random.nextInt(NAMES);
            if (random.nextInt(READS_A_WRITE) == 0) {
                call("POST", path, VALUE);
            } else {
                try {
                    call("GET", path, NOTHING);
                } catch (CommandFailure.Refused absent) {
                    if (!absent.code().equals("no-such-key")) {
                        throw absent;
                    }
                }
            }
        }
    }
}
