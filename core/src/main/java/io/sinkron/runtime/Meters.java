package io.sinkron.runtime;

import io.sinkron.Answer;
import io.sinkron.Metrics;
import io.sinkron.Refusal;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.cache.CacheStats;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.spi.QueueAnswer;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the values of {@link Metrics}. Counting neither locks nor allocates. Any thread may read. */
public final class Meters {
    private final Histogram lockWaits = new Histogram();
    private final Histogram lockHolds = new Histogram();
    private final ConcurrentHashMap<String, LongAdder> refusals = new ConcurrentHashMap<>();
    private final LongAdder overloaded = new LongAdder();
    private final LongAdder deliveries = new LongAdder();
    private final LongAdder redeliveries = new LongAdder();
    private final LongAdder leaseLosses = new LongAdder();
    private final LongAdder clientsDropped = new LongAdder();
    private final LongAdder membersLeft = new LongAdder();
    private final TokenTimes tokens = new TokenTimes();

    /** Creates counters at zero. */
    public Meters() {}

    /** Returns the token of the grant that a call ends; 0 if it ends none. */
    public static long released(Call call) {
        return call instanceof Call.Replicate replicate && replicate.command() instanceof LockCommand.Release release
                ? release.token()
                : 0;
    }

    /** Notes that a grant by the log's last applied entry has this token. */
    public void applied(long token, long now) {
        tokens.add(token, now);
    }

    /**
     * Counts a call that has ended.
     *
     * @param isGrant whether it was granted a lock that may have been taken
     * @param released the result of {@link #released}
     * @param madeNanos when it was made
     */
    public void ended(Answer answer, boolean isGrant, long released, long madeNanos, long now) {
        if (answer instanceof Refusal refusal) {
            refused(refusal);
        } else if (isGrant) {
            lockWaits.add(now - madeNanos);
        } else if (released != 0 && answer instanceof LockAnswer.Released end && end.holds() == 0) {
            long since = tokens.since(released, now);
            if (since >= 0) {
                lockHolds.add(since);
            }
        } else if (answer instanceof QueueAnswer.Received received) {
            for (int i = 0; i < received.deliveries().size(); i++) {
                deliveries.increment();
                if (received.deliveries().get(i).deliveries() > 1) {
                    redeliveries.increment();
                }
            }
        }
    }

    /** Counts a refused call. */
    public void refused(Refusal refusal) {
        refusals.computeIfAbsent(refusal.code(), code -> new LongAdder()).increment();
        if (refusal instanceof Refusal.Overloaded) {
            overloaded.increment();
        }
    }

    /** Records how long a lock of this process was held. */
    public void held(long nanos) {
        lockHolds.add(nanos);
    }

    /** Counts an event of the node. */
    public void published(NodeEvent event) {
        if (event instanceof NodeEvent.LeaseLost) {
            leaseLosses.increment();
        } else if (event instanceof NodeEvent.ClientDropped) {
            clientsDropped.increment();
        } else if (event instanceof NodeEvent.Disconnected) {
            membersLeft.increment();
        }
    }

    /** Returns the counters since the start; the log's and the lines' are given. */
    public Metrics read(Histogram logWrites, CacheStats lines) {
        return read(logWrites, lines, 0);
    }

    /** As {@link #read(Histogram, CacheStats)}, for a member with so many clients. */
    public Metrics read(Histogram logWrites, CacheStats lines, int clients) {
        TreeMap<String, Long> byCode = new TreeMap<>();
        refusals.forEach((code, count) -> byCode.put(code, count.sum()));
        return new Metrics(
                lockWaits.read(),
                lockHolds.read(),
                byCode,
                deliveries.sum(),
                redeliveries.sum(),
                leaseLosses.sum(),
                logWrites.read(),
                new Metrics.Cache(
                        lines.capacity(),
                        lines.size(),
                        lines.hits(),
                        lines.misses(),
                        lines.invalidations(),
                        lines.writeBacks(),
                        lines.evictions(),
                        lines.audited(),
                        lines.inconclusive(),
                        lines.violations()),
                new Metrics.Clients(clients, clientsDropped.sum(), membersLeft.sum(), lines.displaced()),
                overloaded.sum());
    }
}
