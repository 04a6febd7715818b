package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.cluster.LeaseOptions;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class SingleNodeStartTest {
    @Test
    void aNewSingleNodeHasItsLeaseBeforeTheFirstRenewalIsDue() {
        NodeGroup group = new NodeGroup(1, UnaryOperator.identity());
        long began = group.now();
        group.leader();
        long waited = group.now() - began;
        assertTrue(waited < LeaseOptions.DEFAULT.renewNanos() / 2, waited + " ns");
    }
}
