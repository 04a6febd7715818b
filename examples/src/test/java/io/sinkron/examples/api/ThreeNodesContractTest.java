package io.sinkron.examples.api;

import org.junit.jupiter.api.Tag;

/** The contract on three nodes over TCP, each call at another node. */
@Tag("slow")
@Tag("seeds")
class ThreeNodesContractTest extends ContractTest {
    ThreeNodesContractTest() {
        super(3);
    }
}
