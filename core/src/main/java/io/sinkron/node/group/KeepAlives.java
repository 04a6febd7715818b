package io.sinkron.node.group;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.node.Call;
import io.sinkron.node.log.LeaderRequests;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the calls at this node that renew a session (keepalives). A keepalive is not written to the log. It is sent to
 * the leader, and resent until it is answered or its deadline passes. A leader answers only while a majority confirms
 * its leadership. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class KeepAlives {
    private static final long RETRY_NANOS = 200_000_000;
    private final LeaderRequests<Long> open = new LeaderRequests<>();
    /** The open calls, by request number. Never iterated. */
    private final Map<Long, Call.KeepAlive> calls = new HashMap<>();

    private long nextRequest;

    /**
     * @param firstRequest the number of the first request. It is chosen at random each time the node starts, so that a
     *     late answer to a keepalive from before a restart is not mistaken for the answer to a new one.
     */
    public KeepAlives(long firstRequest) {
        this.nextRequest = firstRequest;
    }

    /** Registers a keepalive call, and returns the request that the caller must send to the leader. */
    public LockMessage.KeepAlive ask(Call.KeepAlive call, long now) {
        long request = nextRequest++;
        calls.put(request, call);
        open.open(request, call.deadlineNanos());
        return send(request, now);
    }

    private LockMessage.KeepAlive send(long request, long now) {
        open.retryAt(request, now + RETRY_NANOS);
        return new LockMessage.KeepAlive(
                request, Objects.requireNonNull(calls.get(request)).session());
    }

    /**
     * Processes the leader's answer to a request. Returns the result of its call, or empty if the call has already
     * ended.
     */
    public Optional<Ended> answered(long request, long ttlMillis) {
        if (!open.close(request)) {
            return Optional.empty();
        }
        Call.KeepAlive call = Objects.requireNonNull(calls.remove(request));
        String session = call.session();
        Answer answer = ttlMillis > 0
                ? new LockAnswer.SessionOpened(session, ttlMillis)
                : new LockAnswer.SessionExpired(session);
        return Optional.of(new Ended(call.id(), answer));
    }

    /** Ends calls whose deadline has passed, and returns the requests to repeat. */
    public Due due(long now) {
        List<Ended> ended = new ArrayList<>();
        List<LockMessage.KeepAlive> again = new ArrayList<>();
        open.expire(
                now,
                request -> ended.add(new Ended(
                        Objects.requireNonNull(calls.remove(request)).id(),
                        new Refusal.Unavailable("the leader has no quorum; retry after the next election", 500))));
        open.retry(now, request -> again.add(send(request, now)));
        return new Due(ended, again);
    }

    /** Returns when {@link #due} must next be called, or {@code far} if that is earlier. */
    public long deadline(long far) {
        return open.deadline(far);
    }

    /** The id of a finished call, and the answer to complete it with. */
    record Ended(long call, Answer answer) {}

    /** The result of {@link KeepAlives#due}. */
    record Due(List<Ended> ended, List<LockMessage.KeepAlive> again) {}
}
