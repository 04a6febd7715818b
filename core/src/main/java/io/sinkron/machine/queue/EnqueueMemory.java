package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.common.HeapSize;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.image.IdempotencyMemory;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.queue.QueueSnapshot.QueueRecord;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers a queue's past enqueues, so that a repeated enqueue stores nothing. An enqueue is recognized by a message's
 * deduplication id, by its idempotency key, or by its random <em>nonce</em>. A nonce is kept until the enqueue is
 * <em>settled</em>, which means that its caller has the answer, but at most for an hour. {@link QueueTable} applies the
 * rules.
 *
 * <p>At feature level 1, deduplication ids are kept as text. From level 2 on, they are hashed. The deduplication ids of
 * messages that were moved here from another queue are then kept separately, because the queue's deduplication window
 * doesn't apply to them. Not thread-safe.
 */
@NullMarked
final class EnqueueMemory {
    /** The time that is returned if there is no entry. It is later than every real time. */
    static final long NEVER = Long.MAX_VALUE;

    /**
     * The retention time of idempotency keys, and of deduplication ids that are kept as text or belong to moved
     * messages.
     */
    private static final long DAY_MILLIS = 86_400_000;

    /** How long a nonce is remembered if its enqueue is never settled. */
    private static final long HOUR_MILLIS = 3_600_000;

    /** The heap overhead of one {@link IdempotencyMemory} entry, excluding its key and value. */
    private static final int REMEMBERED_BYTES = HeapSize.ENTRY + HeapSize.OBJECT;

    private record FirstAnswer(long fingerprint, QueueAnswer.Enqueued answer) {}

    private final ImageWalk image;
    private final IdempotencyMemory<String, String> textIds;
    private final DeduplicationIds ids;
    private final DeduplicationIds moveIds;
    private final IdempotencyMemory<String, FirstAnswer> requests;
    private final IdempotencyMemory<Bytes, QueueAnswer.Enqueued> unsettled;
    private long windowMillis = QueueSettings.defaults().deduplicationWindowMillis();
    private boolean isHashing;

    /** @param image writes the snapshots of all queues */
    EnqueueMemory(String queue, ImageWalk image) {
        this.image = image;
        this.textIds = new IdempotencyMemory<>(
                DAY_MILLIS,
                (dedupId, messageId) -> REMEMBERED_BYTES + HeapSize.of(dedupId) + HeapSize.of(messageId),
                image,
                e -> image.write(new QueueRecord.OfDedup(queue, e.number(), snapshotOfDedup(e))));
        this.ids = new DeduplicationIds(
                image, (entries, number) -> image.write(new QueueRecord.OfHashedIds(queue, number, false, entries)));
        this.moveIds = new DeduplicationIds(
                image, (entries, number) -> image.write(new QueueRecord.OfHashedIds(queue, number, true, entries)));
        this.requests = new IdempotencyMemory<>(
                DAY_MILLIS,
                (key, first) -> REMEMBERED_BYTES + HeapSize.of(key) + HeapSize.OBJECT + first.answer.heapBytes(),
                image,
                e -> image.write(new QueueRecord.OfRequest(queue, e.number(), snapshotOfRequest(e))));
        this.unsettled = new IdempotencyMemory<>(
                HOUR_MILLIS,
                (nonce, answer) -> REMEMBERED_BYTES + HeapSize.of(nonce) + answer.heapBytes(),
                image,
                e -> image.write(new QueueRecord.OfUnsettled(queue, e.number(), snapshotOfUnsettled(e))));
    }

    /** Converts the stored deduplication ids from text to hashes, and hashes all ids that are added later. */
    void hashIds() {
        isHashing = true;
        textIds.all().forEach(id -> addId(id.name, id.value, id.sinceMillis));
        textIds.clear();
    }

    /**
     * Sets how long hashed deduplication ids are remembered, except those of moved messages. This also applies to ids
     * that are already stored. Extending the window doesn't revive ids that have expired.
     */
    void window(long millis, long now) {
        if (millis > windowMillis) {
            prune(ids, now - windowMillis, Integer.MAX_VALUE);
        }
        windowMillis = millis;
    }

    long idBytes() {
        return textIds.bytes() + ids.bytes() + moveIds.bytes();
    }

    long keyBytes() {
        return requests.bytes();
    }

    long nonceBytes() {
        return unsettled.bytes();
    }

    /**
     * Returns the id of the message that was stored with a deduplication id; null if the deduplication id is unknown or
     * has expired.
     */
    @Nullable
    String messageOf(String dedupId, long now) {
        if (!isHashing) {
            return textIds.get(dedupId, now);
        }
        return MovingMessages.isMoveId(dedupId)
                ? moveIds.messageOf(dedupId, now - DAY_MILLIS)
                : ids.messageOf(dedupId, now - windowMillis);
    }

    void addId(String dedupId, String messageId, long now) {
        if (isHashing) {
            (MovingMessages.isMoveId(dedupId) ? moveIds : ids).add(dedupId, messageId, now);
        } else {
            textIds.put(dedupId, messageId, now);
        }
    }

    void forgetIds(List<String> dedupIds, long now) {
        dedupIds.forEach(id -> ids.remove(id, now - windowMillis));
    }

    /**
     * Returns the remembered answer for an enqueue's nonce or idempotency key; null if there is none. Returns an
     * {@link QueueAnswer.IdempotencyMismatch} if the key was used for a different enqueue.
     */
    @Nullable
    QueueAnswer firstAnswer(QueueOp.Enqueue op, long now) {
        QueueOp.Remember remember = op.remember().orElse(null);
        if (remember == null) {
            return null;
        } else if (remember.isByNonce()) {
            return unsettled.get(op.nonce(), now);
        }
        FirstAnswer first = requests.get(remember.key(), now);
        if (first == null) {
            return null;
        }
        return first.fingerprint == remember.fingerprint()
                ? first.answer
                : new QueueAnswer.IdempotencyMismatch(remember.key());
    }

    /**
     * Remembers the answer of a stored enqueue by its nonce or idempotency key, if the enqueue asks to be remembered.
     */
    void answered(QueueOp.Enqueue op, QueueAnswer.Enqueued answer, long now) {
        op.remember().ifPresent(remember -> {
            if (remember.isByNonce()) {
                unsettled.put(op.nonce(), answer, now);
            } else {
                requests.put(remember.key(), new FirstAnswer(remember.fingerprint(), answer), now);
            }
        });
    }

    void settle(List<Bytes> nonces) {
        nonces.forEach(unsettled::forget);
    }

    /** Returns the earliest time at which an entry expires; {@link #NEVER} if there is no entry. */
    long nextEndMillis() {
        long daily = Math.min(oldestMillis(textIds), Math.min(moveIds.oldestMillis(), oldestMillis(requests)));
        return Math.min(
                end(daily, DAY_MILLIS),
                Math.min(end(ids.oldestMillis(), windowMillis), end(oldestMillis(unsettled), HOUR_MILLIS)));
    }

    private static long end(long sinceMillis, long lifeMillis) {
        return sinceMillis == NEVER ? NEVER : sinceMillis + lifeMillis;
    }

    /** Removes expired entries, at most {@code limit} of each kind. */
    void prune(long now, int limit) {
        textIds.prune(now, limit);
        prune(ids, now - windowMillis, limit);
        prune(moveIds, now - DAY_MILLIS, limit);
        requests.prune(now, limit);
        unsettled.prune(now, limit);
    }

    private static void prune(DeduplicationIds from, long throughMillis, int limit) {
        for (int i = 0; i < limit && from.oldestMillis() <= throughMillis; i++) {
            from.removeOldest();
        }
    }

    /** Returns when the oldest hashed id or idempotency key was stored; {@link #NEVER} if there is none. */
    long oldestMillis() {
        return Math.min(ids.oldestMillis(), Math.min(moveIds.oldestMillis(), oldestMillis(requests)));
    }

    private static long oldestMillis(IdempotencyMemory<?, ?> memory) {
        return memory.all().isEmpty() ? NEVER : memory.all().first().sinceMillis;
    }

    /** Removes the oldest hashed id or idempotency key. There must be one. */
    void forgetOldest() {
        long oldest = oldestMillis();
        if (ids.oldestMillis() == oldest) {
            ids.removeOldest();
        } else if (moveIds.oldestMillis() == oldest) {
            moveIds.removeOldest();
        } else {
            requests.forget(requests.all().first().name);
        }
    }

    /** Removes all entries, and restores the default deduplication window. */
    void clear() {
        textIds.clear();
        ids.clear();
        moveIds.clear();
        requests.clear();
        unsettled.clear();
        windowMillis = QueueSettings.defaults().deduplicationWindowMillis();
    }

    QueueSnapshot.Memory snapshot() {
        return new QueueSnapshot.Memory(
                all(textIds, EnqueueMemory::snapshotOfDedup),
                ids.snapshot(),
                moveIds.snapshot(),
                all(requests, EnqueueMemory::snapshotOfRequest),
                all(unsettled, EnqueueMemory::snapshotOfUnsettled));
    }

    private static <K, V, S> List<S> all(
            IdempotencyMemory<K, V> memory, Function<IdempotencyMemory.Entry<K, V>, S> snapshot) {
        List<S> all = new ArrayList<>();
        memory.all().forEach(entry -> all.add(snapshot.apply(entry)));
        return all;
    }

    private static QueueSnapshot.Dedup snapshotOfDedup(IdempotencyMemory.Entry<String, String> entry) {
        return new QueueSnapshot.Dedup(entry.name, entry.value, entry.sinceMillis);
    }

    private static QueueSnapshot.Request snapshotOfRequest(IdempotencyMemory.Entry<String, FirstAnswer> entry) {
        return new QueueSnapshot.Request(entry.name, entry.value.fingerprint, entry.value.answer, entry.sinceMillis);
    }

    private static QueueSnapshot.Unsettled snapshotOfUnsettled(
            IdempotencyMemory.Entry<Bytes, QueueAnswer.Enqueued> entry) {
        return new QueueSnapshot.Unsettled(entry.name, entry.value, entry.sinceMillis);
    }

    /** Adds all entries to the snapshot in progress. */
    void addToImage() {
        image.add(textIds.all());
        ids.addTo(image);
        moveIds.addTo(image);
        image.add(requests.all());
        image.add(unsettled.all());
    }

    /** Restores one record of a snapshot. Call {@link #loaded} after the last one. */
    void load(QueueRecord record) {
        switch (record) {
            case QueueRecord.OfDedup each -> load(each.dedup(), each.number());
            case QueueRecord.OfHashedIds each ->
                (each.areOfMoves() ? moveIds : ids).load(each.number(), each.entries());
            case QueueRecord.OfRequest each -> load(each.request(), each.number());
            case QueueRecord.OfUnsettled each -> load(each.unsettled(), each.number());
            case QueueRecord.Shared _,
                    QueueRecord.Topic _,
                    QueueRecord.Head _,
                    QueueRecord.OfMessage _,
                    QueueRecord.OfMoving _ ->
                throw new InvariantViolation(
                        "no queue has a " + record.getClass().getName());
        }
    }

    /** Restores all entries of a snapshot. Call {@link #loaded} afterwards. */
    void load(QueueSnapshot.Memory all) {
        all.dedups().forEach(dedup -> load(dedup, textIds.all().nextNumber()));
        ids.load(0, all.hashedIds());
        moveIds.load(0, all.hashedMoveIds());
        all.requests().forEach(request -> load(request, requests.all().nextNumber()));
        all.unsettled().forEach(enqueue -> load(enqueue, unsettled.all().nextNumber()));
    }

    private void load(QueueSnapshot.Dedup dedup, long number) {
        textIds.load(dedup.dedupId(), dedup.messageId(), dedup.sinceMillis(), number);
    }

    private void load(QueueSnapshot.Request request, long number) {
        FirstAnswer first = new FirstAnswer(request.fingerprint(), request.answer());
        requests.load(request.key(), first, request.sinceMillis(), number);
    }

    private void load(QueueSnapshot.Unsettled enqueue, long number) {
        unsettled.load(enqueue.nonce(), enqueue.answer(), enqueue.sinceMillis(), number);
    }

    /** Restores the order of the loaded entries. */
    void loaded() {
        textIds.sort();
        ids.loaded();
        moveIds.loaded();
        requests.sort();
        unsettled.sort();
    }
}
