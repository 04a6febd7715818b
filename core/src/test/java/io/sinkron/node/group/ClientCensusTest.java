package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterMessage.ServesClients;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When a member tells the number of its clients, and how long the others believe it. */
class ClientCensusTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final View VIEW = new View(1, List.of(new Member(N1, 1, 1), new Member(N2, 1, 1)));

    private final Outputs outputs = new Outputs(N1);
    private final ClientCensus census = new ClientCensus(N1, outputs);

    private void assertTells(boolean tells, int clients, long atMillis) {
        census.tick(clients, VIEW, atMillis * 1_000_000);
        assertEquals(tells ? List.of(new NodeEffect.Send(N2, new ServesClients(clients))) : List.of(), outputs.take());
    }

    @Test
    void aChangeIsToldSoonAndANumberIsRepeatedRarely() {
        assertTells(true, 1, 1_000);
        assertTells(false, 2, 1_499);
        assertTells(true, 2, 1_500);
        assertTells(false, 2, 4_499);
        assertTells(true, 2, 4_500);
        assertEquals(Map.of(N1, 2), census.counts());
    }

    @Test
    void zeroIsToldOnceAndOnlyAfterAnotherNumber() {
        assertTells(false, 0, 0);
        assertTells(true, 1, 1_000);
        assertTells(true, 0, 2_000);
        assertTells(false, 0, 6_000);
        assertEquals(Map.of(), census.counts());
    }

    @Test
    void aNumberThatIsNotRepeatedIsForgotten() {
        census.reported(N2, 5, 1_000_000_000L);
        assertTells(false, 0, 9_999);
        assertEquals(Map.of(N2, 5), census.counts());
        assertTells(false, 0, 10_000);
        assertEquals(Map.of(), census.counts());
    }
}
