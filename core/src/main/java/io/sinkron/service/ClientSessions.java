package io.sinkron.service;

import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOperations;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Acquires locks for the clients of a server that this process runs, such as an HTTP server. Each client has a session,
 * which it names by its id, and which only its own signs of life extend.
 * Applications that acquire locks for themselves use {@link LockOperations}.
 *
 * <pre>{@code
 * ClientSessions clients = node.internals().clientSessions();
 * clients.openAsync(Duration.ofSeconds(30), "worker 7", CallOptions.DEFAULT)
 *         .thenCompose(client -> clients.acquireAsync(client.id(), LockRequest.exclusive("job"), CallOptions.DEFAULT));
 * }</pre>
 *
 * <p>Every call ends by its timeout, and fails with a {@link SinkronException}: with {@link SessionExpiredException} if the session that it names is over. With an idempotency key in the options, a repeated
 * call has one effect while its session lives. Thread-safe.
 */
@NullMarked
public interface ClientSessions {
    /**
     * Opens a session under an id of 128 random bits.
     *
     * @param timeToLive how long the session lives after its last sign of life, 1 s to 1 h
     * @param label for people, at most 128 bytes
     * @param options how the call is made
     * @return the session
     */
    CompletableFuture<ClientSession> openAsync(Duration timeToLive, String label, CallOptions options);

    /**
     * Opens a session with an id that the caller chooses. The id gives access to the session, so it must be hard to guess. If the id is in use, this returns the existing session.
     *
     * @param session the id, 1 to 512 bytes of UTF-8
     * @param timeToLive how long the session lives after its last sign of life, 1 s to 1 h
     * @param label for people, at most 128 bytes
     * @param options how the call is made
     * @return the session
     */
    CompletableFuture<ClientSession> openAsync(String session, Duration timeToLive, String label, CallOptions options);

    /**
     * Extends a session by its time to live, counted from now. Call it at least three times in that time, so that one lost call does no harm.
     *
     * @param session the session's id
     * @param options how the call is made
     * @return the session
     */
    CompletableFuture<ClientSession> keepAliveAsync(String session, CallOptions options);

    /**
     * Ends a session and releases its locks. Does nothing if it is over already.
     *
     * @param session the session's id
     * @param options how the call is made
     * @return done when the locks are released
     */
    CompletableFuture<Void> closeAsync(String session, CallOptions options);

    /**
     * Acquires a lock.
     *
     * @param session the session's id
     * @param request which lock, in which mode, and how long to wait
     * @param options the timeout comes on top of the request's wait
     * @return the grant; fails with {@link LockTimeoutException} or {@link DeadlockException}
     */
    CompletableFuture<LockGrant> acquireAsync(String session, LockRequest request, CallOptions options);

    /**
     * Acquires several locks in one step, as {@link LockOperations#lockAll(List)} does.
     *
     * @param session the session's id
     * @param requests one for each lock, each lock once, 1 to 1 000
     * @param options the timeout comes on top of the first request's wait
     * @return the grants in the order of the requests; fails as {@link #acquireAsync} does, and then none of the locks is held
     */
    CompletableFuture<List<LockGrant>> acquireAllAsync(String session, List<LockRequest> requests, CallOptions options);

    /**
     * Makes a shared hold exclusive; returns the hold as it is if it is exclusive already.
     *
     * @param session the session's id
     * @param owner the owner's name in the session
     * @param lock the lock's name
     * @param token the fencing token of the hold
     * @param maxWait how long to wait for other readers to leave, at most {@link LockRequest#MAX_WAIT}
     * @param options the timeout comes on top of the wait
     * @return the exclusive grant, with a greater token unless it was exclusive before; fails with {@link NotHolderException} if the token isn't that of the hold
     */
    CompletableFuture<LockGrant> upgradeAsync(
            String session, String owner, String lock, long token, Duration maxWait, CallOptions options);

    /**
     * Makes an exclusive hold shared, with the same token and depth.
     *
     * @param session the session's id
     * @param owner the owner's name in the session
     * @param lock the lock's name
     * @param token the fencing token of the hold
     * @param options how the call is made
     * @return the shared grant; fails with {@link NotHolderException} if the token isn't that of the hold
     */
    CompletableFuture<LockGrant> downgradeAsync(
            String session, String owner, String lock, long token, CallOptions options);

    /**
     * Gives one level of a hold back. The lock is free of this owner when all levels are.
     *
     * @param session the session's id
     * @param owner the owner's name in the session
     * @param lock the lock's name
     * @param token the fencing token of the hold
     * @param options how the call is made
     * @return how many levels are left; fails with {@link NotHolderException} if the token isn't that of the hold
     */
    CompletableFuture<Integer> releaseAsync(String session, String owner, String lock, long token, CallOptions options);

    /**
     * Undoes an acquire whose grant won't be used, such as one whose client hung up before the answer was written: as if it had been cancelled before it was granted. A later acquire with its idempotency
     * key starts anew.
     *
     * @param acquire what {@link #acquireAsync}, {@link #acquireAllAsync} or {@link #upgradeAsync} returned, done or not
     */
    void giveBack(CompletableFuture<?> acquire);

    /**
     * A client's session. Immutable.
     *
     * @param id names the session; enough to use its locks, so keep it secret
     * @param timeToLive how long it lives after its last sign of life
     */
    record ClientSession(String id, Duration timeToLive) {}

    /**
     * A lock that a client holds. Immutable.
     *
     * @param owner the owner that holds it
     * @param lock the lock's name
     * @param mode how it is held
     * @param token the fencing token: greater than that of every earlier holder
     * @param holds how often the owner has taken the lock and not given it back, from 1
     */
    record LockGrant(LockOwner owner, String lock, LockMode mode, long token, int holds) {}
}
