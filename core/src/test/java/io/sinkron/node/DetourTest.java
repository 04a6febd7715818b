package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.NodeId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterMessage.LeaseReturned;
import io.sinkron.machine.cluster.ClusterMessage.StopGranted;
import io.sinkron.machine.cluster.ClusterMessage.StopRequest;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import io.sinkron.wire.Detour;
import io.sinkron.wire.MessageWire;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a member does with a message that goes around a broken link. */
class DetourTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");
    private static final Message QUESTION = new StopRequest(0);

    private final NodeGroup group = new NodeGroup(3, options -> options);

    /** Returns what the first node sends in the turn in which it gets a detour. */
    private List<NodeEffect> reaction(NodeId from, Detour detour) {
        group.step(N1, new Input.Received(from, 1, detour));
        return group.node(N1).effects(group.now()).stream()
                .filter(NodeEffect.Send.class::isInstance)
                .toList();
    }

    @Test
    void aThirdMemberPassesItOnAtOnceAndAFourthDoesNot() {
        Detour detour = new Detour(N2, 1, N3, QUESTION);
        assertEquals(List.of(new NodeEffect.Send(N3, detour)), reaction(N2, detour));
        assertEquals(List.of(), reaction(N3, detour));
    }

    @Test
    void anEarlierStartAndAStrangerAreIgnored() {
        assertEquals(
                List.of(new NodeEffect.Send(N3, new StopGranted(0))), reaction(N2, new Detour(N3, 2, N1, QUESTION)));
        assertEquals(List.of(), reaction(N2, new Detour(N3, 1, N1, QUESTION)));
        assertEquals(List.of(), reaction(N2, new Detour(NodeId.of("x"), 1, N1, QUESTION)));
    }

    @Test
    void itCarriesNeitherALeaseNorAnotherDetour() {
        MessageWire wire = new MessageWire();
        Detour detour = new Detour(N2, 1, N3, QUESTION);
        byte[] whole = wire.encode(detour, FeatureLevel.HIGHEST);
        int header = whole.length - wire.encode(QUESTION, FeatureLevel.HIGHEST).length;
        for (Message carried : List.of(new LeaseReturned(1), detour)) {
            ByteBuffer bytes = ByteBuffer.allocate(100)
                    .put(whole, 0, header)
                    .put(wire.encode(carried, FeatureLevel.HIGHEST))
                    .flip();
            assertThrows(MalformedMessageException.class, () -> wire.decode(bytes, FeatureLevel.HIGHEST));
        }
    }
}
