package io.sinkron.outbox;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Publishes an outbox's meters to Micrometer, which you must add to your dependencies. The Spring Boot starter binds
 * them automatically.
 *
 * <pre>{@code
 * new OutboxMetrics(relay).bindTo(registry);
 * }</pre>
 *
 * <p>The gauges {@code sinkron.outbox.waiting}, {@code sinkron.outbox.failed} and {@code sinkron.outbox.oldest.age} show
 * {@link OutboxRelay#status}, and are NaN while that is unknown. All instances report the same table, so aggregate them
 * with {@code max}. The counters {@code sinkron.outbox.sent} and {@code sinkron.outbox.expired} count this relay's work.
 * Reading a meter never queries the database.
 */
@NullMarked
public class OutboxMetrics implements MeterBinder {
    private final OutboxRelay relay;
    private final Tags tags;

    /**
     * Creates the meters of a relay.
     *
     * @param relay the relay
     * @param tags alternating tag names and values that tell several outboxes apart, such as
     *     {@code "database", "sales"}
     */
    public OutboxMetrics(OutboxRelay relay, String... tags) {
        this.relay = Objects.requireNonNull(relay, "relay");
        this.tags = Tags.of(tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        gauge("waiting", "Messages that wait for the relay", OutboxStatus::waiting)
                .register(registry);
        gauge("failed", "Outbox messages that could not be sent, and have the state 'failed'", OutboxStatus::failed)
                .register(registry);
        gauge(
                        "oldest.age",
                        "Age of the oldest waiting message",
                        status -> status.oldest().toMillis() / 1e3)
                .baseUnit("seconds")
                .register(registry);
        counter("sent", "Messages that this relay has sent", OutboxRelay::sent).register(registry);
        counter("expired", "Messages whose time to live passed in the outbox", OutboxRelay::expired)
                .register(registry);
    }

    private Gauge.Builder<?> gauge(String name, String description, ToDoubleFunction<OutboxStatus> value) {
        return Gauge.builder(
                        "sinkron.outbox." + name,
                        () -> relay.status().map(value::applyAsDouble).orElse(Double.NaN))
                .description(description)
                .tags(tags);
    }

    private FunctionCounter.Builder<?> counter(String name, String description, ToDoubleFunction<OutboxRelay> value) {
        return FunctionCounter.builder("sinkron.outbox." + name, relay, value)
                .description(description)
                .tags(tags);
    }
}
