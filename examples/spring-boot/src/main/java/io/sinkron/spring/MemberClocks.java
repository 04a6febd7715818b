package io.sinkron.spring;

import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The time on the members' wall clocks. The cluster's own time may be behind them for good. */
@NullMarked
final class MemberClocks {
    private MemberClocks() {}

    /** Returns the median, the later of two; this process's own time if the members' clocks are unknown. */
    static Instant median(NodeStatus status, long ownMillis) {
        List<Long> clocks = new ArrayList<>();
        for (Member member : status.view().members()) {
            OptionalLong gap = member.clockGapMillis();
            if (gap.isEmpty()) {
                // A leader of release 0.2.0 doesn't pass on what the other members announce.
                return Instant.ofEpochMilli(ownMillis);
            }
            clocks.add(member.id().equals(status.self()) ? ownMillis : status.clusterTimeMillis() + gap.getAsLong());
        }
        Collections.sort(clocks);
        return Instant.ofEpochMilli(clocks.isEmpty() ? ownMillis : clocks.get(clocks.size() / 2));
    }
}
