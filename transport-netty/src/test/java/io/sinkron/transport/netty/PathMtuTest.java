package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.spi.Message.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** When the connections to a peer use small segments. */
class PathMtuTest {
    private final List<String> warnings = new ArrayList<>();
    private long nanos = -7;

    private PathMtu path(boolean hasEpoll) {
        return new PathMtu(NodeId.of("n2"), Duration.ofSeconds(5), hasEpoll, () -> nanos, warnings::add);
    }

    private static List<Lane> small(PathMtu path) {
        return Stream.of(Lane.values()).filter(path::needsSmallSegments).toList();
    }

    /** Lets the control connection answer once a second, for as long as another one takes to stall. */
    private void heartbeats(PathMtu path) {
        for (int i = 0; i < 5; i++) {
            nanos += Duration.ofSeconds(1).toNanos();
            path.controlAnswered();
        }
    }

    @Test
    void theEndOfAFreezeOfAllConnectionsIsNotSuspected() {
        PathMtu path = path(true);
        heartbeats(path);
        nanos += Duration.ofSeconds(5).toNanos();
        path.controlAnswered();
        path.stalled(Lane.DATA);
        assertEquals(List.of(), small(path));
        heartbeats(path);
        path.stalled(Lane.DATA);
        assertEquals(List.of(Lane.values()), small(path));
    }

    @Test
    void aStallBesideAnsweredHeartbeatsMakesAllLanesSmallForSomeHours() {
        PathMtu path = path(true);
        for (int round = 1; round <= 2; round++) {
            assertEquals(List.of(), small(path));
            heartbeats(path);
            path.stalled(Lane.DATA);
            nanos += PathMtu.SUSPICION.toNanos() - 1;
            path.controlAnswered();
            path.stalled(Lane.BULK);
            assertEquals(List.of(Lane.values()), small(path));
            assertEquals(round, warnings.size());
            nanos++;
        }
        assertTrue(
                warnings.get(0).matches("node n2 .*MTU.*small TCP segments for the next 6 hours"), warnings::toString);
    }

    @Test
    void aPeerThatIsSilentAltogetherIsNotSuspected() {
        PathMtu path = path(true);
        path.stalled(Lane.DATA);
        heartbeats(path);
        nanos += Duration.ofSeconds(4).toNanos();
        path.stalled(Lane.DATA);
        assertEquals(List.of(), small(path));
        path.stalled(Lane.CONTROL);
        assertEquals(List.of(Lane.CONTROL), small(path));
        path.stalled(Lane.CONTROL);
        assertEquals(List.of(), small(path));
        assertEquals(List.of(), warnings);
    }

    @Test
    void withoutEpollOnlyTheWarningRemains() {
        PathMtu path = path(false);
        heartbeats(path);
        path.stalled(Lane.DATA);
        assertFalse(path.needsSmallSegments(Lane.DATA));
        assertTrue(warnings.get(0).matches("node n2 .*MTU.*doesn't use epoll"), warnings::toString);
    }
}
