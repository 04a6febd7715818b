package io.sinkron.node;

import io.sinkron.cluster.NodeEvent;
import io.sinkron.common.InvariantViolation;
import org.jspecify.annotations.NullMarked;

/**
 * The world around a client. A member has these effects too, and those of {@link Driver}. The methods must not wait;
 * results return to the machine as {@link Input}s.
 */
@NullMarked
public interface ClientDriver {
    /** Performs an effect. A turn's effects must be performed in their order. */
    default void perform(NodeEffect effect) {
        if (effect instanceof NodeEffect.Complete done) {
            complete(done);
        } else if (effect instanceof NodeEffect.OfConnection of) {
            connection(of);
        } else if (effect instanceof NodeEffect.Publish publish) {
            publish(publish.event());
        } else if (effect instanceof NodeEffect.OfFinding of) {
            finding(of);
        } else if (effect instanceof NodeEffect.Loss loss) {
            lost(loss);
        } else if (effect instanceof NodeEffect.Compute compute) {
            compute(compute);
        } else if (effect instanceof NodeEffect.Stop stop) {
            stop(stop.reason());
        } else {
            throw new InvariantViolation("no rule for " + effect.getClass().getName());
        }
    }

    void complete(NodeEffect.Complete done);

    /** Performs a {@link NodeEffect.Publish}. */
    void publish(NodeEvent event);

    /** Changes the list of findings. No machine reads that list, so a driver need not keep it. */
    default void finding(NodeEffect.OfFinding effect) {}

    void lost(NodeEffect.Loss loss);

    void compute(NodeEffect.Compute compute);

    /** Performs a {@link NodeEffect.Stop}. */
    default void stop(String reason) {
        throw new InvariantViolation("the node stops: " + reason);
    }

    /** Uses a connection. A member has no such effect unless it was told of a connection. */
    default void connection(NodeEffect.OfConnection effect) {
        throw new InvariantViolation("this driver has no connections, but got " + effect);
    }
}
