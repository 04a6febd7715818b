package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterMessage.ServesClients;
import io.sinkron.node.Outputs;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks how many clients each member serves, for status displays only. A member sends its count to the others when the
 * count changes, and repeats it periodically while it is above zero. A count that isn't repeated expires. A cluster
 * without clients therefore sends nothing. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class ClientCensus {
    private static final long PAUSE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long REPEAT_NANOS = Duration.ofSeconds(3).toNanos();
    private static final long FORGET_NANOS = 3 * REPEAT_NANOS;

    private final NodeId self;
    private final Outputs outputs;
    private final TreeMap<NodeId, Report> reports = new TreeMap<>();
    private Map<NodeId, Integer> counts = Map.of();

    private record Report(int clients, long atNanos) {}

    public ClientCensus(NodeId self, Outputs outputs) {
        this.self = self;
        this.outputs = outputs;
    }

    /** Records the number of clients that a member has reported. */
    public void reported(NodeId member, int clients, long now) {
        reports.put(member, new Report(clients, now));
        count();
    }

    /**
     * Expires old counts, and sends this member's count if that is due. This class needs no timer of its own, because
     * lease renewals already cause this method to be called several times a second.
     */
    public void tick(int clients, View view, long now) {
        if (reports.values().removeIf(report -> now - report.atNanos >= FORGET_NANOS)) {
            count();
        }
        Report told = reports.get(self);
        long pauseNanos = told != null && told.clients == clients ? REPEAT_NANOS : PAUSE_NANOS;
        boolean isKnown = clients == 0 && !counts.containsKey(self);
        if (isKnown || (told != null && now - told.atNanos < pauseNanos)) {
            return;
        }
        reported(self, clients, now);
        for (Member member : view.members()) {
            if (!member.id().equals(self)) {
                outputs.send(member.id(), new ServesClients(clients));
            }
        }
    }

    private void count() {
        TreeMap<NodeId, Integer> next = new TreeMap<>();
        reports.forEach((member, report) -> {
            if (report.clients > 0) {
                next.put(member, report.clients);
            }
        });
        counts = Collections.unmodifiableMap(next);
    }

    /** Returns the client count of each member that has clients, ordered by member name. */
    public Map<NodeId, Integer> counts() {
        return counts;
    }
}
