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
 * Leaves a trace of a job's first run. A new timer makes up only for a tick that follows the last one. So if the name
 * has no last tick, the run records the millisecond before its own.
 */
@NullMarked
final class FirstTick {
    /** How long the job waits for the record. It holds its lock, so an outage must not keep it from its work. */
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

    /** Waits briefly, and goes on in the background while the lock is held. A late record replaces no later tick. */
    void recordIfFirst() {
        // The member has applied the grant, so its own state is recent enough, and later runs add nothing to the log.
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
        var unused = calls.inside(request, CallOptions.DEFAULT, answer -> answer)
                .thenAccept(answer -> {
                    if (answer instanceof LockAnswer) {
                        then.accept(answer);
                    } else {
                        calls.platform().after(SessionLease.RETRY_NANOS, () -> untilAnswered(request, then));
                    }
                });
    }
}
