package io.sinkron.lock;

import java.time.Duration;
import java.util.Objects;

/**
 * A lock to be taken: its name, its mode, and the options of the acquire. Immutable; each method with an argument returns a changed copy.
 *
 * <pre>{@code
 * LockRequest.exclusive("account/7").owner("transfer-42").maxWait(Duration.ofSeconds(5))
 * }</pre>
 *
 * @param lock the lock's name, 1 to 512 bytes of UTF-8; it exists while it is held or waited for
 * @param mode exclusive or shared
 * @param owner the name of the holder, at most 128 bytes. An owner may acquire a lock that it already holds, and
 *     deadlocks are found between owners. Empty, the default: the calling thread for
 *     the blocking methods, and an owner of its own for each asynchronous request
 * @param maxWait how long to wait in the queue: zero, the default, never waits; at most {@link #MAX_WAIT}
 * @param label for people who read a deadlock, at most 128 bytes; empty, the default: the node and the calling thread
 * @param onDeadlock what to do if waiting would close a cycle; refused by default
 * @param holdAtLeast how long after the grant no other owner gets the lock, even if it is given back earlier; zero by default, at most {@link #MAX_HOLD}
 * @param holdAtMost the time after which the holder loses the lock; zero, the default, for never; at most
 *     {@link #MAX_HOLD}
 */
public record LockRequest(
        String lock,
        LockMode mode,
        String owner,
        Duration maxWait,
        String label,
        DeadlockPolicy onDeadlock,
        Duration holdAtLeast,
        Duration holdAtMost) {
    /** The owner of a request for a session that is named by its id, if it names none. */
    public static final String DEFAULT_OWNER = "default";

    /** The longest wait. */
    public static final Duration MAX_WAIT = Duration.ofMinutes(10);

    /** The longest time for {@link #holdAtLeast} and {@link #holdAtMost}. */
    public static final Duration MAX_HOLD = Duration.ofDays(30);

    /**
     * Rejects missing parts. Ranges are checked when the lock is asked for.
     *
     * @param lock the lock's name, 1 to 512 bytes of UTF-8
     * @param mode exclusive or shared
     * @param owner the name of the holder, at most 128 bytes
     * @param maxWait how long to wait in the queue: zero, the default, never waits
     * @param label for people who read a deadlock, at most 128 bytes
     * @param onDeadlock what to do if waiting would close a cycle
     * @param holdAtLeast how long after the grant no other owner gets the lock, even if it is given back
     *     earlier
     * @param holdAtMost the time after which the holder loses the lock
     * @throws NullPointerException if a part is null
     */
    public LockRequest {
        Objects.requireNonNull(lock, "lock");
        Objects.requireNonNull(mode, "mode");
        Objects.requireNonNull(owner, "owner");
        Objects.requireNonNull(maxWait, "maxWait");
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(onDeadlock, "onDeadlock");
        Objects.requireNonNull(holdAtLeast, "holdAtLeast");
        Objects.requireNonNull(holdAtMost, "holdAtMost");
    }

    /**
     * Asks for an exclusive lock, without waiting. Add a wait by {@link #maxWait(Duration)}.
     *
     * @param lock the lock's name, 1 to 512 bytes of UTF-8
     * @return the request
     */
    public static LockRequest exclusive(String lock) {
        return of(lock, LockMode.EXCLUSIVE);
    }

    /**
     * Asks for a shared lock, without waiting. Add a wait by {@link #maxWait(Duration)}.
     *
     * @param lock the lock's name, 1 to 512 bytes of UTF-8
     * @return the request
     */
    public static LockRequest shared(String lock) {
        return of(lock, LockMode.SHARED);
    }

    /**
     * Asks for a lock in this mode, without waiting.
     *
     * @param lock the lock's name, 1 to 512 bytes of UTF-8
     * @param mode exclusive or shared
     * @return the request
     */
    public static LockRequest of(String lock, LockMode mode) {
        return new LockRequest(lock, mode, "", Duration.ZERO, "", DeadlockPolicy.REJECT, Duration.ZERO, Duration.ZERO);
    }

    /**
     * Names the holder: needed where asynchronous code, or code that hops between threads, acquires several locks or
     * one lock twice.
     *
     * @param newOwner the owner's name, 1 to 128 bytes of UTF-8; it counts within one node or session
     * @return the changed copy
     */
    public LockRequest owner(String newOwner) {
        return new LockRequest(lock, mode, newOwner, maxWait, label, onDeadlock, holdAtLeast, holdAtMost);
    }

    /**
     * Waits in the lock's queue for at most this long.
     *
     * @param newWait zero to {@link #MAX_WAIT}; zero never waits
     * @return the changed copy
     */
    public LockRequest maxWait(Duration newWait) {
        return new LockRequest(lock, mode, owner, newWait, label, onDeadlock, holdAtLeast, holdAtMost);
    }

    /**
     * Names the request for people who read a deadlock.
     *
     * @param newLabel up to 128 bytes of UTF-8
     * @return the changed copy
     */
    public LockRequest label(String newLabel) {
        return new LockRequest(lock, mode, owner, maxWait, newLabel, onDeadlock, holdAtLeast, holdAtMost);
    }

    /**
     * Sets the policy for a wait that would close a cycle.
     *
     * @param policy whether the request is refused, or waits nevertheless
     * @return the changed copy
     */
    public LockRequest onDeadlock(DeadlockPolicy policy) {
        return new LockRequest(lock, mode, owner, maxWait, label, policy, holdAtLeast, holdAtMost);
    }

    /**
     * Keeps the lock from all other owners for at least this long, counted from the grant. After {@code close()} no owner can have the lock for the rest of the time, its last holder neither. The time outlives the thread, the session
     * and the process. So of many nodes whose timers fire at about the same time, one runs the job:
     *
     * <pre>{@code
     * LockRequest nightly = LockRequest.exclusive("nightly-report").holdAtLeast(Duration.ofMinutes(10));
     * node.locks().tryLock(nightly).ifPresent(lock -> {
     *     try (lock) {
     *         writeReport();
     *     }
     * });
     * }</pre>
     *
     * Choose a time that is longer than the nodes' clocks and timers differ, and shorter than the job's interval. For exclusive locks.
     *
     * <p>Such a request is never re-entrant. If its owner holds the lock or waits for it, it is treated as another owner's; the HTTP API refuses it at once.
     *
     * @param time zero to {@link #MAX_HOLD}
     * @return the changed copy
     */
    public LockRequest holdAtLeast(Duration time) {
        return new LockRequest(lock, mode, owner, maxWait, label, onDeadlock, time, holdAtMost);
    }

    /**
     * Ends the hold after this time, counted from when its node hears of the grant, so that a job that hangs doesn't
     * keep others from running. The holder is told as of any other loss: {@link LockHandle#isValid}
     * turns false and {@link LockHandle#onLost} runs, a tenth of the session's time to live before others can have the lock.
     *
     * @param time zero to {@link #MAX_HOLD}; zero for no limit
     * @return the changed copy
     */
    public LockRequest holdAtMost(Duration time) {
        return new LockRequest(lock, mode, owner, maxWait, label, onDeadlock, holdAtLeast, time);
    }
}
