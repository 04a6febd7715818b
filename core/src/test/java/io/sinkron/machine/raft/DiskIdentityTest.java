package io.sinkron.machine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DiskIdentityTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final Optional<NodeId> VOTE = Optional.of(NodeId.of("n2"));

    private static Raft restart(long listedIdentity, long ownIdentity, long incarnation) {
        List<Server> voters = List.of(new Server(N1, listedIdentity), new Server(VOTE.orElseThrow(), 1));
        Configuration group = new Configuration(
                voters,
                List.of(),
                List.of(),
                List.of(),
                new TreeMap<>(),
                0,
                Bytes.EMPTY,
                Configuration.EMPTY.timeouts());
        LogStore.Recovered disk =
                new LogStore.Recovered(incarnation, new HardState(3, VOTE, ownIdentity), Optional.empty(), List.of());
        return new Raft(RaftOptions.DEFAULT, N1, group, disk, new Random(1), 0);
    }

    @Test
    void aDiskThatTheGroupHasNotAcceptedTakesTheNumberOfItsNewStart() {
        Raft raft = restart(2_000, 1_500, 2_200);
        assertEquals(new Server(N1, 2_200), raft.server());
        assertEquals(
                Optional.of(new HardState(3, VOTE, 2_200)),
                raft.effects().write().orElseThrow().batch().hardState());
    }

    @Test
    void ordinaryRestartsDoNotGiveADiskTheIdentityOfTheLostOne() {
        assertEquals(new Server(N1, 1_998), restart(2_000, 1_998, 2_000).server());
    }

    @Test
    void aMembersDiskKeepsItsIdentity() {
        assertEquals(new Server(N1, 2_000), restart(2_000, 2_000, 2_200).server());
    }
}
