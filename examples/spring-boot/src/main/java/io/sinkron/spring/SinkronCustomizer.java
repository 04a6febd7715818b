package io.sinkron.spring;

import io.sinkron.Sinkron;
import org.jspecify.annotations.NullMarked;

/**
 * A bean that changes the node's builder, after the properties have been applied.
 *
 * <pre>
 * &#64;Bean
 * SinkronCustomizer virtualThreads() {
 *     return builder -&gt; builder.callbacks(Executors.newVirtualThreadPerTaskExecutor());
 * }
 * </pre>
 *
 * <p>If the properties configure neither a cluster nor a data directory, the builder's log is kept only in memory. A
 * customizer that sets the members must then set the log, too.
 */
@NullMarked
@FunctionalInterface
public interface SinkronCustomizer {
    /**
     * Changes the builder. Several customizers run in their {@code @Order}.
     *
     * @param builder the builder, which the starter starts afterwards
     */
    void customize(Sinkron.Builder builder);
}
