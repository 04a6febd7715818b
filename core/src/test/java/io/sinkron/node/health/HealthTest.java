package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.common.Command;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.cluster.ClusterMessage.Pulse;
import io.sinkron.machine.cluster.LeaseHolder;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.Outputs;
import io.sinkron.node.log.Applier;
import io.sinkron.node.state.StateSink;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.wire.CommandWire;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** What a member concludes from its disk, the pulses of the others, and the pauses of its own process. */
class HealthTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");
    private static final List<NodeId> ALL = List.of(N1, N2, N3);
    private static final long SECOND = 1_000_000_000L;

    private long now = -100 * SECOND;
    private long pulses;
    private final NodeOptions options = NodeOptions.of(N1, ALL);
    private final LogStore.Recovered blank = new LogStore.Recovered(1, HardState.INITIAL, Optional.empty(), List.of());
    private final Raft raft = new Raft(options.raft(), N1, options.founding(), blank, new Random(1), now);
    private final Applier applier = new Applier(Optional.empty(), options);
    private final LeaseHolder lease = new LeaseHolder(options.lease(), now);
    private final Outputs outputs = new Outputs(N1);
    private final Health health = new Health(N1, raft, applier, lease, outputs, now);

    /** Lets the process run, with four ticks a second. */
    private void run(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            now += SECOND / 4;
            health.tick(false, now, now);
        }
    }

    private void pause() {
        now += 8 * SECOND;
    }

    private void pulse(NodeId from, long slowDiskMillis) {
        health.heard(from, 1, now);
        health.pulsed(from, new Pulse(++pulses, new TreeSet<>(ALL), slowDiskMillis), now);
    }

    private List<String> found() {
        return health.findings().stream()
                .map(finding -> finding.code() + " " + finding.subject())
                .toList();
    }

    private List<NodeId> pulsed() {
        return outputs.take().stream()
                .map(effect -> ((NodeEffect.Send) effect).to())
                .toList();
    }

    private void viewOf(List<NodeId> members) {
        ClusterCommand view = new ClusterCommand.PrepareView(
                0, members.stream().map(id -> new Member(id, 1, 1)).toList());
        Command command = new Command(new Command.CommandId(N2, 1, 1), 1, view);
        LogEntry entry = new LogEntry(1, 1, 1, LogEntry.Kind.COMMAND, CommandWire.encode(command));
        applier.state().apply(entry, Optional.of(command), StateSink.NOBODY);
    }

    private void othersElectALeader() {
        raft.receive(N2, new RaftMessage.AppendEntries(1, 1, 0, 0, 0, List.of()), now);
        assertTrue(raft.isDiskBehindCluster());
    }

    private boolean asksForItsLease() {
        return lease.poll(new Member(N1, 1, 1), 1, now).isPresent();
    }

    @Test
    void aPauseDuringAWriteIsNoHungDisk() {
        health.writing(1, now);
        pause();
        health.tick(false, now, now);
        assertEquals(List.of(), found());
        run(5);
        assertEquals(List.of("disk-hangs n1"), found(), "the time after the pause counts");
    }

    @Test
    void aPauseIsNoHungDiskIfTheWriteEndsBeforeTheNextTick() {
        health.writing(1, now);
        pause();
        health.persisted(1, now);
        health.tick(false, now, now);
        assertEquals(List.of(), found());
    }

    @Test
    void aPauseMakesNoMemberSilent() {
        pulse(N2, 0);
        pulse(N3, 0);
        pause();
        health.tick(false, now, now);
        assertEquals(Set.of(), health.silent());
        run(3);
        assertEquals(Set.of(N2, N3), health.silent());
    }

    @Test
    void aDiskHangsAfterFiveSecondsUntilAWriteIsQuick() {
        health.writing(1, now);
        run(4);
        assertEquals(List.of("disk-slow n1"), found());
        run(1);
        health.persisted(1, now);
        run(1);
        assertEquals(Set.of(N1), health.hanging());
        health.writing(2, now);
        health.persisted(2, now);
        health.tick(false, now, now);
        assertEquals(List.of(), found());
    }

    @Test
    void aHungDiskCostsTheLeaseOnlyWhileTheOthersGoOnWithoutIt() {
        viewOf(ALL);
        health.writing(1, now);
        run(6);
        assertTrue(asksForItsLease());
        othersElectALeader();
        run(1);
        assertFalse(asksForItsLease());
        health.persisted(1, now);
        health.writing(2, now);
        health.persisted(2, now);
        run(1);
        assertTrue(asksForItsLease());
    }

    @Test
    void aMemberThatIsOneWriteBehindKeepsItsLeaseUntilTheOthersDisksWork() {
        viewOf(ALL);
        othersElectALeader();
        health.writing(1, now);
        for (long second = 0; second < 10; second++) {
            pulse(N2, second * 1_000);
            run(1);
            assertTrue(asksForItsLease());
        }
        pulse(N2, 4_000);
        run(1);
        assertFalse(asksForItsLease());
        pulse(N2, 6_000);
        run(1);
        assertFalse(asksForItsLease(), "only its own disk brings the member back");
    }

    @Test
    void aMemberThatTheViewNeedsForItsMajorityKeepsItsLease() {
        viewOf(List.of(N1, N2));
        othersElectALeader();
        health.writing(1, now);
        run(6);
        assertTrue(asksForItsLease());
    }

    @Test
    void aDisksFindingSaysHowLongItsWriteHasTaken() {
        pulse(N2, 7_000);
        pulse(N3, 4_999);
        run(1);
        assertEquals(
                List.of(
                        "the disk of member n2 hangs: a write has taken 7 s",
                        "the disk of member n3 is slow: a write has taken 4999 ms"),
                health.findings().stream().map(Finding::message).toList());
    }

    @Test
    void anotherMembersDiskStopsThisOneOnlyIfTheMajorityNeedsIt() {
        pulse(N2, 5_000);
        run(1);
        assertEquals(List.of("disk-hangs n2"), found(), "n3 is down");
        pulse(N3, 4_999);
        run(1);
        assertEquals(List.of("disk-slow n2", "disk-slow n3"), found());
        pulse(N2, 5_000);
        pulse(N3, 5_000);
        run(1);
        assertEquals(List.of("disk-hangs n2", "disk-hangs n3"), found());
    }

    @Test
    void aSilentMemberOfTheViewStillCountsForTheMajority() {
        viewOf(ALL);
        pulse(N2, 5_000);
        run(1);
        assertEquals(List.of("disk-slow n2"), found());
    }

    @Test
    void pulsesEndWithTheMembership() {
        othersElectALeader();
        run(1);
        assertEquals(List.of(N2, N3), pulsed());
        pulse(N2, 0);
        now += SECOND;
        health.tick(true, now, now);
        assertEquals(List.of(), pulsed());
        assertEquals(Set.of(), health.silent());
    }

    @Test
    void aMemberThatIsCatchingUpAnswersThePulsesOfUnknownMembers() {
        NodeId unknown = NodeId.of("n4");
        pulse(unknown, 0);
        health.heard(NodeId.of("n5"), 1, now);
        run(1);
        assertEquals(List.of(N2, N3, unknown), pulsed());
    }
}
