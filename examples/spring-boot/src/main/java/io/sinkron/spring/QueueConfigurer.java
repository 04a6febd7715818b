package io.sinkron.spring;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.common.Rights;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** Applies the settings in {@code sinkron.queues} to one queue, and keeps those that the properties don't name. */
@NullMarked
final class QueueConfigurer {
    private QueueSettings settings;

    private QueueConfigurer(String at, SinkronProperties.QueueOptions set, QueueSettings present) {
        settings = present;
        Property.set(
                at + ".visibility-timeout",
                set.visibilityTimeout(),
                time -> settings = settings.visibilityTimeout(time));
        Property.set(at + ".max-deliveries", set.maxDeliveries(), count -> settings = settings.maxDeliveries(count));
        Property.set(
                at + ".dead-letter-queue", set.deadLetterQueue(), queue -> settings = settings.deadLetterQueue(queue));
        Property.set(at + ".max-length", set.maxLength(), count -> settings = settings.maxLength(count));
        Property.set(at + ".max-bytes", set.maxBytes(), size -> settings = settings.maxBytes(size.toBytes()));
        Property.set(at + ".retention", set.retention(), time -> settings = settings.retention(time));
        Property.set(
                at + ".deduplication-window",
                set.deduplicationWindow(),
                time -> settings = settings.deduplicationWindow(time));
    }

    static void configure(
            Sinkron node, String queue, SinkronProperties.QueueOptions set, SinkronProperties properties) {
        String at = "queues." + queue;
        UnaryOperator<QueueSettings> change = present -> new QueueConfigurer(at, set, present).settings;
        Property.set(at, change.apply(QueueSettings.defaults()), settings -> {
            // Check the access rights locally, so that a missing right fails the startup. Without this check, settings
            // that are applied in the background could be refused after the application has started.
            Rights.ifAny(node.rights())
                    .flatMap(rights ->
                            rights.denyUse(queue).or(() -> settings.deadLetter().flatMap(rights::denySend)))
                    .ifPresent(reason -> {
                        throw new BadRequestException(new Refusal.BadRequest(Rights.FIELD, reason));
                    });
            MessageQueue<Bytes> target = node.queue(queue, Codec.sharedBytes());
            String purpose = "apply the settings in sinkron.queues to the queue '" + queue + "'";
            new StartupCall(purpose, () -> target.reconfigure(change)).run(node, properties);
        });
    }
}
