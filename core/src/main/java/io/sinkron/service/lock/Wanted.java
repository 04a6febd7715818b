package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.service.CallSubject;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * The locks that one acquire call requests, and its options. The factory methods validate them.
 *
 * @param requests one lock, or several to be acquired atomically; the owner, wait, label, maximum hold time and
 *     deadlock policy of the first apply to all
 * @param isForAll whether the request is for a list of locks, as with {@code lockAll}, even if the list has only one
 * @param permits the number of permits if the lock is a semaphore; 0 for an ordinary lock
 * @param askedWait the wait that the caller asked for; the first request's {@code maxWait} is what remains of it
 * @param tick the number that identifies a job's run, if the request is for one; otherwise empty
 * @param isUntilDone whether the tick counts as done only once the job has returned normally, instead of when the lock
 *     is granted
 * @param isEssential whether an overloaded node must not hold the request back, because a job would miss its run. A
 *     request with a tick is exempt even without this flag
 */
@NullMarked
record Wanted(
        List<LockRequest> requests,
        boolean isForAll,
        int permits,
        Duration askedWait,
        OptionalLong tick,
        boolean isUntilDone,
        boolean isEssential) {
    /**
     * The wait that stands in for "no limit": 100 years. In nanoseconds, the difference between two such deadlines
     * still fits a {@code long}.
     */
    static final Duration LONGEST_WAIT = Duration.ofDays(36_500);

    private static final int MAX_LABEL_CHARACTERS = 40;
    private static final int MIN_THREAD_CHARACTERS = 20;

    static Wanted one(LockRequest request) {
        return checked(List.of(request), false, 0, LockRequest.MAX_WAIT);
    }

    /** Returns the request for one tick of a job. With {@code isUntilDone}, the wait may be of any length. */
    static Wanted once(LockRequest request, long tick, boolean isUntilDone) {
        if (request.mode() != LockMode.EXCLUSIVE) {
            throw Arguments.bad(
                    "mode", "mode is " + request.mode() + ", and a job with a tick needs an exclusive lock");
        }
        boolean isEndless = isUntilDone && request.maxWait().compareTo(LONGEST_WAIT) > 0;
        Wanted lock = isUntilDone ? patient(isEndless ? request.maxWait(LONGEST_WAIT) : request) : one(request);
        return new Wanted(lock.requests(), false, 0, lock.askedWait(), OptionalLong.of(tick), isUntilDone, false);
    }

    /**
     * Returns a request that may wait up to {@link #LONGEST_WAIT}. Repeating a shorter wait would not be equivalent,
     * because the request would lose its place in the lock's queue.
     */
    static Wanted patient(LockRequest request) {
        return checked(List.of(request), false, 0, LONGEST_WAIT);
    }

    /**
     * Returns a request for several locks.
     *
     * @param field the name of the list, for the error message if its size is invalid
     */
    static Wanted all(String field, List<LockRequest> requests) {
        Arguments.range(field, requests.size(), 1, Limits.MAX_LOCKS_AT_ONCE);
        return checked(List.copyOf(requests), true, 0, LockRequest.MAX_WAIT);
    }

    /** Returns a request for a permit, which is a shared hold of the semaphore's lock. */
    static Wanted permit(String semaphore, int permits, Duration maxWait) {
        return checked(List.of(LockRequest.shared(semaphore).maxWait(maxWait)), false, permits, LockRequest.MAX_WAIT);
    }

    private static Wanted checked(List<LockRequest> requests, boolean isForAll, int permits, Duration longestWait) {
        LockRequest first = requests.get(0);
        for (LockRequest request : requests) {
            Arguments.name("name", request.lock());
            Arguments.text("owner", request.owner());
            Arguments.text("label", request.label());
        }
        if (!first.owner().isEmpty()) {
            Arguments.owner("owner", first.owner());
        }
        Arguments.label("label", first.label());
        Arguments.millis("maxWait", first.maxWait(), 0, longestWait.toMillis());
        long leastMillis = Arguments.millis("holdAtLeast", first.holdAtLeast(), 0, LockRequest.MAX_HOLD.toMillis());
        Arguments.millis("holdAtMost", first.holdAtMost(), 0, LockRequest.MAX_HOLD.toMillis());
        if (leastMillis > 0 && (isForAll || first.mode() == LockMode.SHARED)) {
            throw Arguments.bad("holdAtLeast", "holdAtLeast can be used only when acquiring a single exclusive lock");
        }
        return new Wanted(requests, isForAll, permits, first.maxWait(), OptionalLong.empty(), false, false);
    }

    LockRequest first() {
        return requests.get(0);
    }

    Wanted withFirst(LockRequest first) {
        List<LockRequest> changed = new ArrayList<>(requests);
        changed.set(0, first);
        return new Wanted(changed, isForAll, permits, askedWait, tick, isUntilDone, isEssential);
    }

    Wanted essential() {
        return new Wanted(requests, isForAll, permits, askedWait, tick, isUntilDone, true);
    }

    /** Returns the request with this owner, unless the request already names an owner. */
    Wanted ownedBy(String owner) {
        return first().owner().isEmpty() ? withFirst(first().owner(owner)) : this;
    }

    /** Returns the request with a label that names the node and the calling thread, unless it has one. */
    Wanted labelled(Calls calls) {
        if (!first().label().isEmpty()) {
            return this;
        }
        // The node's name stays whole, because the names of pods often differ only at their ends.
        String node = calls.port().status().self() + "/";
        String label = node + Thread.currentThread().getName();
        int most = Math.max(MAX_LABEL_CHARACTERS, node.length() + MIN_THREAD_CHARACTERS);
        String cut = label.substring(0, Math.min(label.length(), most));
        // The cut may split a surrogate pair. Encoding to UTF-8 and back replaces the remaining half.
        return withFirst(first().label(new String(cut.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8)));
    }

    /** Begins the operation whose result is the handle of these locks. */
    Operation<Grant> begin(Calls calls) {
        return calls.<Grant>beginGrant(CallOptions.DEFAULT, askedWait, Grant::revoke)
                .about(CallSubject.locks(first().lock(), requests.size() - 1));
    }

    /**
     * Returns the request with its {@code maxWait} reduced by the time that the operation has already taken. The
     * operation's deadline allows for the wait plus the default call timeout, so that timeout is subtracted here.
     */
    Wanted rest(Operation<Grant> operation) {
        Duration left = Duration.ofNanos(operation.leftNanos()).minus(CallOptions.DEFAULT.timeout());
        // Round up, because commands count whole milliseconds and the wait must not end early.
        return withFirst(first().maxWait(left.isNegative() ? Duration.ZERO : Duration.ofMillis(left.toMillis() + 1)));
    }

    /** Returns the call that takes the locks in a session. */
    Request request(String session, Optional<LockCommand.Remember> remember) {
        LockCommand command = command(new LockOwner(session, first().owner()), remember);
        return (id, deadline) ->
                new Call.Replicate(id, deadline, command, first().maxWait().toNanos(), isEssential);
    }

    private LockCommand command(LockOwner owner, Optional<LockCommand.Remember> remember) {
        LockRequest first = first();
        long waitMillis = first.maxWait().toMillis();
        if (isForAll) {
            List<LockCommand.Wanted> locks = requests.stream()
                    .map(request -> new LockCommand.Wanted(request.lock(), request.mode()))
                    .toList();
            return new LockCommand.AcquireAll(owner, locks, waitMillis, first.label(), first.onDeadlock(), remember);
        }
        return new LockCommand.Acquire(
                owner,
                first.lock(),
                first.mode(),
                waitMillis,
                first.label(),
                first.onDeadlock(),
                remember,
                new LockCommand.Terms(permits, first.holdAtLeast().toMillis(), 0, tick, isUntilDone));
    }
}
