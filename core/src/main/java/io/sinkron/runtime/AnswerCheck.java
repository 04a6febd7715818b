package io.sinkron.runtime;

import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks the answers of an external store, which may be the application's code, before the machines get them. A machine
 * stops its node at an answer that it has no rule for, and the same request would then stop the next member. The errors
 * name only the types of operations and answers, because their contents are the users' data.
 */
@NullMarked
final class AnswerCheck {
    private AnswerCheck() {}

    /** Returns an immutable copy of a queue store's answers to a call in this epoch. */
    static List<QueueAnswer> ofQueue(long epoch, List<QueueOp> operations, @Nullable List<QueueAnswer> answers) {
        return ofBatch(operations, answers, (operation, answer) -> fits(epoch, operation, answer));
    }

    /** Returns an immutable copy of a memory store's answers. */
    static List<MemoryAnswer> ofMemory(List<MemoryOp> operations, @Nullable List<MemoryAnswer> answers) {
        return ofBatch(operations, answers, AnswerCheck::fits);
    }

    /** Returns an immutable copy of a page of queues. */
    static List<QueueInfo> ofPage(int limit, @Nullable List<QueueInfo> page) {
        List<QueueInfo> queues = ofList("list", page);
        if (queues.size() > limit) {
            throw new WrongAnswerException(
                    "answered list with " + queues.size() + " queues, but the limit was " + limit);
        } else if (queues.stream().anyMatch(info -> info.queue() == null || !isComplete(info.counted()))) {
            throw new WrongAnswerException("answered list with a QueueInfo that has a null component");
        }
        return queues;
    }

    /** Returns a page of keys, which must have a cursor. */
    static MemoryStore.Page ofKeys(MemoryStore.@Nullable Page page) {
        if (page == null || page.cursor() == null) {
            throw new WrongAnswerException("answered keys with null instead of a page or its cursor");
        }
        return page;
    }

    /** Returns an immutable copy of the list that a method has returned. */
    static <T> List<T> ofList(String method, @Nullable List<T> list) {
        for (T element : present(method, list)) {
            if (element == null) {
                throw new WrongAnswerException("answered " + method + " with a list that contains null");
            }
        }
        return List.copyOf(present(method, list));
    }

    /** Returns the result of a method, which must not be null. */
    static <T> T present(String method, @Nullable T result) {
        if (result == null) {
            throw new WrongAnswerException("answered " + method + " with null");
        }
        return result;
    }

    private static <O, A> List<A> ofBatch(List<O> operations, @Nullable List<A> answers, BiPredicate<O, A> fits) {
        if (answers == null || answers.size() != operations.size()) {
            throw new WrongAnswerException("gave " + (answers == null ? "null instead of" : answers.size())
                    + " answers to "
                    + operations.size() + " operations "
                    + operations.stream().map(AnswerCheck::type).distinct().toList()
                    + ", but each operation needs one answer, also after a refusal");
        }
        for (int i = 0; i < answers.size(); i++) {
            if (!fits.test(operations.get(i), answers.get(i))) {
                throw new WrongAnswerException("answered " + type(operations.get(i)) + " with " + type(answers.get(i))
                        + ", which is the wrong kind of answer, has a null component, or doesn't match the operation");
            }
        }
        return List.copyOf(answers);
    }

    private static String type(@Nullable Object value) {
        return value == null ? "null" : value.getClass().getSimpleName();
    }

    private static boolean fits(MemoryOp operation, @Nullable MemoryAnswer answer) {
        if (operation instanceof MemoryOp.Sweep) {
            return answer instanceof MemoryAnswer.Swept swept && swept.cursor() != null;
        } else if (answer instanceof MemoryAnswer.Fenced) {
            return true;
        }
        return operation instanceof MemoryOp.GetFenced
                ? answer instanceof MemoryAnswer.Fetched fetched && fetched.value() != null
                : answer instanceof MemoryAnswer.Stored;
    }

    private static boolean fits(long epoch, QueueOp operation, @Nullable QueueAnswer answer) {
        boolean creates = operation instanceof QueueOp.Enqueue || operation instanceof QueueOp.Configure;
        return switch (answer) {
            case QueueAnswer.Enqueued enqueued ->
                operation instanceof QueueOp.Enqueue enqueue
                        && enqueued.items().size() == enqueue.messages().size()
                        && enqueued.items().stream().allMatch(item -> item.id() != null);
            case QueueAnswer.Received received ->
                operation instanceof QueueOp.Receive receive && areComplete(received.deliveries(), receive.max());
            case QueueAnswer.Peeked peeked ->
                operation instanceof QueueOp.Peek peek && areComplete(peeked.messages(), peek.limit());
            case QueueAnswer.Moves moves ->
                (operation instanceof QueueOp.TakeMoves || operation instanceof QueueOp.TakeCopies)
                        && moves.moves().stream()
                                .allMatch(move -> move.id() != null && move.to() != null && move.message() != null);
            case QueueAnswer.Claimed claimed -> operation instanceof QueueOp.Claim && claimed.epoch() == epoch;
            case QueueAnswer.Counted counted ->
                (operation instanceof QueueOp.Stats || operation instanceof QueueOp.DropIfEmpty) && isComplete(counted);
            case QueueAnswer.Configured configured ->
                operation instanceof QueueOp.Configure && configured.settings() != null;
            case QueueAnswer.Done _ ->
                operation instanceof QueueOp.Drop
                        || operation instanceof QueueOp.DropIfEmpty
                        || operation instanceof QueueOp.Pause
                        || operation instanceof QueueOp.ForgetMoves
                        || operation instanceof QueueOp.ForgetIds
                        || operation instanceof QueueOp.Settle
                        || (operation instanceof QueueOp.Configure configure && configure.isOnlyIfAbsent());
            case QueueAnswer.NoSuchQueue unknown ->
                unknown.queue() != null
                        && !(creates || operation instanceof QueueOp.Claim || operation instanceof QueueOp.Receive);
            case QueueAnswer.IdempotencyMismatch mismatch ->
                operation instanceof QueueOp.Enqueue && mismatch.key() != null;
            case QueueAnswer.StaleEpoch _ -> true;
            case QueueAnswer.QueueFull _ -> creates;
            case QueueAnswer.Acked _ -> operation instanceof QueueOp.Ack;
            case QueueAnswer.Extended _ -> operation instanceof QueueOp.Extend;
            case QueueAnswer.Swept _ -> operation instanceof QueueOp.Sweep;
            case QueueAnswer.Redriven _ -> operation instanceof QueueOp.Redrive;
            case QueueAnswer.Returned _ ->
                operation instanceof QueueOp.Nack || operation instanceof QueueOp.ReturnConsumer;
            case QueueAnswer.Purged _ ->
                operation instanceof QueueOp.Purge
                        || operation instanceof QueueOp.Reschedule
                        || operation instanceof QueueOp.Copy
                        || operation instanceof QueueOp.ForgetCopies;
            case QueueAnswer.StateFull _ -> false;
            case null -> false;
        };
    }

    private static boolean isComplete(QueueAnswer.@Nullable Counted counted) {
        return counted != null && counted.settings() != null;
    }

    private static boolean areComplete(List<QueueAnswer.Delivery> messages, int limit) {
        return messages.size() <= limit && messages.stream().allMatch(AnswerCheck::isComplete);
    }

    private static boolean isComplete(QueueAnswer.Delivery message) {
        if (message.headers() == null) {
            return false;
        }
        for (Map.Entry<String, String> header : message.headers().entrySet()) {
            if (header.getKey() == null || header.getValue() == null) {
                return false;
            }
        }
        return message.id() != null && message.receipt() != null && message.body() != null && message.group() != null;
    }
}
