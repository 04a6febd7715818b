package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand.AgeSessions;
import io.sinkron.machine.cluster.ClusterCommand.ConfirmSessions;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockMessage.KeepAlive;
import io.sinkron.machine.lock.SessionKeeper;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.StateSink;
import io.sinkron.spi.LogEntry;
import io.sinkron.wire.CommandWire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The keepalives that a new leader answers at once, and those that wait for the log. */
class SessionConfirmationsTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final KeepAlive KEEPALIVE = new KeepAlive(1, "s");
    private static final long NOW = 0;

    private final ReplicatedState state = new ReplicatedState();
    private final SessionConfirmations confirmations = new SessionConfirmations(1 << 20);

    @BeforeEach
    void openASession() {
        state.raiseLevel(FeatureLevel.HIGHEST);
        apply(1, new LockCommand.OpenSession("s", 5_000, "", N1));
    }

    private void apply(long term, CommandBody body) {
        long index = state.appliedIndex() + 1;
        Command command = new Command(new CommandId(N1, 1, index), index, body);
        LogEntry entry = new LogEntry(index, term, 1, LogEntry.Kind.COMMAND, CommandWire.encode(command));
        state.apply(entry, Optional.of(command), StateSink.NOBODY);
        confirmations.observe(state, NOW);
    }

    private void lead(long term) {
        confirmations.leaderStarted(term, state, new SessionKeeper(), NOW, NOW);
        confirmations.hasAppliedAll(true);
    }

    @Test
    void aSessionWithoutAMarkIsAnsweredAtOnce() {
        lead(2);
        assertFalse(confirmations.holds(N1, KEEPALIVE, NOW));
    }

    private List<CommandBody> dueAt(long millis) {
        List<CommandBody> proposed = new ArrayList<>();
        confirmations.addDue(proposed, state, 1, NOW + millis * 1_000_000);
        return proposed;
    }

    /** Leads with a silent session, so that this leader proposes to mark sessions. Returns that command. */
    private CommandBody proposeMarks() {
        apply(2, new AgeSessions(2, 0, 300));
        lead(3);
        return dueAt(0).stream()
                .filter(AgeSessions.class::isInstance)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void marksAreProposedEverLessOftenUntilTheyAreApplied() {
        CommandBody marks = proposeMarks();
        assertEquals(List.of(), dueAt(999));
        assertEquals(List.of(marks), dueAt(1_000));
        assertEquals(NOW + 3_000_000_000L, confirmations.deadline(NOW + 9_000_000_000L));
        apply(3, marks);
        assertEquals(List.of(), dueAt(3_000));
    }

    @Test
    void aSessionThatIsSilentInThisTermIsExemptFromMarksForHalfOfItsTimeToLive() {
        apply(2, new AgeSessions(2, 0, 300));
        apply(2, new LockCommand.OpenSession("brief", 2_000, "", N1));
        apply(2, new LockCommand.OpenSession("longer", 2_002, "", N1));
        LogEntry firstOfTerm = new LogEntry(state.appliedIndex() + 1, 3, 1, LogEntry.Kind.NOOP, Bytes.EMPTY);
        state.apply(firstOfTerm, Optional.empty(), StateSink.NOBODY);
        lead(3);

        assertEquals(List.of(ConfirmSessions.exempting(List.of("brief", "longer"))), exemptionsAt(0));
        assertEquals(List.of(ConfirmSessions.exempting(List.of("longer"))), exemptionsAt(1_000));
    }

    private List<CommandBody> exemptionsAt(long millis) {
        return dueAt(millis).stream()
                .filter(command -> command instanceof ConfirmSessions confirm && confirm.isExemption())
                .toList();
    }

    @Test
    void aSessionThatOpensWhileMarksAreProposedIsConfirmedAfterThem() {
        proposeMarks();
        confirmations.opened("new");
        confirmations.opened("brief");
        confirmations.ended("brief");
        assertEquals(List.of(new ConfirmSessions(List.of("new"))), dueAt(1));
        assertEquals(List.of(), dueAt(500));
    }

    /** The proposed marks may be committed, so a follower may count their time already. */
    @Test
    void aLeaderThatIsBehindWithApplyingHoldsKeepalivesWhileMarksAreProposed() {
        proposeMarks();
        KeepAlive unmarked = new KeepAlive(2, "new");
        assertFalse(confirmations.holds(N1, unmarked, NOW));
        confirmations.hasAppliedAll(false);
        assertTrue(confirmations.holds(N1, unmarked, NOW));
        assertEquals(List.of(), confirmations.takeConfirmed());
        confirmations.hasAppliedAll(true);
        assertEquals(List.of(new SessionConfirmations.Held(N1, unmarked)), confirmations.takeConfirmed());
    }

    @Test
    void aFormerLeaderProposesAndAnswersNothing() {
        proposeMarks();
        assertTrue(confirmations.holds(N1, KEEPALIVE, NOW));
        confirmations.leaderStopped();
        assertEquals(List.of(), dueAt(5_000));
        apply(4, new ConfirmSessions(List.of("s")));
        assertEquals(List.of(), confirmations.takeConfirmed());
    }

    /** An earlier answer would promise time that the next leader doesn't give. */
    @Test
    void aMarkedSessionIsAnsweredOnlyWhenTheLogHasRemovedItsMark() {
        apply(2, new AgeSessions(2, 0, 300));
        lead(3);
        assertTrue(confirmations.holds(N1, KEEPALIVE, NOW));

        List<CommandBody> proposed = new ArrayList<>();
        confirmations.addDue(proposed, state, 1, NOW);
        assertEquals(List.of(), confirmations.takeConfirmed());

        proposed.forEach(command -> apply(3, command));
        assertEquals(List.of(new SessionConfirmations.Held(N1, KEEPALIVE)), confirmations.takeConfirmed());
    }
}
