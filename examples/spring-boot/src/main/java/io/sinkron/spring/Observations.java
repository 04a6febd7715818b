package io.sinkron.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.SendObserver;
import io.sinkron.spring.support.LockSet;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanCreationNotAllowedException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Creates the starter's Micrometer observations. They do nothing in an application without an
 * {@link ObservationRegistry}.
 */
@NullMarked
final class Observations implements SendObserver {
    private final SingletonSupplier<ObservationRegistry> registry;

    Observations(BeanFactory beans) {
        registry = SingletonSupplier.of(() -> {
            try {
                return beans.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP);
            } catch (BeanCreationNotAllowedException closing) {
                return ObservationRegistry.NOOP;
            }
        });
    }

    Observation lockWait(String method, LockSet locks) {
        return Observation.createNotStarted("sinkron.lock.acquire", registry.obtain())
                .lowCardinalityKeyValue("method", method)
                .highCardinalityKeyValue("lock", String.join(", ", locks.names()));
    }

    /** Returns the observation of one call of a job. The caller sets the tag {@code outcome} when the call ends. */
    Observation job(String name) {
        return Observation.createNotStarted("sinkron.job", registry.obtain())
                .contextualName("job " + name)
                .lowCardinalityKeyValue("job.name", name)
                .lowCardinalityKeyValue("outcome", "unknown");
    }

    /** Returns the observation of a message's handler, which continues the trace from the message's headers. */
    Observation handler(String queue, Delivery<?> delivery) {
        ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, Kind.CONSUMER);
        context.setCarrier(delivery.headers());
        return Observation.createNotStarted("sinkron.queue.process", () -> context, registry.obtain())
                .contextualName(queue + " process")
                .lowCardinalityKeyValue("queue", queue)
                .highCardinalityKeyValue("message", delivery.id());
    }

    /**
     * Starts the observation of a send. The queue's name is a high-cardinality value, and so is not a meter tag,
     * because an application may send to any number of queues.
     */
    @Override
    public SendObserver.End begin(String queue, Map<String, String> headers) {
        SenderContext<Map<String, String>> context =
                new SenderContext<>((carrier, name, value) -> headers.put(name, value), Kind.PRODUCER);
        context.setCarrier(headers);
        Observation send = Observation.createNotStarted("sinkron.queue.send", () -> context, registry.obtain())
                .contextualName(queue + " send")
                .highCardinalityKeyValue("queue", queue)
                .start();
        return failure -> {
            failure.ifPresent(send::error);
            send.stop();
        };
    }
}
