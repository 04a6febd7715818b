package io.sinkron.node.entrance;

import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.RequestRules;
import io.sinkron.node.Call;
import org.jspecify.annotations.NullMarked;

/** Classifies calls for admission control. Calls of one kind and one queue or cache cost about the same. */
@NullMarked
public enum CallKind {
    /** A lock acquire or the opening of a session. The acquires that a scheduled job depends on are exempt. */
    ACQUIRE("acquires"),
    /** A send, or another change to a queue that must stay in order with sends, such as a purge. */
    SEND("sends"),
    READ("cache reads"),
    WRITE("cache writes"),
    /**
     * A read of a cache's generation, the number that changes when the cache is cleared. Writes also need the
     * generation, so these reads must not wait behind a flood of ordinary reads.
     */
    LOOKUP("cache lookups"),
    /**
     * A call that admission control doesn't delay, for example because it extends or finishes earlier work (a
     * keepalive, a release) or is meant to wait (a receive).
     */
    EXEMPT("other calls");

    final String plural;

    CallKind(String plural) {
        this.plural = plural;
    }

    /** Returns the kind of a call. */
    public static CallKind of(Call call) {
        if (call instanceof Call.Replicate to) {
            boolean isNewWork = to.command() instanceof LockCommand command && command.isNewWork();
            return isNewWork && !to.isEssential() ? ACQUIRE : EXEMPT;
        } else if (call instanceof Call.Queue to) {
            QueueRequest request = to.request();
            return request.isSettlement() || RequestRules.isHarmless(request) ? EXEMPT : SEND;
        }
        return call instanceof Call.Cache to ? of(unwrapped(to.request())) : EXEMPT;
    }

    private static CallKind of(CacheRequest request) {
        if (CacheKeys.isGenerationKey(request.key())) {
            return request instanceof CacheRequest.Get ? LOOKUP : EXEMPT;
        } else if (request instanceof CacheRequest.Update update) {
            return update.updater() instanceof Updater.Reserve || update.updater() instanceof Updater.Cleanup
                    ? EXEMPT
                    : WRITE;
        } else if (request instanceof CacheRequest.Put || request instanceof CacheRequest.Delete) {
            return WRITE;
        }
        return request instanceof CacheRequest.Get || request instanceof CacheRequest.GetOrMark ? READ : EXEMPT;
    }

    /**
     * Whether an {@link #EXEMPT} call is a query: a receive, a read for an operator, or another call that finishes no
     * earlier work. Queries aren't delayed, but they are refused if they pile up.
     */
    public static boolean isQuery(Call call) {
        if (call instanceof Call.Replicate to) {
            return !to.isEssential()
                    && (to.command().isRead()
                            || to.command() instanceof LockCommand.ControlJob
                            || to.command() instanceof LockCommand.PassTime);
        } else if (call instanceof Call.Queue to) {
            return RequestRules.isHarmless(to.request());
        } else if (call instanceof Call.Cache to) {
            return to.request() instanceof CacheRequest.States;
        }
        return call instanceof Call.ReadStale || call instanceof Call.ListQueues;
    }

    /**
     * Whether a call may overtake other calls under overload. That applies to keepalives, to calls that end or extend a
     * message delivery, and to exempt commands such as releases.
     */
    public static boolean isUrgent(Call call) {
        return call instanceof Call.KeepAlive
                || (call instanceof Call.Queue to && to.request().isSettlement())
                || (call instanceof Call.Replicate && of(call) == EXEMPT);
    }

    /**
     * Whether a call is a step of the load that follows a cache miss. Admission control never delays such a call, but
     * it counts as a read in flight.
     */
    static boolean isOfLoad(Call call) {
        return call instanceof Call.Cache to
                && (unwrapped(to.request()) instanceof CacheRequest.Claim
                        || unwrapped(to.request()) instanceof CacheRequest.Fulfil);
    }

    /** Returns the size of a queue call's messages or of a cache put's value, and 0 for other calls. */
    public static int payloadBytes(Call call) {
        if (call instanceof Call.Queue to) {
            return RequestRules.sizeBytes(to.request());
        }
        return call instanceof Call.Cache to && unwrapped(to.request()) instanceof CacheRequest.Put put
                ? put.value().size()
                : 0;
    }

    private static CacheRequest unwrapped(CacheRequest request) {
        CacheRequest inner = request instanceof CacheRequest.Guarded guarded ? guarded.write() : request;
        return inner instanceof CacheRequest.DirectPut direct ? direct.put() : inner;
    }
}
