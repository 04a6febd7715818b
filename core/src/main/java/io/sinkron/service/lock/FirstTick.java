package io.sinkron.service.lock;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.service.Calls;
import io.sinkron.service.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Records that the first run of a {@code scheduleUntilDone} job has started, so that the run is repeated if its process
 * dies. A <em>tick</em> identifies a run by its scheduled time. A new timer catches up on a missed tick only if the
 * cluster has an earlier tick of the job. If the job has none yet, this class therefore records the millisecond before
 * the run's own tick.
 */
@NullMarked
final class FirstTick {
    /**
     * How long the job waits for the tick to be recorded. The wait is short, because the job already holds its lock and
     * should start even during an outage.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final Calls calls;
    private final Grant lock;
    private final long tick;
    private final CompletableFuture<Void> settled = new CompletableFuture<>();

    FirstTick(Calls calls, Grant lock, long tick) {
        this.calls = calls;
        this.lock = lock;
        this.tick = tick;
    }

    /**
     * Records {@code tick - 1} as the job's last tick, if the cluster has no tick of the job yet. Waits for at most
     * {@link #PATIENCE}, and then keeps trying in the background while the lock is held. A delayed command does no
     * harm, because the cluster never replaces a tick with a lower one.
     */
    void recordIfFirst() {
        // Reading the member's local state is enough, because the member has already applied this lock's grant. A read
        // through the log would cost a log entry at every run.
        LockCommand read = new LockCommand.ReadTicks(lock.name(), "", 1);
        untilAnswered((id, deadline) -> new Call.ReadStale(id, deadline, read), this::recordUnlessListed);
        calls.platform().awaitUninterruptibly(settled, PATIENCE.toNanos());
    }

    private void recordUnlessListed(Answer answer) {
        if (answer instanceof LockAnswer.Ticks page
                && page.ticks().stream().noneMatch(last -> last.name().equals(lock.name()))) {
            LockCommand before = new LockCommand.FinishTick(lock.owner(), lock.name(), lock.fencingToken(), tick - 1);
            untilAnswered(Request.replicate(before), recorded -> settled.complete(null));
        } else {
            settled.complete(null);
        }
    }

    private void untilAnswered(Request request, Consumer<Answer> then) {
        if (!lock.isValid()) {
            settled.complete(null);
            return;
        }
        var _ = calls.inside(request, CallOptions.DEFAULT, answer -> answer).thenAccept(answer -> {
            if (answer instanceof LockAnswer) {
                then.accept(answer);
            } else {
                calls.platform().after(SessionLease.RETRY_NANOS, () -> untilAnswered(request, then));
            }
        });
    }
}
