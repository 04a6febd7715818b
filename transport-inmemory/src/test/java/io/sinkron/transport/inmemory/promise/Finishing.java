package io.sinkron.transport.inmemory.promise;

import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Runs a job for each tick of a schedule until it is done. The timer of every process fires for each tick. */
final class Finishing implements Activity {
    private static final String JOB = "invoices";
    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final Duration WAIT = Duration.ofSeconds(2);

    /** The longest job, and the time that counting its tick and closing its lock may take. */
    private static final Duration JOB_TIME = Duration.ofSeconds(8);

    private final Run run;
    private final Set<Long> returned = new HashSet<>();

    /** The last tick of which a caller was told that it counts. */
    private long counted = -1;

    Finishing(Run run) {
        this.run = run;
    }

    @Override
    public void begin(Caller caller) {
        caller.repeat("finisher", 600, () -> fire(caller, run.now() / PERIOD.toNanos()));
    }

    private void fire(Caller caller, long tick) {
        boolean[] hasThrown = new boolean[1];
        long countedBefore = counted;
        Ending<Boolean> ending = caller.block(WAIT.plus(JOB_TIME), () -> {
            try {
                return caller.node()
                        .locks()
                        .runUntilDone(LockRequest.exclusive(JOB).maxWait(WAIT), tick, lock -> {
                            hasThrown[0] = true;
                            work(caller, tick, lock, countedBefore);
                            hasThrown[0] = false;
                            returned.add(tick);
                        });
            } catch (RuntimeException failed) {
                if (hasThrown[0]) {
                    return null;
                }
                throw failed;
            }
        });
        if (ending.is(true) || ending.is(false)) {
            run.check(
                    Promise.UNTIL_DONE,
                    returned.stream().anyMatch(done -> done >= tick),
                    () -> "the tick " + tick + " counts, and jobs have returned only for " + returned);
            counted = Math.max(counted, tick);
        }
    }

    private void work(Caller caller, long tick, LockHandle lock, long countedBefore) {
        run.check(
                Promise.UNTIL_DONE,
                tick > countedBefore && (tick > counted || !lock.isValid() || run.has(Habit.ADMINISTRATORS)),
                () -> "the tick " + tick + " runs although " + counted + " counts");
        if (caller.does(Habit.CRASHING, 0.03)) {
            caller.crash();
        }
        caller.sleep(caller.chance(0.2) ? Duration.ofMillis(900) : caller.about(5));
        caller.mayThrow();
    }

    @Override
    public void verify(Caller caller) {
        LockAdministration administration = caller.node().locks().administration();
        List<LastTick> kept = caller.insist(
                Promise.UNTIL_DONE, () -> administration.ticks(JOB, "", 1).ticks());
        long last = kept.isEmpty() ? -1 : kept.get(0).tick();
        run.check(
                Promise.UNTIL_DONE,
                last >= counted && (kept.isEmpty() || returned.contains(last)),
                () -> "jobs have returned for " + returned + ", " + counted + " counts, and the cluster has " + kept);
    }
}
