package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.lock.LockStatus.Waiter;
import io.sinkron.machine.lock.LockAnswer.LockView;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.runtime.Waits;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A span of cluster time that one process has for itself: the minimum hold time of a lock. The turns at one lock never
 * overlap, and are granted in order. The holder releases the lock early, so that its death delays no later turn.
 *
 * <p>A turn that waits for long reads its lock, about once for each turn before it, and clears two obstacles:
 *
 * <ul>
 *   <li>A holder that doesn't release the lock is probably dead, and its session may live for long. Its hold is
 *       released, and its minimum time stays.
 *   <li>A turn that is longer than those of all waiters comes from a slower rate that has no consumer any more. The first
 *       waiter ends it, after its own interval. Each owner's name tells the longest turn of its rate for that.
 * </ul>
 *
 * <p>Thread-safe.
 */
@NullMarked
public final class Turn {
    /** How long a turn waits before it reads its lock. Turns up to this length are never ended early. */
    public static final Duration LOOK_AFTER = Duration.ofSeconds(1);

    private static final long LOOK_MILLIS = LOOK_AFTER.toMillis();

    /** How long a holder may keep the lock. */
    private static final long HOLDER_MILLIS = 2_000;

    private static final Pattern OWNER = Pattern.compile("turn-\\d+-of-(\\d{1,12})-ms");

    private final Calls calls;
    private final String lock;
    private final LockOwner owner;
    private final long longestMillis;
    private final Operation<Grant> acquire;
    private Runnable cancelLook = () -> {};

    /**
     * Asks for a turn, and waits in line without a limit.
     *
     * @param length 1 ms to 30 days
     * @param longest the longest turn that the caller's rate has
     */
    public Turn(Calls calls, KeptSession session, String lock, Duration length, Duration longest) {
        this.calls = calls;
        this.lock = lock;
        this.longestMillis = longest.toMillis();
        this.owner = new LockOwner(session.id(), "turn-" + calls.nextNumber() + "-of-" + longestMillis + "-ms");
        this.acquire = session.grants()
                .acquire(Wanted.patient(LockRequest.exclusive(lock)
                        .owner(owner.name())
                        .label("a turn")
                        .holdAtLeast(length)
                        .maxWait(Wanted.LONGEST_WAIT)));
        lookIn(LOOK_MILLIS, null);
        var unused = acquire.end().whenComplete((grant, error) -> stopLooking());
    }

    /** Returns the grant of the turn, or the failure of its wait. Completes on the library's threads. */
    public CompletableFuture<Void> granted() {
        return acquire.end().thenAccept(grant -> {});
    }

    /** Keeps the granted turn for its length, and releases its lock. */
    public void use() {
        var unused = Waits.join(acquire.end()).closeAsync();
    }

    /** Leaves the line, or lets the next turn begin at once. Not after {@link #use}. */
    public void giveUp() {
        acquire.revoke();
    }

    /** @param before the lock at the previous look; null if there was none, or it has failed */
    private synchronized void lookIn(long millis, @Nullable LockView before) {
        if (!acquire.end().isDone()) {
            cancelLook = calls.platform().after(TimeUnit.MILLISECONDS.toNanos(millis), () -> look(before));
        }
    }

    private synchronized void stopLooking() {
        cancelLook.run();
    }

    private void look(@Nullable LockView before) {
        Request read = Request.replicate(new LockCommand.ReadLock(lock));
        var unused = calls.inside(read, CallOptions.DEFAULT, answer -> Refusals.expect(answer, LockView.class))
                .whenComplete((view, error) -> {
                    if (error == null) {
                        lookIn(clearWay(before, view), view);
                    } else {
                        lookIn(HOLDER_MILLIS, null);
                    }
                });
    }

    /** Clears an obstacle that two looks in a row have seen. Returns the milliseconds until the next look. */
    private long clearWay(@Nullable LockView before, LockView view) {
        if (!view.holders().isEmpty()) {
            Holder holder = view.holders().get(0);
            if (before != null
                    && before.holders().contains(holder)
                    && !holder.owner().equals(owner)) {
                propose(new LockCommand.Release(holder.owner(), lock, holder.token(), Optional.empty()));
            }
            return HOLDER_MILLIS;
        } else if (!isOfSlowerRate(view)) {
            return view.keptMillis() + LOOK_MILLIS;
        } else if (!mayEnd(view)) {
            return LOOK_MILLIS;
        } else if (before != null && mayEnd(before)) {
            propose(new LockCommand.ForceRelease(lock));
            return LOOK_MILLIS;
        }
        return longestMillis;
    }

    private boolean isOfSlowerRate(LockView view) {
        return view.keptMillis() > longestMillis + LOOK_MILLIS;
    }

    /** Only the first waiter may end a turn. Two that did so would end the turn of the first one, too. */
    private boolean mayEnd(LockView view) {
        return isOfSlowerRate(view)
                && !view.waiters().isEmpty()
                && view.waiters().get(0).owner().equals(owner)
                && view.waiters().stream().allMatch(waiter -> longestMillis(waiter) < view.keptMillis());
    }

    /** A consumer of release 0.3.0 doesn't tell its rate, so any turn may be its own. */
    private static long longestMillis(Waiter waiter) {
        Matcher name = OWNER.matcher(waiter.owner().name());
        return name.matches() ? Long.parseLong(name.group(1)) : Long.MAX_VALUE;
    }

    private void propose(LockCommand command) {
        var unused = calls.inside(Request.replicate(command), CallOptions.DEFAULT, answer -> answer);
    }
}
