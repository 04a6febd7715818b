package io.sinkron.spring;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.common.Rights;
import io.sinkron.logging.Log;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spring.support.Futures;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Applies the settings in {@code sinkron.queues} to one queue. */
@NullMarked
final class QueueConfigurer {
    private static final Log LOG = Log.of(QueueConfigurer.class);

    private QueueSettings settings = QueueSettings.defaults();

    private QueueConfigurer(String at, SinkronProperties.QueueOptions set) {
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

    /**
     * Applies a queue's settings. If the cluster is unavailable and {@code isRequired} is false, the application starts
     * anyway, and the settings are applied in the background once the cluster is available.
     */
    static void configure(Sinkron node, String queue, SinkronProperties.QueueOptions set, boolean isRequired) {
        String at = "queues." + queue;
        Property.set(at, new QueueConfigurer(at, set).settings, settings -> {
            // Check the access rights locally, so that a missing right fails the startup. Without this check, settings
            // that are applied in the background could be refused after the application has started.
            Rights.ifAny(node.rights())
                    .flatMap(rights ->
                            rights.denyUse(queue).or(() -> settings.deadLetter().flatMap(rights::denySend)))
                    .ifPresent(reason -> {
                        throw new BadRequestException(new Refusal.BadRequest(Rights.FIELD, reason));
                    });
            MessageQueue<Bytes> target = node.queue(queue, Codec.sharedBytes());
            try {
                if (isRequired || node.cluster().isReady(ServiceKind.QUEUES)) {
                    target.configure(settings);
                    return;
                }
            } catch (UnavailableException | IndeterminateException away) {
                if (isRequired) {
                    throw away;
                }
            }
            configureLater(target, settings);
        });
    }

    private static void configureLater(MessageQueue<Bytes> queue, QueueSettings settings) {
        var _ = queue.configureAsync(settings, CallOptions.DEFAULT).exceptionally(failure -> {
            Throwable cause = Futures.cause(failure);
            if (cause instanceof IndeterminateException
                    || (cause instanceof UnavailableException away && away.isRetryable())) {
                SystemPlatform.runLater(Duration.ofMillis(200), () -> configureLater(queue, settings));
            } else {
                LOG.warn(
                        "Could not apply the settings in sinkron.queues to the queue '{}': {}",
                        queue.name(),
                        cause.getMessage());
            }
            return null;
        });
    }
}
