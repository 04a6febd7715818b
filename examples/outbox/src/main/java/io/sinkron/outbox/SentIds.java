package io.sinkron.outbox;

import io.sinkron.CallOptions;
import io.sinkron.common.Limits;
import io.sinkron.service.ClientQueues;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import org.jspecify.annotations.NullMarked;

/**
 * Lets the queues forget the outbox's own deduplication ids once no relay can repeat them. The rule: <b>an id is
 * forgotten only if its row is marked as sent, and only this relay can have sent it.</b> So the row must have been
 * inserted after the previous lease had ended, and after the last send with an unknown outcome, and this relay must have
 * held the lease ever since. All other ids stay for their queue's window, as they do if the call to forget them fails.
 *
 * <p>A delay covers what the lease can't: a database that loses its latest marks in a failover, and a relay of an
 * earlier release, which polls once more when it resumes after a pause. Not thread-safe.
 */
@NullMarked
final class SentIds implements Forwarder.Permit {
    static final Duration DELAY = Duration.ofMinutes(1);

    /** The most ids that are kept here. Beyond half of this number, the oldest don't wait for their delay. */
    private static final int MAX_IDS = 100_000;

    /** A call must fit into a low {@code maxCommandBytes}. The queue's owner combines the calls as far as they fit. */
    private static final int IDS_PER_CALL = 32;

    private record Sent(String queue, String id, long markedNanos) {}

    private final ClientQueues queues;
    private final Lease lease;
    private final Duration delay;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private final Timer nextRound = new Timer();
    private CompletableFuture<?> round = CompletableFuture.completedFuture(true);
    private long term;

    SentIds(ClientQueues queues, Lease lease, Duration delay) {
        this.queues = queues;
        this.lease = lease;
        this.delay = delay;
    }

    @Override
    public boolean isGranted() throws SQLException {
        return lease.confirm();
    }

    @Override
    public void onDoubt() {
        lease.sendIsInDoubt();
    }

    @Override
    public void onMarked(List<Row> rows) {
        dropEarlierTerms();
        for (Row row : rows) {
            if (row.stored().deduplicationId().isEmpty() && lease.isSoleSenderOf(row) && sent.size() < MAX_IDS) {
                sent.add(new Sent(row.ref().queue(), row.sendId(), System.nanoTime()));
            }
        }
    }

    /** Begins the calls that forget the due ids, and doesn't wait for them. The caller must hold the lease. */
    void forgetDue() {
        dropEarlierTerms();
        if (!round.isDone() || !(nextRound.isDue() || sent.size() > MAX_IDS / 2)) {
            return;
        }
        Map<String, List<String>> byQueue = new HashMap<>();
        int count = 0;
        for (; count < Limits.MAX_MESSAGES && isOldestDue(); count++) {
            Sent oldest = sent.remove();
            byQueue.computeIfAbsent(oldest.queue(), _ -> new ArrayList<>()).add(oldest.id());
        }
        nextRound.set(count < Limits.MAX_MESSAGES ? delay.dividedBy(10) : Duration.ZERO);
        round = CompletableFuture.allOf(byQueue.entrySet().stream()
                .flatMap(each -> each.getValue().stream()
                        .gather(Gatherers.windowFixed(IDS_PER_CALL))
                        .map(ids -> queues.forgetIdsAsync(each.getKey(), ids, CallOptions.DEFAULT)))
                .toArray(CompletableFuture<?>[]::new));
    }

    private boolean isOldestDue() {
        return sent.size() > MAX_IDS / 2
                || (!sent.isEmpty() && System.nanoTime() - sent.element().markedNanos() >= delay.toNanos());
    }

    private void dropEarlierTerms() {
        if (term != lease.term()) {
            term = lease.term();
            sent.clear();
        }
    }
}
