package io.sinkron.service.lock;

import io.sinkron.Refusal;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.NotHolderException;
import io.sinkron.service.Calls;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the locks that each owner in this process holds, waits for, or has lost without closing the handle. Any of
 * these is a <em>claim</em> of the owner on the lock. Thread-safe.
 *
 * <p>The counts decide whether a request may re-enter a lock. The cluster can't decide that, because it forgets a lost
 * lock. When a node replaces its expired session, the new session uses the same instance of this class, so that the
 * lost locks stay known.
 */
@NullMarked
final class Claims {
    /** The most lost locks that are remembered, since an application may never close their handles. */
    static final int MAX_LOST = 10_000;

    /** The number of pending requests and unreleased grants of each owner and lock. */
    private final Map<Key, Integer> open = new HashMap<>();
    /** The number of lost but unclosed handles of each owner and lock, oldest entry first. */
    private final Map<Key, Integer> lost = new LinkedHashMap<>();

    private record Key(String owner, String lock) {}

    /** The refusal of a call that relies on a lost lock. */
    private record Lost(String detail) implements Refusal {
        @Override
        public String code() {
            return "not-holder";
        }
    }

    /** Returns the exception for a call that relies on a lost lock; {@code advice} ends its message. */
    static NotHolderException lost(String lock, String advice) {
        return new NotHolderException(
                new Lost("The lock '" + lock + "' was lost, and another owner may have held it since: " + advice));
    }

    /** Returns a new owner name, which has no claims yet. */
    static String newOwner(Calls calls) {
        return "request-" + calls.nextNumber();
    }

    /**
     * Counts a request as open until {@link #remove}, and decides its owner. A request normally keeps its owner, and so
     * can re-enter that owner's locks. Requests with a minimum hold time or for the run of a job must not re-enter, so
     * they get a new owner if theirs already has a claim on the lock.
     *
     * @return the request with its final owner
     */
    synchronized Wanted request(Wanted wanted, Calls calls) {
        LockRequest first = wanted.first();
        Key key = new Key(first.owner(), first.lock());
        boolean isSeparate = !mayReenter(wanted) && (open.containsKey(key) || lost.containsKey(key));
        Wanted owned = isSeparate ? wanted.withFirst(first.owner(newOwner(calls))) : wanted;
        count(open, owned, 1);
        return owned;
    }

    /** Counts a grant as open until {@link #remove}. */
    synchronized void granted(Wanted wanted) {
        count(open, wanted, 1);
    }

    /** Stops counting a request or grant, because it has ended. */
    synchronized void remove(Wanted wanted) {
        count(open, wanted, -1);
    }

    /** Counts a handle as lost, until {@link #removeLost}. */
    synchronized void addLost(Wanted wanted) {
        count(lost, wanted, 1);
        while (lost.size() > MAX_LOST) {
            lost.remove(lost.keySet().iterator().next());
        }
    }

    /** Stops counting a lost handle, because its holder has closed it. */
    synchronized void removeLost(Wanted wanted) {
        count(lost, wanted, -1);
    }

    /** Returns the exception to fail the request with if it would re-enter a lost lock; otherwise empty. */
    synchronized Optional<NotHolderException> objection(Wanted wanted) {
        if (lost.isEmpty() || !mayReenter(wanted)) {
            return Optional.empty();
        }
        String owner = wanted.first().owner();
        return wanted.requests().stream()
                .map(LockRequest::lock)
                .filter(lock -> lost.containsKey(new Key(owner, lock)))
                .findFirst()
                .map(lock ->
                        lost(lock, "close its handle or unlock it before the owner '" + owner + "' takes it again"));
    }

    private static boolean mayReenter(Wanted wanted) {
        return wanted.first().holdAtLeast().isZero() && wanted.tick().isEmpty();
    }

    private static void count(Map<Key, Integer> counts, Wanted wanted, int change) {
        for (LockRequest request : wanted.requests()) {
            Key key = new Key(wanted.first().owner(), request.lock());
            int count = counts.getOrDefault(key, 0) + change;
            if (count > 0) {
                counts.put(key, count);
            } else {
                counts.remove(key);
            }
        }
    }
}
