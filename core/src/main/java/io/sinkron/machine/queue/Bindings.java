package io.sinkron.machine.queue;

import io.sinkron.Refusal;
import io.sinkron.common.DeadLetters;
import io.sinkron.common.HeapSize;
import io.sinkron.common.Limits;
import io.sinkron.spi.QueueOp;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The table of which queues are bound to which topics. A <em>topic</em> is a queue with at least one bound queue. The
 * table is part of the replicated state, wherever the messages are stored. Pure and deterministic. Not thread-safe.
 */
@NullMarked
public final class Bindings {
    /** The bound queues of each topic, sorted. */
    private final TreeMap<String, List<String>> byTopic = new TreeMap<>();

    private int count;
    private long bytes;

    /** Returns the queues that are bound to a queue, sorted; empty unless it is a topic. */
    public List<String> of(String topic) {
        return byTopic.getOrDefault(topic, List.of());
    }

    /** Whether any queue is bound to this one. */
    public boolean isTopic(String queue) {
        return byTopic.containsKey(queue);
    }

    /** Whether a queue is bound to any topic. This looks at all bindings. */
    boolean isBound(String queue) {
        return byTopic.values().stream().anyMatch(bound -> bound.contains(queue));
    }

    /** Returns a view of all topics with their bound queues, sorted. */
    public Map<String, List<String>> all() {
        return Collections.unmodifiableMap(byTopic);
    }

    /** Returns the heap that the table occupies. */
    long bytes() {
        return bytes;
    }

    /**
     * Adds or removes a binding, or returns why it can't be added. A repetition changes nothing.
     *
     * @param fullAt the budget that the replicated state has reached; 0 while there is room
     */
    public Optional<Refusal> change(String topic, String queue, boolean isBound, long fullAt) {
        if (isBound == of(topic).contains(queue)) {
            return Optional.empty();
        }
        Optional<Refusal> refusal = isBound ? refusalToAdd(topic, queue, fullAt) : Optional.empty();
        if (refusal.isEmpty()) {
            Stream<String> others = of(topic).stream().filter(other -> !other.equals(queue));
            put(topic, (isBound ? Stream.concat(others, Stream.of(queue)).sorted() : others).toList());
        }
        return refusal;
    }

    /** Replaces the bound queues of a topic. */
    void put(String topic, List<String> queues) {
        count += queues.size() - of(topic).size();
        bytes += bytes(topic, queues) - bytes(topic, of(topic));
        byTopic.compute(topic, (_, _) -> queues.isEmpty() ? null : queues);
    }

    private static long bytes(String topic, List<String> queues) {
        return queues.isEmpty() ? 0 : HeapSize.ENTRY + HeapSize.of(topic) + HeapSize.of(queues, HeapSize::of);
    }

    // Protocol text: snapshots store these refusals, so none may be reworded.
    private Optional<Refusal> refusalToAdd(String topic, String queue, long fullAt) {
        if (leadsTo(queue, topic)) {
            return bad("binding '" + queue + "' to '" + topic + "' would form a cycle, in which messages are copied"
                    + " forever: remove one of the cycle's other bindings first");
        } else if (of(topic).size() >= Limits.MAX_BOUND_QUEUES) {
            return bad("the topic '" + topic + "' has " + Limits.MAX_BOUND_QUEUES + " bound queues, which is the limit:"
                    + " unbind one, or make one of them a topic for further queues");
        } else if (count >= Limits.MAX_BINDINGS) {
            return bad("the cluster has " + Limits.MAX_BINDINGS + " bindings, which is the limit: unbind a queue");
        }
        return fullAt > 0 ? Optional.of(new Refusal.StateFull(fullAt)) : Optional.empty();
    }

    private boolean leadsTo(String from, String to) {
        Set<String> reached = new HashSet<>(Set.of(from));
        ArrayDeque<String> open = new ArrayDeque<>(reached);
        while (!open.isEmpty()) {
            of(open.remove()).stream().filter(reached::add).forEach(open::add);
        }
        return reached.contains(to);
    }

    /** Whether bindings can forbid this request to a queue that is no topic, whose owner may not know them yet. */
    public static boolean mayForbid(QueueRequest request) {
        return request instanceof QueueRequest.Operate operate
                && (operate.operation() instanceof QueueOp.Drop
                        || deadLetterQueueOf(operate.operation()).isPresent());
    }

    private static Optional<String> deadLetterQueueOf(QueueOp operation) {
        return operation instanceof QueueOp.Configure configure
                ? DeadLetters.chosen(configure.settings().deadLetter())
                : Optional.empty();
    }

    /** Returns why the bindings forbid a request to a queue; empty if they don't. */
    public Optional<Refusal> refusal(String queue, QueueRequest request) {
        if (!(request instanceof QueueRequest.Operate(QueueOp operation))) {
            return request instanceof QueueRequest.Dequeue && isTopic(queue)
                    ? Optional.of(notForConsumers(queue))
                    : Optional.empty();
        } else if (operation instanceof QueueOp.Drop) {
            return byTopic.entrySet().stream()
                    .filter(topic ->
                            topic.getKey().equals(queue) || topic.getValue().contains(queue))
                    .findFirst()
                    .flatMap(topic -> bad("queue '" + queue + "' can't be dropped while '"
                            + (topic.getKey().equals(queue) ? topic.getValue().getFirst() : queue)
                            + "' is bound to the topic '" + topic.getKey() + "': unbind it first"));
        } else if (operation instanceof QueueOp.Enqueue enqueue
                && enqueue.kind() == QueueOp.Enqueue.Kind.LATEST
                && isTopic(queue)) {
            return bad("'" + queue + "' is a topic, where sendLatest could not replace the copies of an earlier"
                    + " message: use send, or call sendLatest for each bound queue");
        }
        return deadLetterQueueOf(operation)
                .filter(this::isTopic)
                .flatMap(topic -> bad("'" + topic + "' is a topic, which would copy dead letters to all its bound"
                        + " queues: name an ordinary queue as the dead-letter queue"));
    }

    /** Returns the refusal of a receive or a consumer on a topic. */
    public static Refusal notForConsumers(String topic) {
        return new Refusal.BadRequest(
                "topic",
                "'" + topic + "' is a topic, so a consumer would take its messages from all services: bind a queue of"
                        + " your own to it, and receive from that queue");
    }

    private static Optional<Refusal> bad(String detail) {
        return Optional.of(new Refusal.BadRequest("topic", detail));
    }
}
