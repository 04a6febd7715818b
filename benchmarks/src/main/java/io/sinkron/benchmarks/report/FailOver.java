package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.machine.raft.RaftOptions;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Kills the leader of three servers that the launcher has started, and measures how long a caller at another server gets no lock. */
@NullMarked
final class FailOver {
    static final String NAME = "fail-over";
    static final String TITLE = "leader's process killed: pause of locks";

    private static final double MARK = 0.5;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long RETRY_MILLIS = 5;

    /** Lock pairs before a kill, so that the pause doesn't include loading classes for them. */
    private static final int PAIRS_BEFORE = 60;

    /** Lock pairs after a kill. The first ones may pass while the leader still dies. */
    private static final int PAIRS_AFTER = 5;

    private final Servers servers;
    private final String session;
    private long pairs;

    private FailOver(Servers servers) throws IOException {
        this.servers = servers;
        session = Requests.openSession(servers);
    }

    /** Returns the mark for the median of an odd number of kills. */
    static List<Mark> measure(int kills) throws IOException, InterruptedException {
        double[] micros = new double[kills];
        try (Servers servers = new Servers(Servers.launcher())) {
            FailOver failOver = new FailOver(servers);
            for (int i = 0; i < kills; i++) {
                servers.startAll();
                micros[i] = failOver.killLeader() / 1_000.0;
                System.out.printf(Locale.ROOT, "  locks paused for %,.0f ms%n", micros[i] / 1_000);
            }
        }
        Arrays.sort(micros);
        Figure timeout = Figure.time(RaftOptions.DEFAULT.electionTimeoutMinNanos() / 1_000.0);
        String what = String.format(
                Locale.ROOT,
                "%s (%d kills, the longest %s)",
                TITLE,
                kills,
                Figure.time(micros[kills - 1]).text());
        return List.of(
                Mark.atMost(MARK, what, Figure.time(micros[kills / 2]), "the shortest election timeout", timeout));
    }

    /** Returns the pause in nanoseconds. */
    private long killLeader() throws IOException, InterruptedException {
        for (int node = 0; node < Servers.NODES; node++) {
            longestGapNanos(node, PAIRS_BEFORE / Servers.NODES);
        }
        int leader = servers.leader();
        int follower = (leader + 1) % Servers.NODES;
        longestGapNanos(follower, PAIRS_AFTER);
        Process killed = servers.process(leader).destroyForcibly();
        long pause = longestGapNanos(follower, PAIRS_AFTER);
        killed.waitFor();
        return pause;
    }

    /** Locks and unlocks until this many pairs have succeeded, and returns the longest time until the next one. */
    private long longestGapNanos(int node, int count) throws IOException, InterruptedException {
        long longest = 0;
        for (int i = 0; i < count; i++) {
            long begin = System.nanoTime();
            pair(node, begin + PATIENCE_NANOS);
            longest = Math.max(longest, System.nanoTime() - begin);
        }
        return longest;
    }

    private void pair(int node, long endNanos) throws IOException, InterruptedException {
        while (true) {
            try {
                // Each attempt has a lock of its own, because a failed one may have left its lock held.
                String route = "/locks/lock-" + pairs++;
                String granted = servers.call(node, "POST", route + "/acquire", Requests.acquire(session, "caller"));
                servers.call(node, "POST", route + "/release", Requests.release(session, "caller", granted));
                return;
            } catch (IOException refused) {
                if (System.nanoTime() - endNanos > 0) {
                    throw refused;
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }
}
