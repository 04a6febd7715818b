package io.sinkron.machine.lock;

import static io.sinkron.machine.lock.LockScript.E;
import static io.sinkron.machine.lock.LockScript.S;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockMode;
import io.sinkron.machine.lock.LockAnswer.Deadlock;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.machine.lock.LockAnswer.GrantedAll;
import io.sinkron.machine.lock.LockAnswer.LockTimeout;
import io.sinkron.machine.lock.LockAnswer.NotHolder;
import io.sinkron.machine.lock.LockAnswer.WaitCancelled;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.AcquireAll;
import io.sinkron.machine.lock.LockCommand.CloseGrant;
import io.sinkron.machine.lock.LockCommand.PassTime;
import io.sinkron.machine.lock.LockCommand.Terms;
import io.sinkron.machine.lock.LockCommand.Wanted;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Scenarios of requests for several locks, minimum hold times, limits of holders, and explicit upgrades. */
class SeveralLocksTest {
    private final LockScript script = LockScript.withSessions("a", "b", "c");

    private CommandId acquireAll(String owner, LockMode mode, String... locks) {
        List<Wanted> wanted = new ArrayList<>();
        for (String lock : locks) {
            wanted.add(new Wanted(lock, mode));
        }
        return script.run(new AcquireAll(
                LockScript.owner(owner), wanted, -1, "label of " + owner, DeadlockPolicy.REJECT, Optional.empty()));
    }

    private CommandId acquire(String owner, String lock, LockMode mode, Terms terms) {
        return script.run(new Acquire(
                LockScript.owner(owner), lock, mode, -1, "", DeadlockPolicy.REJECT, Optional.empty(), terms));
    }

    @Test
    void freeLocksAreGrantedTogetherWithOneToken() {
        GrantedAll all = script.answer(acquireAll("a/x", E, "L", "M"), GrantedAll.class);
        assertEquals(List.of("L", "M"), all.locks().stream().map(Granted::lock).toList());
        assertEquals(all.locks().get(0).token(), all.locks().get(1).token());
    }

    @Test
    void noLockIsHeldBeforeAllCanBeGranted() {
        long token = script.hold("b/x", "M", E);
        CommandId both = acquireAll("a/x", E, "L", "M");
        script.assertWaits(both);
        assertEquals(List.of(), script.holders("L"));
        assertEquals(List.of("a/x"), script.waiters("L"));
        script.release("b/x", "M", token);
        script.answer(both, GrantedAll.class);
        assertEquals(List.of("a/x"), script.holders("L"));
    }

    @Test
    void noRequestOvertakesAnExclusiveRequestForSeveralLocks() {
        script.hold("b/x", "M", E);
        CommandId both = acquireAll("a/x", E, "L", "M");
        CommandId late = script.acquire("c/x", "L", S);
        script.assertWaits(late);
        script.cancel(both);
        script.granted(late);
    }

    @Test
    void readersPassAReaderThatWaitsForAnotherLock() {
        script.hold("b/x", "M", E);
        script.assertWaits(acquireAll("a/x", S, "L", "M"));
        script.hold("c/x", "L", S);
    }

    @Test
    void requestsForTheSameLocksInAnotherOrderDoNotDeadlock() {
        long token = script.hold("c/x", "L", E);
        CommandId first = acquireAll("a/x", E, "L", "M");
        CommandId second = acquireAll("b/x", E, "M", "L");
        script.assertWaits(first, second);
        script.release("c/x", "L", token);
        script.answer(first, GrantedAll.class);
        script.run(new CloseGrant(first));
        script.answer(second, GrantedAll.class);
    }

    @Test
    void aCycleThroughAnyOfTheLocksIsADeadlock() {
        script.hold("a/x", "K", E);
        script.hold("b/x", "M", E);
        script.assertWaits(script.acquire("b/x", "K", E));
        Deadlock deadlock = script.answer(acquireAll("a/x", E, "L", "M"), Deadlock.class);
        assertEquals("M", deadlock.lock());
        assertEquals(List.of(), script.waiters("L"), "a refused request leaves no place");
    }

    @Test
    void severalLocksAreReleasedTogether() {
        CommandId both = acquireAll("a/x", E, "L", "M");
        script.run(new CloseGrant(both));
        assertEquals(0, script.table().lockCount());
    }

    @Test
    void aForciblyReleasedLockDoesNotPreventTheReleaseOfTheOthers() {
        CommandId both = acquireAll("a/x", E, "L", "M");
        script.run(new LockCommand.ForceRelease("L"));
        script.run(new CloseGrant(both));
        assertEquals(0, script.table().lockCount());
    }

    @Test
    void reenteringAHeldLockKeepsItsToken() {
        long token = script.hold("a/x", "L", E);
        CommandId both = acquireAll("a/x", E, "L", "M");
        GrantedAll all = script.answer(both, GrantedAll.class);
        assertEquals(token, all.locks().get(0).token());
        assertEquals(2, all.locks().get(0).holds());
        script.run(new CloseGrant(both));
        assertEquals(List.of("a/x"), script.holders("L"));
    }

    @Test
    void aRequestEndsWithTheHoldThatItReliedOn() {
        long token = script.hold("a/x", "L", E);
        script.hold("b/x", "M", E);
        CommandId both = acquireAll("a/x", E, "L", "M");
        script.assertWaits(both);
        script.release("a/x", "L", token);
        script.answer(both, WaitCancelled.class);
        assertEquals(List.of(), script.waiters("M"));
    }

    @Test
    void aMinimumHoldTimeOutlivesItsHolderAndItsSession() {
        script.run(new LockCommand.CloseSession("c"));
        CommandId job = acquire("a/x", "job", E, new Terms(0, 500, 0));
        script.run(new CloseGrant(job));
        LockTimeout kept = script.answer(script.tryAcquire("a/x", "job", E), LockTimeout.class);
        assertEquals(500, kept.keptMillis());
        assertTrue(kept.detail().contains("500 ms"), kept.detail());
        script.close("a");
        CommandId next = script.acquire("b/x", "job", E);
        assertEquals(1_500, script.table().nextFreeMillis());
        script.stampMillis += 499;
        script.run(new PassTime());
        script.assertWaits(next);
        script.stampMillis++;
        script.run(new PassTime());
        script.granted(next);
    }

    @Test
    void aMinimumHoldTimeContinuesWhenTheSessionEndsDuringTheHold() {
        acquire("a/x", "job", E, new Terms(0, 500, 0));
        script.close("a");
        CommandId next = script.acquire("b/x", "job", E);
        script.assertWaits(next);
        script.stampMillis += 500;
        script.run(new PassTime());
        script.granted(next);
    }

    @Test
    void theMinimumHoldOfAnUnclaimedGrantIsIgnored() {
        CommandId job = acquire("a/x", "job", E, new Terms(0, 500, 0));
        script.giveBack(job);
        script.hold("b/x", "job", E);
    }

    @Test
    void aForcedReleaseEndsTheMinimumHoldTime() {
        script.run(new CloseGrant(acquire("a/x", "job", E, new Terms(0, 500, 0))));
        script.run(new LockCommand.ForceRelease("job"));
        script.hold("b/x", "job", E);
    }

    @Test
    void permitsAreGrantedInOrderUpToTheirNumber() {
        Terms two = new Terms(2, 0, 0);
        CommandId first = acquire("a/1", "sem", S, two);
        script.granted(first);
        script.granted(acquire("a/2", "sem", S, two));
        CommandId third = acquire("b/3", "sem", S, two);
        CommandId fourth = acquire("a/4", "sem", S, two);
        script.assertWaits(third, fourth);
        script.run(new CloseGrant(first));
        script.granted(third);
        script.assertWaits(fourth);
    }

    @Test
    void anUpgradeNeedsTheHoldThatItNames() {
        long token = script.hold("a/x", "L", S);
        Terms upgrade = new Terms(0, 0, token);
        script.answer(acquire("b/x", "L", E, upgrade), NotHolder.class);
        Granted upgraded = script.granted(acquire("a/x", "L", E, upgrade));
        assertTrue(upgraded.token() > token);
        assertEquals(1, upgraded.holds());
        assertEquals(upgraded, script.granted(acquire("a/x", "L", E, new Terms(0, 0, upgraded.token()))));
    }

    @Test
    void aCommandAtTheEndOfAMinimumHoldTimeGivesItsTokenToOneWriterOnly() {
        script.run(new CloseGrant(acquire("a/x", "job", E, new Terms(0, 500, 0))));
        CommandId first = script.acquire("b/x", "job", E);
        CommandId second = script.acquire("c/x", "job", E);
        script.stampMillis += 500;
        script.expire("b");
        script.answer(first, LockAnswer.SessionExpired.class);
        script.granted(second);
    }

    @Test
    void aRepetitionJoinsTheLatestGrantOfAKeyThatWasForgottenAndUsedAgain() {
        LockScript forgetful = new LockScript(new LockLimits(9, 9, 9, 9, 9, 9, 1, 9, 9, 99));
        forgetful.open("a");
        AcquireAll both = new AcquireAll(
                LockScript.owner("a/x"),
                List.of(new Wanted("L", E), new Wanted("M", E)),
                -1,
                "",
                DeadlockPolicy.REJECT,
                Optional.of(new LockCommand.Remember("key", 1)));
        CommandId first = forgetful.run(both);
        forgetful.releaseOnce("another key", 2, "a/x", "M", forgetful.index);
        CommandId second = forgetful.run(both);
        CommandId repetition = forgetful.run(both);
        List.of(repetition, second, first).forEach(forgetful::giveBack);
        assertEquals(0, forgetful.table().lockCount());
    }

    @Test
    void givingBackAnOldGrantKeepsTheKeyOfANewerRequest() {
        LockScript forgetful = new LockScript(new LockLimits(9, 9, 9, 9, 9, 9, 1, 9, 9, 99));
        forgetful.open("a");
        CommandId old = forgetful.run(keyed("key", "L"));
        forgetful.run(keyed("another key", "M"));
        CommandId newer = forgetful.run(keyed("key", "N"));
        forgetful.giveBack(old);
        CommandId repetition = forgetful.run(keyed("key", "N"));
        assertEquals(
                forgetful.answer(newer, LockAnswer.GrantedAll.class),
                forgetful.answer(repetition, LockAnswer.GrantedAll.class));
    }

    private static AcquireAll keyed(String key, String lock) {
        return new AcquireAll(
                LockScript.owner("a/x"),
                List.of(new Wanted(lock, E)),
                -1,
                "",
                DeadlockPolicy.REJECT,
                Optional.of(new LockCommand.Remember(key, 1)));
    }
}
