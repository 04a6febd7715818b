package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.ClientGroup.Client;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.service.Request;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of a client, at each point at which its connection can break. */
class ClientLocksTest {
    private static final long HOUR_MILLIS = 3_600_000;
    private static final NodeId N1 = MEMBERS.get(0);

    private final ClientGroup group = new ClientGroup();
    private final Client client = group.clientOf(MEMBERS.get(1));

    @BeforeEach
    void openSessions() {
        client.command(new LockCommand.OpenSession("mine", HOUR_MILLIS, "", client.id));
        group.members.call(N1, new LockCommand.OpenSession("other", HOUR_MILLIS, "", N1));
    }

    private static LockCommand acquire(String session, String owner, long waitNanos) {
        return new LockCommand.Acquire(
                new LockOwner(session, owner),
                "a",
                LockMode.EXCLUSIVE,
                waitNanos / MILLI,
                "",
                DeadlockPolicy.REJECT,
                Optional.empty());
    }

    private long waitFor(long nanos) {
        return client.call(
                (id, deadline) -> new Call.Replicate(id, deadline, acquire("mine", "o", nanos), nanos),
                nanos + 5 * SECOND);
    }

    private LockAnswer.LockView lock() {
        long read = group.members.call(N1, new LockCommand.ReadLock("a"));
        return (LockAnswer.LockView) group.members.answer(read).orElseThrow();
    }

    private void otherHolds() {
        group.members.call(N1, acquire("other", "first", 0));
    }

    private void free() {
        group.members.call(N1, new LockCommand.ForceRelease("a"));
    }

    private void killMember() {
        group.kill(client.member());
        group.advance(3 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandHasOneEffectWhetherItOrItsAnswerIsLost(boolean hasArrived) {
        client.pipe().holdsCalls = !hasArrived;
        client.pipe().holdsAnswers = true;
        long call = client.command(acquire("mine", "o", 0));
        killMember();
        assertEquals(1, client.answer(call, LockAnswer.Granted.class).holds());
        assertEquals(1, lock().holders().get(0).holds());
    }

    @Test
    void aWaitKeepsItsPlaceWhenTheMemberDies() {
        otherHolds();
        long call = waitFor(60 * SECOND);
        group.members.waiting(N1, acquire("other", "later", 60 * SECOND), 60 * SECOND, 65 * SECOND);
        killMember();
        assertEquals(Optional.empty(), client.answer(call));
        free();
        client.answer(call, LockAnswer.Granted.class);
    }

    @Test
    void aGrantThatTheClientHasMissedReachesIt() {
        otherHolds();
        long call = waitFor(60 * SECOND);
        client.command(new LockCommand.PassTime());
        client.pipe().holdsAnswers = true;
        free();
        killMember();
        assertEquals(
                lock().holders().get(0).token(),
                client.answer(call, LockAnswer.Granted.class).token());
    }

    @Test
    void aWaitWhoseEndTheClientHasMissedIsATimeout() {
        otherHolds();
        long call = waitFor(100 * MILLI);
        client.pipe().holdsAnswers = true;
        group.advance(200 * MILLI);
        killMember();
        client.answer(call, LockAnswer.LockTimeout.class);
    }

    @Test
    void lossesReachTheClientAlsoIfItHadNoMemberThen() {
        CommandId first = client.grant(client.command(acquire("mine", "o", 0)));
        free();
        assertEquals(List.of(new NodeEffect.Loss.OfGrant("mine", first)), client.losses);
        client.command(new LockCommand.OpenSession("closed", HOUR_MILLIS, "", client.id));
        client.command(acquire("mine", "o", 0));
        client.pipe().holdsAnswers = true;
        free();
        group.members.call(N1, new LockCommand.CloseSession("closed"));
        client.losses.clear();
        killMember();
        assertEquals(List.of(new NodeEffect.Loss.AllExcept(Map.of("mine", Map.of()))), client.losses);
        group.members.call(N1, new LockCommand.CloseSession("mine"));
        assertEquals(new NodeEffect.Loss.OfSession("mine"), client.losses.get(1));
    }

    @Test
    void aMemberThatIsBehindTakesNoClientBeforeItHasCaughtUp() {
        NodeId behind = MEMBERS.stream()
                .filter(id -> !id.equals(group.members.leader()) && !id.equals(client.member()))
                .findFirst()
                .orElseThrow();
        group.members.cut(behind);
        CommandId grant = client.grant(client.command(acquire("mine", "o", 0)));
        MEMBERS.stream().filter(id -> !id.equals(behind)).forEach(client.unreachable::add);
        client.pipe().reset();
        group.advance(600 * MILLI);
        assertEquals(List.of(), client.losses);
        group.members.heal(behind);
        group.advance(4 * SECOND);
        assertEquals(List.of(new NodeEffect.Loss.AllExcept(Map.of("mine", Map.of(grant, 1)))), client.losses);
    }

    @Test
    void anAcquireThatEndsAsUnknownIsTakenBack() {
        client.pipe().holdsAnswers = true;
        long call = client.call(Request.replicate(acquire("mine", "o", 0)), 100 * MILLI);
        client.unreachable.addAll(MEMBERS);
        group.advance(40 * SECOND);
        client.answer(call, Refusal.OutcomeUnknown.class);
        assertEquals(1, lock().holders().size());
        client.unreachable.clear();
        group.advance(3 * SECOND);
        assertEquals(List.of(), lock().holders());
    }

    @Test
    void theStateForgetsAnIdleClientAndAppliesNoLateRepetition() {
        long others = group.status(N1).state().contents().answers();
        Pipe late = group.stranger(N1);
        late.send(new ClientMessage.Hello(ClientIds.of(NodeId.of("late"), 1)));
        group.members.settle();
        long until = group.status(N1).clusterTimeMillis() + 1_000;
        Message twice = new ClientMessage.Propose(1, 1, until, false, acquire("mine", "o", 0));
        late.send(twice);
        group.members.settle();
        assertTrue(group.status(N1).state().contents().answers() > others);
        group.advance(2 * SECOND);
        late.send(twice);
        group.advance(40 * SECOND);
        assertEquals(1, lock().holders().get(0).holds());
        assertTrue(group.status(N1).state().contents().answers() < others);

        long index = group.status(N1).appliedIndex();
        group.advance(10 * SECOND);
        assertEquals(index, group.status(N1).appliedIndex(), "an idle client writes nothing");
        client.answer(client.command(new LockCommand.CloseSession("mine")), LockAnswer.Done.class);
    }

    @Test
    void theWaitOfADeadClientEndsAlthoughItsSessionLives() {
        otherHolds();
        waitFor(SECOND);
        client.kill();
        group.advance(40 * SECOND);
        assertEquals(List.of(), lock().waiters());
    }

    @Test
    @Tag("long")
    void aWaitOutlastsTheTimeForWhichItsCommandWasValid() {
        otherHolds();
        long call = waitFor(3_000 * SECOND);
        group.advance(25 * 60 * SECOND);
        free();
        client.answer(call, LockAnswer.Granted.class);
    }

    @Test
    void aClientThatStopsEndsItsWaitsAndFinishesItsCommands() {
        otherHolds();
        long waiting = waitFor(60 * SECOND);
        NodeId member = client.member();
        client.answer(client.stop(), Flushed.class);
        client.answer(waiting, Refusal.Unavailable.class);
        assertEquals(List.of(), lock().waiters());
        assertEquals(0, group.members.node(member).clients());
        assertEquals(
                Optional.of(Refusal.Unavailable.STOPPING), client.answer(client.command(new LockCommand.PassTime())));
    }

    @Test
    void aCommandOfAHigherLevelNeverEntersTheLog() {
        ClientGroup old = new ClientGroup(options -> options.withLevel(FeatureLevel.V7));
        Client hasty = old.clientOf(N1);
        long call = hasty.command(new LockCommand.RevokeHold(new LockOwner("mine", "o"), "a", 1));
        assertEquals(Optional.of(FeatureLevel.tooLow("fencingToken", 8, 7)), hasty.answer(call));
    }
}
