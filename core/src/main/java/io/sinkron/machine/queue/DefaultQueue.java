package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.common.DeadLetters;
import io.sinkron.machine.queue.QueueReply.Description;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The owner's state of a default dead-letter queue, which takes its bounds and its retention from its source. The owner
 * counts such a queue at the end of every call to the store, and changes its settings at most once in a call. So it
 * knows the stored settings whenever it builds a call.
 *
 * <p>From feature level 9 on, the owner <em>looks</em> at the source in two cases. If the queue is empty and the source
 * is gone, it drops the queue, unless a user has configured it. If the queue has no {@link RetentionNote}, it is from
 * before that level, and keeps a retention that is longer than the source's. Not thread-safe.
 */
@NullMarked
final class DefaultQueue {
    /** The shortest retention there is, with which a queue always has that of its source. */
    static final long ANY_RETENTION = 1;

    /** How long an empty queue waits for a look. This bounds the looks, and lets a caller read what it has emptied. */
    static final long LOOK_NANOS = 2_000_000_000L;

    private final String name;

    /** Null while a shortened name hides it, and if no queue can have this one as its default. */
    private @Nullable String source;

    private QueueSettings stored = QueueSettings.defaults();
    private boolean isUnused;
    private OptionalLong lookAt = OptionalLong.empty();

    /** The request of the look that is under way. Only its identity counts. */
    private @Nullable QueueRequest look;

    /** The answer to the last look, until the next call to the store acts on it. */
    private @Nullable Answer seen;

    DefaultQueue(String name) {
        this.name = name;
        if (!DeadLetters.mayBeShortened(name)) {
            sourceIs(DeadLetters.sourceOf(name));
        }
    }

    /** Returns settings with the bounds and the retention of a source, but with no shorter retention than the given. */
    static QueueSettings following(QueueSettings own, QueueSettings source, long leastRetention) {
        long retention = isLonger(leastRetention, source.retentionMillis()) ? leastRetention : source.retentionMillis();
        return own.maxLength(source.maxLength()).maxBytes(source.maxBytes()).retention(Duration.ofMillis(retention));
    }

    private static boolean isLonger(long retention, long other) {
        return other != 0 && (retention == 0 || retention > other);
    }

    /** Takes the name of the source, and discards a look, whose answer may be older than the caller's knowledge. */
    void sourceIs(String queue) {
        if (!queue.isEmpty()
                && !queue.equals(name)
                && DeadLetters.queueOf(queue).equals(name)) {
            source = queue;
        }
        lookAt = OptionalLong.empty();
        look = null;
        seen = null;
    }

    boolean knowsSource() {
        return source != null;
    }

    /** Takes an answer of the store, and returns it as all others see it. */
    QueueAnswer answered(QueueAnswer answer) {
        if (answer instanceof QueueAnswer.Counted counted) {
            stored = counted.settings();
            isUnused = counted.ready() + counted.delayed() + counted.inFlight() == 0 && !hasOwnSettings();
        } else if (answer instanceof QueueAnswer.NoSuchQueue) {
            stored = QueueSettings.defaults();
            isUnused = false;
        }
        return RetentionNote.removedFrom(answer);
    }

    private boolean hasOwnSettings() {
        QueueSettings usual = QueueSettings.defaults();
        return stored.visibilityTimeoutMillis() != usual.visibilityTimeoutMillis()
                || stored.maxDeliveries() != usual.maxDeliveries()
                || stored.deduplicationWindowMillis() != usual.deduplicationWindowMillis();
    }

    /** A new queue has no dead-letter queue yet, and gets its note with that name. */
    private boolean isFromBeforeNotes() {
        return stored.deadLetter().isPresent() && RetentionNote.of(stored).isEmpty();
    }

    private long leastRetention(QueueSettings ofSource) {
        boolean isKept = isFromBeforeNotes() && isLonger(stored.retentionMillis(), ofSource.retentionMillis());
        return RetentionNote.of(stored).orElse(isKept ? stored.retentionMillis() : ANY_RETENTION);
    }

    /** Returns the operation for a request to follow the source: a count if that changes nothing. */
    QueueOp follow(QueueSettings ofSource) {
        long least = leastRetention(ofSource);
        QueueSettings named = stored.deadLetterQueue(stored.deadLetter().orElseGet(() -> DeadLetters.queueOf(name)));
        QueueSettings next = RetentionNote.added(following(named, ofSource, least), least);
        return next.equals(stored) ? new QueueOp.Stats() : new QueueOp.Configure(next);
    }

    /**
     * Returns the operation for any other change of the settings: a count if it must be {@linkplain #refusal refused}.
     *
     * @param hasNotes whether the cluster has feature level 9
     */
    QueueOp configure(QueueOp.Configure change, boolean hasNotes) {
        QueueSettings next = change.settings();
        if (!hasNotes && RetentionNote.of(stored).isEmpty()) {
            return change;
        } else if (!following(next, stored, ANY_RETENTION).equals(next)) {
            return new QueueOp.Stats();
        }
        return isFromBeforeNotes()
                ? change
                : new QueueOp.Configure(RetentionNote.added(next, leastRetention(next)), change.isOnlyIfAbsent());
    }

    Refusal refusal() {
        return new Refusal.BadRequest(
                "queue",
                "the default dead-letter queue '" + name + "' takes maxLength, maxBytes and retention from its source,"
                        + " so they can't be changed here. To set them, name a dead-letter queue of your own in the"
                        + " source's settings, and configure that queue");
    }

    boolean needsLook() {
        return source != null && (isUnused || isFromBeforeNotes());
    }

    /** Returns when the next look is due, after a count; empty for never. */
    OptionalLong nextLook(long now) {
        if (!needsLook() || look != null || seen != null) {
            lookAt = OptionalLong.empty();
        } else if (isFromBeforeNotes()) {
            lookAt = OptionalLong.of(now);
        } else if (lookAt.isEmpty()) {
            lookAt = OptionalLong.of(now + LOOK_NANOS);
        }
        return lookAt;
    }

    /** Begins a look with this request, and returns the queue to send it to. */
    Optional<String> beginLook(QueueRequest request) {
        lookAt = OptionalLong.empty();
        look = request;
        return Optional.ofNullable(source);
    }

    /** Takes the answer to a look. Returns false if the look has failed. */
    @SuppressWarnings("ReferenceEquality")
    boolean looked(QueueRequest request, Answer answer) {
        boolean isAnswer = answer instanceof Description || answer instanceof QueueAnswer.NoSuchQueue;
        if (request == look) {
            look = null;
            seen = isAnswer ? answer : null;
        }
        return isAnswer;
    }

    /** Returns the operation that the last look calls for, once. */
    Optional<QueueOp> takeOwnStep() {
        Answer answer = seen;
        seen = null;
        if (answer instanceof QueueAnswer.NoSuchQueue && isUnused) {
            return Optional.of(new QueueOp.DropIfEmpty());
        } else if (answer == null || !isFromBeforeNotes()) {
            return Optional.empty();
        }
        QueueSettings ofSource =
                answer instanceof Description found ? found.counted().settings() : QueueSettings.defaults();
        return Optional.of(new QueueOp.Configure(RetentionNote.added(stored, leastRetention(ofSource))));
    }
}
