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
 * An exclusive time slot, with which the consumers of a queue share a rate limit. Each turn is a grant of a lock, with
 * the turn's length as its minimum hold time, so the turns of one lock never overlap, and are granted in order. The
 * holder releases the lock early, and the cluster grants it to nobody else until the turn is over. The holder's death
 * then delays no later turn.
 *
 * <p>An instance of this class requests one turn. If it has to wait long, it reads the lock's state about once for each
 * turn ahead of it, and removes two kinds of obstacle:
 *
 * <ul>
 *   <li>A holder that doesn't release the lock is probably dead, and its session may take long to expire. Its lock is
 *       released, but its minimum hold time stays in force.
 *   <li>A long turn may be left over from a slower rate that no consumer uses any more. To detect this, each waiter
 *       encodes in its owner name the longest turn that its rate needs. If the rest of the current turn exceeds all of
 *       these lengths, the first waiter waits for the length of its own longest turn, and then ends the current one.
 * </ul>
 *
 * <p>Thread-safe.
 */
@NullMarked
public final class Turn {
    /**
     * How long a request for a turn waits before it first reads the lock's state. A waiter never ends a turn of up to
     * this length early.
     */
    public static final Duration LOOK_AFTER = Duration.ofSeconds(1);

    private static final long LOOK_MILLIS = LOOK_AFTER.toMillis();

    /** How long a holder may keep the lock before waiters assume that it is dead. */
    private static final long HOLDER_MILLIS = 2_000;

    private static final Pattern OWNER = Pattern.compile("turn-\\d+-of-(\\d{1,12})-ms");

    private final Calls calls;
    private final String lock;
    private final LockOwner owner;
    private final long longestMillis;
    private final Operation<Grant> acquire;
    private Runnable cancelLook = () -> {};

    /**
     * Requests a turn, which waits in the lock's queue without a time limit.
     *
     * @param length the length of this turn, from 1 ms to 30 days
     * @param longest the longest turn that the caller requests at its rate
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
        var _ = acquire.end().whenComplete((grant, error) -> stopLooking());
    }

    /** Returns a future that completes when the turn is granted, on one of the library's threads. */
    public CompletableFuture<Void> granted() {
        return acquire.end().thenAccept(grant -> {});
    }

    /** Uses the granted turn: releases the lock, which the cluster won't grant again until the turn is over. */
    public void use() {
        var _ = Waits.join(acquire.end()).closeAsync();
    }

    /** Stops waiting or, if the turn was granted, lets the next one begin at once. Don't call it after {@link #use}. */
    public void giveUp() {
        acquire.revoke();
    }

    /**
     * Schedules the next read of the lock, unless the wait has ended.
     *
     * @param before the lock's state at the previous read; null if there was no such read, or if it failed
     */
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
        var _ = calls.inside(read, CallOptions.DEFAULT, answer -> Refusals.expect(answer, LockView.class))
                .whenComplete((view, error) -> {
                    if (error == null) {
                        lookIn(clearWay(before, view), view);
                    } else {
                        lookIn(HOLDER_MILLIS, null);
                    }
                });
    }

    /**
     * Removes one of the obstacles that the class comment lists, if two consecutive reads of the lock have shown it.
     * Returns the milliseconds until the next read.
     */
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

    /**
     * Whether this waiter may end the current turn early. Only the first waiter may, because a second one would end the
     * turn that the first has just been granted.
     */
    private boolean mayEnd(LockView view) {
        return isOfSlowerRate(view)
                && !view.waiters().isEmpty()
                && view.waiters().get(0).owner().equals(owner)
                && view.waiters().stream().allMatch(waiter -> longestMillis(waiter) < view.keptMillis());
    }

    /**
     * Returns a waiter's longest turn, as encoded in its owner name. Returns {@link Long#MAX_VALUE} for any other
     * name, so that no turn is ended early while that owner waits.
     */
    private static long longestMillis(Waiter waiter) {
        Matcher name = OWNER.matcher(waiter.owner().name());
        return name.matches() ? Long.parseLong(name.group(1)) : Long.MAX_VALUE;
    }

    private void propose(LockCommand command) {
        var _ = calls.inside(Request.replicate(command), CallOptions.DEFAULT, answer -> answer);
    }
}
