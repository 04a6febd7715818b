package io.sinkron.machine.queue;

import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueOp;
import org.jspecify.annotations.NullMarked;

/**
 * The feature level that an operation on a queue needs. The cluster, the queue store and, for a client, its member must
 * all support that level, because an earlier release would ignore part of the operation.
 *
 * @param feature the name by which users know the call or setting that needs the level
 */
@NullMarked
public record NeededLevel(int level, String feature) {
    /** The level at which the store supports {@code sendLatest} as a single operation. */
    public static final NeededLevel SEND_LATEST = new NeededLevel(FeatureLevel.V4, "sendLatest");

    /** The level needed to watch a queue, which means waiting for a message without receiving it. */
    public static final NeededLevel WATCH = new NeededLevel(FeatureLevel.V4, "watching a queue");

    private static final NeededLevel ANY = new NeededLevel(FeatureLevel.V1, "a queue");

    /** Returns the highest level that a part of the operation needs. */
    public static NeededLevel of(QueueOp op) {
        if (op instanceof QueueOp.Nack nack && nack.isPostponed()) {
            return new NeededLevel(FeatureLevel.V3, "postpone");
        } else if (op instanceof QueueOp.Enqueue enqueue) {
            return switch (enqueue.kind()) {
                case PLAIN -> ANY;
                case LATEST -> SEND_LATEST;
                case EXCHANGE -> new NeededLevel(FeatureLevel.V4, "a redrive between full queues");
            };
        } else if (op instanceof QueueOp.Configure configure) {
            QueueSettings settings = configure.settings();
            if (configure.isOnlyIfAbsent()) {
                return new NeededLevel(FeatureLevel.V4, "the creation of a dead-letter queue");
            } else if (settings.maxBytes() > 0) {
                return new NeededLevel(FeatureLevel.V3, "maxBytes");
            } else if (settings.deduplicationWindowMillis()
                    != QueueSettings.defaults().deduplicationWindowMillis()) {
                return new NeededLevel(FeatureLevel.V2, "deduplicationWindow");
            }
        }
        return ANY;
    }

    /** Returns the level that a request or its operation needs. */
    public static NeededLevel of(QueueRequest request) {
        if (request instanceof QueueRequest.Operate operate) {
            return of(operate.operation());
        } else if (request instanceof QueueRequest.DrawTicket) {
            return SEND_LATEST;
        } else if (request instanceof QueueRequest.PurgeWithRedriven) {
            return new NeededLevel(FeatureLevel.V5, "discardRedriven");
        }
        return request instanceof QueueRequest.Dequeue dequeue && dequeue.max() == 0 ? WATCH : ANY;
    }
}
