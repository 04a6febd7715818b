package io.sinkron.machine.lock;

import static io.sinkron.lock.LockMode.EXCLUSIVE;
import static io.sinkron.lock.LockMode.SHARED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.LockMode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** From feature level 4 on, a hold is exclusive only while one of its grants asks for that. */
class DowngradeTest {
    private static final String OWNER = "s1/a";
    private static final int STEPS = 6;

    private record Handle(CommandId grant, LockMode mode) {}

    private static LockScript script(int level) {
        LockScript script = LockScript.withSessions("s1", "s2");
        script.level = level;
        return script;
    }

    private static boolean admitsReader(LockScript script) {
        CommandId reader = script.tryAcquire("s2/a", "L", SHARED);
        script.run(new LockCommand.CloseGrant(reader));
        return script.answer(reader) instanceof LockAnswer.Granted;
    }

    @Test
    void readersAreAdmittedExactlyWhileNoHandleIsExclusiveInEveryOrderOfSteps() {
        playAllAfter(new ArrayList<>());
    }

    /** @param steps -2 takes the lock shared, -1 exclusively; any other number closes that open handle */
    private static void playAllAfter(List<Integer> steps) {
        int open = steps.stream().mapToInt(step -> step < 0 ? 1 : -1).sum();
        if (steps.size() == STEPS) {
            play(steps);
            return;
        }
        for (int step = -2; step < open; step++) {
            List<Integer> longer = new ArrayList<>(steps);
            longer.add(step);
            playAllAfter(longer);
        }
    }

    private static void play(List<Integer> steps) {
        LockScript script = script(FeatureLevel.V4);
        List<Handle> handles = new ArrayList<>();
        for (int step : steps) {
            if (step < 0) {
                LockMode mode = step == -1 ? EXCLUSIVE : SHARED;
                handles.add(new Handle(script.acquire(OWNER, "L", mode), mode));
            } else {
                script.run(new LockCommand.CloseGrant(handles.remove(step).grant()));
            }
        }
        assertEquals(
                handles.stream().allMatch(handle -> handle.mode() == SHARED), admitsReader(script), steps::toString);
    }

    @Test
    void waitingReadersAreGrantedAndAWaitingWriterStaysOut() {
        LockScript script = script(FeatureLevel.V4);
        CommandId write = script.acquire(OWNER, "L", EXCLUSIVE);
        CommandId reader = script.acquire("s2/a", "L", SHARED);
        CommandId writer = script.acquire("s2/b", "L", EXCLUSIVE);
        script.acquire(OWNER, "L", SHARED);
        script.run(new LockCommand.CloseGrant(write));
        assertEquals(SHARED, script.granted(reader).mode());
        script.assertWaits(writer);
    }

    @Test
    void aSharedGrantFromBeforeTheRiseOfTheLevelKeepsTheHoldExclusive() {
        LockScript script = script(FeatureLevel.V3);
        CommandId write = script.acquire(OWNER, "L", EXCLUSIVE);
        script.acquire(OWNER, "L", SHARED);
        script.level = FeatureLevel.V4;
        script.run(new LockCommand.CloseGrant(write));
        assertFalse(admitsReader(script));
    }

    /** A release by token names no grant, so the table forgets the oldest ones, and the exclusive one among them. */
    @Test
    void aHoldThatWasReleasedByItsTokenStaysExclusiveWhenAGrantIsGivenBack() {
        LockScript script = script(FeatureLevel.V4);
        long token = script.hold(OWNER, "L", EXCLUSIVE);
        for (int i = 0; i < 20; i++) {
            script.acquire(OWNER, "L", SHARED);
            script.release(OWNER, "L", token);
        }
        script.giveBack(script.acquire(OWNER, "L", EXCLUSIVE));
        assertFalse(admitsReader(script));
    }
}
