package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the elections and view changes of three healthy servers under full load. Each one means that a busy member
 * was mistaken for a faulty one. The servers start cold and without JVM options, so their compilers add to the load.
 */
@NullMarked
final class Stability {
    static final String NAME = "stability";
    static final String TITLE = "leader and view changes under full load";

    private static final int IN_FLIGHT = 1_024;

    /** The last server to become ready may still cause a change of the view. */
    private static final long SETTLE_MILLIS = 2_000;

    private static final int RESTART_CALLERS = 64;
    private static final long RESTART_PAUSE_MILLIS = 5_000;

    private Stability() {}

    /** @param release the jars of a release, whose server gets the same load from this build's clients; may be empty */
    static List<Mark> measure(long millis, List<Path> release) throws IOException, InterruptedException {
        List<Mark> marks = new ArrayList<>(List.of(count("this build", Servers.JAR, millis)));
        if (!release.isEmpty()) {
            marks.add(count("the release", release.get(0), millis));
        }
        return marks;
    }

    private static Mark count(String build, Path jar, long millis) throws IOException, InterruptedException {
        try (Mixed work = new Mixed(new Servers(Servers.plain(jar)))) {
            Thread.sleep(SETTLE_MILLIS);
            long term = highest("term", work.servers);
            long epoch = highest("epoch", work.servers);
            Window window = new Load(work).run(IN_FLIGHT, 0, millis);
            long elections = highest("term", work.servers) - term;
            long views = highest("epoch", work.servers) - epoch;
            String what = String.format(
                    Locale.ROOT, "%s, %d s of full load (%,.0f a second)", build, millis / 1_000, window.perSecond());
            String counts = elections + " elections, " + views + " view changes, " + window.failed() + " failures";
            return new Mark(what, counts, "", "", "none", Mark.verdict(elections + views + window.failed() == 0));
        }
    }

    /** Compares rolling restarts under the launcher with those of servers that have only the quick compiler. */
    static List<Mark> rollingRestarts() throws Exception {
        List<String> quick = new ArrayList<>(Servers.launcher());
        quick.add("-XX:TieredStopAtLevel=1");
        Restart ours = restart(Servers.launcher());
        Restart other = restart(quick);
        String verdict = Mark.verdict(ours.restarted() == Servers.NODES
                && ours.elections() <= other.elections()
                && ours.failures() <= other.failures());
        return List.of(new Mark("a rolling restart", ours.text(), "only C1: " + other.text(), "", "no more", verdict));
    }

    private record Restart(int restarted, long elections, long failures, long calls) {
        String text() {
            return String.format(
                    Locale.ROOT,
                    "%d of 3 servers returned, %d elections, %d of %,d calls failed",
                    restarted,
                    elections,
                    failures,
                    calls);
        }
    }

    /** Restarts the leader last, which takes one election. */
    private static Restart restart(List<String> program) throws Exception {
        try (Mixed work = new Mixed(new Servers(program))) {
            Load load = new Load(work);
            load.run(RESTART_CALLERS, 0, RESTART_PAUSE_MILLIS);
            long term = highest("term", work.servers);
            int leader = work.servers.leader();
            long calls = load.started();
            FutureTask<Window> window =
                    new FutureTask<>(() -> load.run(RESTART_CALLERS, 0, Effort.LONG.patienceMillis()));
            new Thread(window, "load").start();
            int restarted = 0;
            try {
                for (; restarted < Servers.NODES; restarted++) {
                    Process server = work.servers.process((leader + 1 + restarted) % Servers.NODES);
                    server.destroy();
                    server.waitFor();
                    work.servers.startAll();
                    Thread.sleep(RESTART_PAUSE_MILLIS);
                }
            } catch (IOException notReady) {
                System.out.println("  " + notReady.getMessage());
            } finally {
                load.stop();
            }
            long failures = window.get().failed();
            return new Restart(restarted, highest("term", work.servers) - term, failures, load.started() - calls);
        }
    }

    private static long highest(String field, Servers servers) throws IOException {
        long highest = 0;
        for (int node = 0; node < Servers.NODES; node++) {
            String status = servers.call(node, "GET", "/cluster", "");
            highest = Math.max(highest, Long.parseLong(Servers.member(field, status)));
        }
        return highest;
    }

    /** Lock pairs, queue cycles and cache writes, in equal numbers. */
    private static final class Mixed extends Clients {
        private final List<List<MessageQueue<byte[]>>> queues = Queues.open(clients, Queues.QUEUES);
        private final List<CoherentCache<Long, byte[]>> caches = clients.stream()
                .map(client -> client.cache("work", Codec.longs(), Codec.bytes()))
                .toList();

        Mixed(Servers servers) throws IOException {
            super(servers);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            int client = (int) (caller % clients.size());
            return switch ((int) (number % 3)) {
                case 0 ->
                    clients.get(client)
                            .locks()
                            .withLockAsync(
                                    LockRequest.exclusive("lock-" + caller).maxWait(MAX_WAIT),
                                    lock -> CompletableFuture.completedFuture(null));
                case 1 -> Queues.cycle(queues.get(client).get((int) (number % Queues.QUEUES)));
                default ->
                    caches.get(client).putAsync(number % KEYS, OnCluster.VALUE, PutOptions.DEFAULT, OnCluster.PATIENT);
            };
        }
    }
}
