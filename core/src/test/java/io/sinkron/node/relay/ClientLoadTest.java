package io.sinkron.node.relay;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.client.ClientLimits;
import org.junit.jupiter.api.Test;

class ClientLoadTest {
    private final ClientLoad load = new ClientLoad();

    @Test
    void aClientAtItsLimitMayProposeAgainWhenACommandHasEnded() {
        ServedClient client = new ServedClient(1, "here", null);
        int half = Math.toIntExact(ClientLimits.OPEN_BYTES);
        load.proposed(client, half);
        for (int round = 0; round < 100; round++) {
            load.proposed(client, half);
            assertFalse(load.mayPropose(client));
            assertTrue(load.mayPropose(new ServedClient(2, "there", null)));
            load.proposalEnded(client, half);
            assertTrue(load.mayPropose(client));
        }
    }
}
