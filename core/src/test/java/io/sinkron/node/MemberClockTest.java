package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Sinkron;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Members tell all nodes how far their wall clocks are from the cluster's time. */
class MemberClockTest {
    private static final long HOUR_MILLIS = 3_600_000;

    private final ClientGroup group = new ClientGroup();
    private final ClientGroup.Client client = group.clientOf(MEMBERS.get(0));

    private View afterGap(long millis) {
        group.members.step(MEMBERS.get(1), new Input.ClockGap(millis));
        group.advance(5 * SECOND);
        return client.node.status().active();
    }

    private static List<Long> gaps(View view) {
        return view.members().stream()
                .map(member -> member.clockGapMillis().orElseThrow())
                .toList();
    }

    @Test
    void aClientLearnsOfAGapAndOfItsEndButNotOfJitter() {
        View first = afterGap(0);
        assertEquals(first, afterGap(59_000));
        View ahead = afterGap(HOUR_MILLIS);
        assertEquals(List.of(0L, HOUR_MILLIS, 0L), gaps(ahead));
        assertEquals(ahead, afterGap(HOUR_MILLIS - 59_000));
        assertEquals(List.of(0L, -HOUR_MILLIS, 0L), gaps(afterGap(-HOUR_MILLIS)));
        assertEquals(List.of(0L, 0L, 0L), gaps(afterGap(0)));
    }

    /** The node starts with a gap that its clocks don't have, and replaces it by its own. */
    @Test
    void aRunningNodeAnnouncesItsGapOutsideOfTheApplicationsMetadata() throws Exception {
        try (Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .metadata(Map.of(Member.CLOCK_GAP_KEY, Long.toString(HOUR_MILLIS)))
                .start()) {
            node.awaitReady(Duration.ofMinutes(1));
            assertEquals(List.of(0L), gaps(node.cluster().status().view()));
            assertEquals(Map.of(), node.cluster().members().get(0).metadata());
        }
    }
}
