package io.sinkron.machine.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import org.junit.jupiter.api.Test;

class ClientIdsTest {
    @Test
    void theIdOfAPodWithALongNameStillNamesItsService() {
        NodeId pod = NodeId.of("p".repeat(NodeId.MAX_LENGTH));
        assertEquals("billing:", ClientIds.servicePrefix(ClientIds.ofService(pod, "billing", 1)));
        assertEquals("", ClientIds.servicePrefix(ClientIds.of(pod, 1)));
    }
}
