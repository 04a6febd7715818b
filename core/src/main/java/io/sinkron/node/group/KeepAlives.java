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
 * The keepalives of this node's clients. They are not replicated. Each is sent to the leader and repeated until its
 * deadline; only a leader that a majority confirms answers it. Pure.
 */
@NullMarked
public final class KeepAlives {
    private static final long RETRY_NANOS = 200_000_000;
    private final LeaderRequests<Long> open = new LeaderRequests<>();
    /** By the numbers of their requests. Never iterated. */
    private final Map<Long, Call.KeepAlive> calls = new HashMap<>();

    private long nextRequest;

    /**
     * @param firstRequest the number of the first request, random for this start of the node. A late answer to an
     *     earlier start confirms an older keepalive and must not be taken for an answer to a new one.
     */
    public KeepAlives(long firstRequest) {
        this.nextRequest = firstRequest;
    }

    /** Returns the request to send now. */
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

    /** Takes the leader's answer. Returns how the call ends, if it is still open. */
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

    /** When {@link #due} has something. */
    public long deadline(long far) {
        return open.deadline(far);
    }

    /** A call that has its answer. */
    record Ended(long call, Answer answer) {}

    /** The result of {@link KeepAlives#due}. */
    record Due(List<Ended> ended, List<LockMessage.KeepAlive> again) {}
}
