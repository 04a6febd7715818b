package io.sinkron.lock;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * One grant of a lock. Any thread may use and close it.
 *
 * <p>A lock excludes other lock holders, not side effects outside the cluster: a process that was suspended for longer than its session lives may still write when it wakes up.
 * Pass the {@link #fencingToken fencing token} to the guarded resource and let it refuse lower ones (see {@link FencingGuard}). Thread-safe.
 */
public interface LockHandle extends AutoCloseable {
    /** {@return the lock's name} */
    String name();

    /**
     * Returns the fencing token: a number that grows with each grant, over all locks, leaders and restarts. An owner
     * that acquires a lock that it already holds gets the token of its first grant. Shared holders that are granted
     * together have the same token, and a later one has a greater token while they still hold the lock. So only exclusive
     * holders should store their token in a resource. Tokens stay below 2^53.
     *
     * @return the token, to be passed to the resource that the lock guards
     */
    long fencingToken();

    /**
     * Returns whether the lock is surely held, by this node's own clock. That ends before the cluster can give
     * the lock to others: when it was not heard from for nine tenths of the session's time to live, or when its node or
     * session is closed. After a forced release it ends as soon as this node hears of that. Once false, it is never true
     * again.
     *
     * @return false once the lock is lost or closed
     */
    boolean isValid();

    /**
     * Returns whether the job that was given this lock should stop, because its node or its {@link JobTimer} is being
     * closed. The close waits up to 30 seconds for the job, and the lock stays {@linkplain #isValid valid} meanwhile.
     * A long job asks between its steps, and <em>hands over</em> by throwing any exception:
     *
     * <pre>{@code
     * node.locks().scheduleUntilDone("invoices", nightly, (due, lock) -> {
     *     for (Customer customer : customersWithoutInvoice(due)) {
     *         if (lock.isStopRequested() || !lock.isValid()) {
     *             throw new CancellationException("another process writes the rest");
     *         }
     *         writeInvoice(customer, due);
     *     }
     * });
     * }</pre>
     *
     * <p>A job that returns is done, so don't just leave the loop. If a job has called this method and throws during
     * the close, that is no {@code job-failed}. With {@code scheduleUntilDone} and {@code runUntilDone}, another process
     * runs the same tick. With {@code schedule} and {@code runOnce}, the tick is used up. The caller of {@code runOnce}
     * or {@code runUntilDone} gets the exception. This method doesn't use the network.
     *
     * <p>In Spring, a {@code @RunOnce} method is told from the start of the application's shutdown. Other jobs are told only
     * when the node closes, which is the shutdown's last step.
     *
     * @return true from the start of the close on; always false for a lock that was not given to a job
     */
    default boolean isStopRequested() {
        return false;
    }

    /**
     * Runs an action on the application's executor if the lock is lost before it is closed: at the moment when
     * {@link #isValid} turns false, which is before another owner can have the lock, unless it was released by force.
     * At once if it is lost already; never if it was closed. If the executor is busy, a spare thread runs the action.
     * Closing the lock's node or session is a loss, too, and waits a short time for the action to return.
     *
     * <p>Close a lost handle like any other: until then its owner can't acquire the lock again.
     *
     * @param action runs once at most, and should be short
     */
    void onLost(Runnable action);

    /**
     * Makes a shared hold exclusive, waiting for other readers to leave for at most this long. Closing the returned handle returns to shared; this handle stays valid.
     *
     * @param maxWait how long to wait for other readers, at most {@link LockRequest#MAX_WAIT}
     * @return a grant of its own, with a greater token
     * @throws DeadlockException if another reader waits for the same already: release this lock and start over
     * @throws LockTimeoutException if other readers stay for longer
     * @throws NotHolderException if this lock is lost
     */
    LockHandle upgrade(Duration maxWait);

    /**
     * Makes a shared hold exclusive as {@link #upgrade} does, asynchronously.
     *
     * @param maxWait how long to wait for other readers, at most {@link LockRequest#MAX_WAIT}
     * @return a grant of its own, with a greater token; fails as {@link #upgrade} does
     */
    CompletableFuture<LockHandle> upgradeAsync(Duration maxWait);

    /**
     * Gives the lock back. Returns when the cluster has released it, or after two seconds: then, as in an outage, the release goes on in the background until it is answered or the
     * session is over. Never throws, also where the thread is interrupted, whose flag stays set. Closing twice does nothing.
     * The release can overtake asynchronous cache writes and sends, so wait for those first.
     */
    @Override
    void close();

    /**
     * Gives the lock back without blocking.
     *
     * @return done when the cluster has released the lock, or its session is over; never fails
     */
    CompletableFuture<Void> closeAsync();
}
