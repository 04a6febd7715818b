package io.sinkron.examples.api;

import org.junit.jupiter.api.Tag;

/** The contract on a cluster of one node. */
@Tag("slow")
@Tag("seeds")
class OneNodeContractTest extends ContractTest {
    OneNodeContractTest() {
        super(1);
    }
}
