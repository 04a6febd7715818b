package io.sinkron.spring;

import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeStatus;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The time on the members' wall clocks. The cluster's own time may be behind them for good. */
@NullMarked
final class MemberClocks {
    private MemberClocks() {}

    /** Returns the median, the later of two. A member whose clock is unknown is taken to agree with this process. */
    static Instant median(NodeStatus status, long ownMillis) {
        List<Long> clocks = status.view().members().stream()
                .map(member -> clock(member, status, ownMillis))
                .sorted()
                .toList();
        return Instant.ofEpochMilli(clocks.isEmpty() ? ownMillis : clocks.get(clocks.size() / 2));
    }

    private static long clock(Member member, NodeStatus status, long ownMillis) {
        OptionalLong gap = OptionalLong.empty(); // GAP
        return gap.isEmpty() || member.id().equals(status.self())
                ? ownMillis
                : status.clusterTimeMillis() + gap.getAsLong();
    }
}
