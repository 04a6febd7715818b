package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Measures what 1,000 idle clients cost three members. The clients run in this JVM, each with its own transport. */
@NullMarked
final class IdleClients {
    static final String NAME = "clients-idle";
    static final String TITLE = "1,000 idle clients on three members";

    private static final int COUNT = 1_000;
    private static final Figure MARK_MEMORY = Figure.of(50, "KB");
    private static final Figure MARK_PROCESSOR = Figure.of(10, "% of a core");
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The pause after clients have connected, in which they move to the members that they prefer. */
    private static final long SPREAD_MILLIS = 2_000;

    /** The pause after their calls, in which they stop renewing the leases of their copies. */
    private static final long IDLE_MILLIS = 12_000;

    private static final int CALLERS = 32;

    /** Clients start in batches, because their threads share the processors with the members. */
    private static final int BATCH = 100;

    private final MemberProcess members;
    private final long windowMillis;

    /** @param percent of a core, for all three members together */
    private record Use(long bytes, double percent) {}

    private IdleClients(MemberProcess members, long windowMillis) {
        this.members = members;
        this.windowMillis = windowMillis;
    }

    /**
     * Returns the marks: before the clients' first call, and after each has used a lock and kept a copy.
     *
     * @param windowMillis a multiple of 10 s, so that it has each session's keepalives equally often
     */
    static List<Mark> measure(long windowMillis, Path log) throws IOException, InterruptedException {
        List<Sinkron> clients = new ArrayList<>();
        try (MemberProcess members = new MemberProcess(log)) {
            try {
                return new IdleClients(members, windowMillis).measure(clients);
            } finally {
                forEach(clients, Sinkron::halt);
            }
        }
    }

    private List<Mark> measure(List<Sinkron> clients) throws IOException, InterruptedException {
        try (Sinkron first = client()) {
            first.awaitReady(PATIENCE);
            first.cache("work", Codec.longs(), Codec.longs()).put(0L, 0L);
            use(first); // so that what the members need once is not counted for the clients
        }
        long bytesAlone = members.usedBytes();
        for (int i = 0; i < COUNT; i++) {
            clients.add(client());
            if (clients.size() % BATCH == 0) {
                clients.forEach(client -> client.awaitReady(PATIENCE));
                System.out.printf(Locale.ROOT, "  %,d clients are ready%n", clients.size());
            }
        }
        Use connected = measure("connected", SPREAD_MILLIS, clients);
        forEach(clients, IdleClients::use);
        Use used = measure("after their calls", IDLE_MILLIS, clients);
        forEach(clients, Sinkron::halt);
        // Last, because cold code would make the members' own share look larger, and the clients' smaller.
        Use alone = new Use(
                bytesAlone, measure("without clients", SPREAD_MILLIS, List.of()).percent());
        List<Mark> marks = new ArrayList<>(marks("before any call", alone, connected));
        marks.addAll(marks("after a lock pair and a cache read", alone, used));
        return marks;
    }

    private static void forEach(List<Sinkron> clients, Consumer<Sinkron> step) {
        ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
        try {
            CompletableFuture.allOf(clients.stream()
                            .map(client -> CompletableFuture.runAsync(() -> step.accept(client), callers))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        } finally {
            callers.shutdownNow();
        }
    }

    private Sinkron client() throws IOException {
        return Sinkron.client()
                .servers(members.servers())
                .transport(NettyTransport.create())
                .start();
    }

    private static void use(Sinkron client) {
        client.locks().lock("lock-" + client.cluster().self(), PATIENCE).close();
        client.cache("work", Codec.longs(), Codec.longs()).get(0L);
    }

    private Use measure(String phase, long pauseMillis, List<Sinkron> clients)
            throws IOException, InterruptedException {
        Thread.sleep(pauseMillis);
        long used = members.processorNanos();
        long begin = System.nanoTime();
        // Without clients there are no keepalives to wait for.
        Thread.sleep(clients.isEmpty() ? windowMillis / 2 : windowMillis);
        double percent = 100.0 * (members.processorNanos() - used) / (System.nanoTime() - begin);
        if (!clients.stream().allMatch(client -> client.cluster().isReady())) {
            throw new IllegalStateException("some clients are not ready in the phase '" + phase + "'");
        }
        Use use = new Use(members.usedBytes(), percent);
        System.out.printf(
                Locale.ROOT,
                "  %-20s the members use %,d bytes and %.1f %% of a core%n",
                phase,
                use.bytes(),
                use.percent());
        return use;
    }

    private static List<Mark> marks(String when, Use alone, Use with) {
        double kilobytes = (with.bytes() - alone.bytes()) / 1_000.0 / COUNT;
        String processor = String.format(
                Locale.ROOT,
                "members' processor time for 1,000 idle clients, %s (beyond %.1f %% without them)",
                when,
                alone.percent());
        return List.of(
                Mark.within(MARK_MEMORY, "members' memory for each idle client, " + when, Figure.of(kilobytes, "KB")),
                Mark.within(MARK_PROCESSOR, processor, Figure.of(with.percent() - alone.percent(), "% of a core")));
    }
}
