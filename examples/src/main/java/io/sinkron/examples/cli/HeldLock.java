package io.sinkron.examples.cli;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import tools.jackson.databind.JsonNode;

/**
 * A lock in a session of its own, which a thread keeps alive at whichever node answers. The lock is held until {@link #isOver}, by the own
 * clock. Thread-safe.
 */
final class HeldLock {
    /** How long a lock is asked for while no node answers at all. */
    private static final Duration FIRST_CONTACT = Duration.ofSeconds(10);

    /** How long a release is tried, at most for as long as the session lives. */
    private static final Duration RELEASE = Duration.ofSeconds(10);

    /** A tenth of the time to live is between two keepalives, and a quarter is each node's time to answer; but at most these. */
    private static final Duration MAX_BETWEEN_KEEPALIVES = Duration.ofSeconds(10);

    private static final Duration MAX_KEEPALIVE = Duration.ofSeconds(3);
    private static final Duration BETWEEN_RETRIES = Duration.ofMillis(250);

    private final ApiClient api;
    private final Wanted wanted;
    private final LongSupplier clock;
    private final String session;
    private final SessionLease lease;
    private final Thread keeper = new Thread(this::keepAlive, "sinkron-keepalive");
    private volatile long token;
    private volatile String loss = "no keepalive was answered in time";

    /**
     * The lock to acquire.
     *
     * @param mode as in the API
     * @param patience how long to wait for it
     * @param timeToLive how long the lock outlives this process
     */
    record Wanted(String name, String mode, Duration patience, Duration timeToLive) {}

    private HeldLock(ApiClient api, Wanted wanted, LongSupplier clock) {
        this.api = api;
        this.wanted = wanted;
        this.clock = clock;
        long asked = clock.getAsLong();
        this.session = api.call(
                        "POST",
                        "/sessions",
                        ApiClient.body()
                                .put("ttl_ms", wanted.timeToLive().toMillis())
                                .put("label", "lock run"))
                .path("session")
                .asString();
        this.lease = new SessionLease(wanted.timeToLive(), asked);
        keeper.setDaemon(true);
    }

    /**
     * Waits for a lock. A node that stops meanwhile is replaced by another one, and a session that ended by a new one.
     *
     * @throws CommandFailure if it isn't granted in time, refused, or this thread was interrupted; then nothing is held or waited for
     */
    static HeldLock acquire(ApiClient api, Wanted wanted, LongSupplier clock) {
        long end = clock.getAsLong() + wanted.patience().toNanos();
        while (true) {
            HeldLock lock = open(api, wanted, clock);
            try {
                lock.acquire(Math.max(0, end - clock.getAsLong()));
                return lock;
            } catch (CommandFailure failure) {
                boolean interrupted = Thread.interrupted();
                lock.release(Duration.ZERO);
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
                boolean again = failure instanceof CommandFailure.Refused refused && refused.isSessionOver();
                if (!again || end - clock.getAsLong() <= 0) {
                    throw failure;
                }
            }
        }
    }

    private static HeldLock open(ApiClient api, Wanted wanted, LongSupplier clock) {
        HeldLock lock = retried(
                clock,
                Math.min(wanted.patience().toNanos(), FIRST_CONTACT.toNanos()),
                () -> new HeldLock(api, wanted, clock));
        lock.keeper.start();
        return lock;
    }

    /** All attempts are one request: they have the same key and the same wait, which the first one began. */
    private void acquire(long waitNanos) {
        long end = clock.getAsLong() + waitNanos;
        String key = ApiClient.newKey();
        JsonNode body = ApiClient.body()
                .put("session", session)
                .put("mode", wanted.mode())
                .put("wait_ms", TimeUnit.NANOSECONDS.toMillis(waitNanos));
        String path = ApiClient.path("/locks/", wanted.name(), "/acquire");
        token = retried(clock, waitNanos, () -> {
                    Duration left = Duration.ofNanos(Math.max(0, end - clock.getAsLong()));
                    return api.call("POST", path, body, key, ApiClient.PATIENCE.plus(left));
                })
                .path("token")
                .asLong();
    }

    private interface Attempt<T> {
        T make();
    }

    private static <T> T retried(LongSupplier clock, long withinNanos, Attempt<T> attempt) {
        long end = clock.getAsLong() + withinNanos;
        while (true) {
            try {
                return attempt.make();
            } catch (CommandFailure.Unavailable e) {
                if (end - clock.getAsLong() <= 0 || !pause(BETWEEN_RETRIES)) {
                    throw e;
                }
            }
        }
    }

    /** Returns whether the pause ended by itself; if not, the thread stays interrupted. */
    private static boolean pause(Duration length) {
        try {
            TimeUnit.NANOSECONDS.sleep(length.toNanos());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns the fencing token of the grant. */
    long token() {
        return token;
    }

    /** Returns whether what the lock protects has to end now, because the lock is about to be lost. */
    boolean isEnding() {
        return lease.isEnding(clock.getAsLong());
    }

    /** Returns whether another owner may hold the lock. */
    boolean isOver() {
        return lease.isOver(clock.getAsLong());
    }

    /** Returns why the lock is lost, or about to be. */
    String loss() {
        return loss;
    }

    private void keepAlive() {
        Duration between = shorter(wanted.timeToLive().dividedBy(10), MAX_BETWEEN_KEEPALIVES);
        Duration patience = shorter(wanted.timeToLive().dividedBy(4), MAX_KEEPALIVE);
        boolean isKept = true;
        while (pause(isKept ? between : shorter(between, BETWEEN_RETRIES))) {
            long sent = clock.getAsLong();
            try {
                api.call("POST", path() + "/keepalive", null, ApiClient.newKey(), patience);
                lease.extended(sent);
                isKept = true;
                checkHold(patience);
            } catch (CommandFailure.Unavailable e) {
                isKept = false;
                loss = e.getMessage();
            } catch (CommandFailure.Refused e) {
                isKept = false;
                loss = e.getMessage();
                if (e.isSessionOver()) {
                    lease.lost();
                    return;
                }
            } catch (CommandFailure interrupted) {
                return;
            }
        }
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** A session may live on without the lock: an administrator can release it by force. */
    private void checkHold(Duration patience) {
        // Read before the question: the answer may be older than a grant that arrives meanwhile.
        long granted = token;
        if (granted == 0) {
            return;
        }
        for (JsonNode hold :
                api.call("GET", path(), null, ApiClient.newKey(), patience).path("holds")) {
            if (hold.path("token").asLong() == granted) {
                return;
            }
        }
        loss = "it was released by force";
        lease.lost();
    }

    private String path() {
        return ApiClient.path("/sessions/", session, "");
    }

    /** Releases the lock. Returns false if no node confirmed it; then it is free after its time to live. */
    boolean release() {
        return release(RELEASE);
    }

    /** Ends the session, and the hold or the wait with it. */
    private boolean release(Duration within) {
        keeper.interrupt();
        try {
            retried(clock, within.toNanos(), () -> {
                // The session has ended by this machine's clock; no request is needed.
                return isOver() ? null : api.call("DELETE", path(), null, ApiClient.newKey(), MAX_KEEPALIVE);
            });
            return true;
        } catch (CommandFailure notConfirmed) {
            return false;
        }
    }
}
