package io.sinkron.node.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Outputs;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Several clients flood their member together, each within its own limits. */
class ClientSharesTest {
    private static final int MEBIBYTE = 1 << 20;
    private static final ClientRequest OF_QUEUE =
            new ClientRequest.ToQueue("q", new QueueRequest.Operate(new QueueOp.Purge()));

    private final ClientLoad load = new ClientLoad();
    private final List<ServedClient> clients = IntStream.range(0, 4)
            .mapToObj(i -> new ServedClient(i, "", new Outputs(NodeId.of("n1"))))
            .toList();
    private final ServedClient first = clients.get(0);

    ClientSharesTest() {
        load.clients(clients.size());
    }

    @Test
    void floodsOfSendsLeaveRoomForLocks() {
        clients.forEach(
                client -> load.opened(new ServedClient.OpenCall(client, 1, 1, 16 * MEBIBYTE, false, false, false)));
        assertTrue(load.refusal(first, OF_QUEUE).isPresent());
        QueueRequest ack = new QueueRequest.Operate(new QueueOp.Ack(List.of("receipt")));
        assertEquals(Optional.empty(), load.refusal(first, new ClientRequest.ToQueue("q", ack)));
        assertTrue(load.mayPropose(first));
        assertEquals(
                Optional.empty(),
                load.refusal(first, new ClientRequest.ReadLocks(new LockCommand.ReadLock("l"), false)));
    }

    @Test
    void aClientAtItsLimitOfCallsMayStillAcknowledge() {
        for (long id = 0; id < 2 * ClientLimits.OPEN_CALLS; id++) {
            ServedClient.OpenCall call = new ServedClient.OpenCall(first, id, id, 1, false, false, false);
            first.calls.put(id, call);
            load.opened(call);
        }
        assertTrue(load.refusal(first, OF_QUEUE).isPresent());
        QueueRequest ack = new QueueRequest.Operate(new QueueOp.Ack(List.of("receipt")));
        assertEquals(Optional.empty(), load.refusal(first, new ClientRequest.ToQueue("q", ack)));
    }

    @Test
    void floodsOfLockCallsLeaveRoomForQueues() {
        clients.forEach(client -> load.proposed(client, 16 * MEBIBYTE));
        assertFalse(load.mayPropose(first));
        assertEquals(Optional.empty(), load.refusal(first, OF_QUEUE));
        load.proposalEnded(clients.get(1), 16 * MEBIBYTE);
        assertTrue(load.mayPropose(first));
    }
}
