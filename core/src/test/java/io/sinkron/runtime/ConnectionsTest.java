package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.cache.LineTable;
import io.sinkron.machine.client.BytesFlow;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.node.Input;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeEffect;
import io.sinkron.spi.Connection;
import io.sinkron.spi.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Connections take turns at the machine, and one that sends too much isn't read. */
class ConnectionsTest {
    private final Mailbox mailbox = new Mailbox(10, () -> 0);
    private final Connections connections = new Connections(mailbox, () -> {});
    private final List<Input> inputs = new ArrayList<>();

    private final Machine machine = new Machine() {
        @Override
        public void step(Input input, long now) {
            inputs.add(input);
        }

        @Override
        public long deadline() {
            throw new AssertionError();
        }

        @Override
        public List<NodeEffect> effects(long now) {
            throw new AssertionError();
        }

        @Override
        public NodeStatus status() {
            throw new AssertionError();
        }

        @Override
        public LineTable lines() {
            throw new AssertionError();
        }
    };

    private static final class End implements Connection {
        final List<Object> done = new ArrayList<>();
        boolean isReading = true;

        @Override
        public void send(Message message) {
            done.add(message);
        }

        @Override
        public void flush() {
            done.add("flush");
        }

        @Override
        public void reading(boolean wanted) {
            isReading = wanted;
        }

        @Override
        public void close(String reason) {
            done.add(reason);
        }

        @Override
        public String address() {
            return "there";
        }

        @Override
        public int version() {
            return 1;
        }
    }

    @Test
    void aFloodIsStoppedAndDelaysNeitherAnotherConnectionNorTheMailbox() {
        End flood = new End();
        End modest = new End();
        connections.opened(flood);
        int sent = 0;
        while (flood.isReading) {
            connections.received(flood, new ClientMessage.Ping(sent++), 10);
            assertTrue(sent < 2_000);
        }
        connections.opened(modest);
        connections.received(modest, new ClientMessage.Ping(-1), 10);
        assertTrue(mailbox.offer(Mailbox.step(new Input.Cancel(1))));
        mailbox.deliver(machine, 6);
        assertTrue(
                inputs.containsAll(List.of(new Input.Cancel(1), new Input.Arrived(2, new ClientMessage.Ping(-1), 10))));
        mailbox.deliver(machine, 2_000);
        assertTrue(flood.isReading);
        assertEquals(new Input.Arrived(1, new ClientMessage.Ping(sent - 1), 10), inputs.get(inputs.size() - 1));
    }

    /** A transport resumes on its own thread, so that may overtake the next stop. */
    @Test
    void aFloodIsStoppedAgainAfterALateResumption() {
        End flood = new End();
        while (flood.isReading) {
            connections.received(flood, new ClientMessage.Ping(1), 10);
        }
        flood.isReading = true;
        connections.received(flood, new ClientMessage.Ping(1), 10);
        assertFalse(flood.isReading);
    }

    @Test
    void aClientIsListedFromItsWelcomeUntilItsConnectionEnds() {
        NodeId client = NodeId.of("c1");
        connections.received(new End(), new ClientMessage.Hello(client), 10);
        mailbox.deliver(machine, 10);
        assertEquals(List.of(), connections.clients());
        connections.perform(new NodeEffect.Tell(1, new ClientMessage.Welcome(7, 0, null)));
        assertEquals(List.of(new ConnectedClient(client, "there")), connections.clients());
        connections.perform(new NodeEffect.Disconnect(1, "dropped"));
        assertEquals(List.of(), connections.clients());
    }

    @Test
    void aConnectionKeepsItsNumberEvenIfItOpensBeforeItsClientKnowsIt() {
        End end = new End();
        Message ping = new ClientMessage.Ping(1);
        connections.opened(end);
        connections.began(7, end);
        connections.perform(new NodeEffect.Tell(7, ping));
        connections.perform(new NodeEffect.Tell(7, ping));
        connections.flush();
        connections.closed(end, "reset");
        mailbox.deliver(machine, 10);
        connections.perform(new NodeEffect.Tell(7, ping));
        assertEquals(List.of(new Input.Connected(7, "there", 1), new Input.Disconnected(7, "reset")), inputs);
        assertEquals(List.of(ping, ping, "flush"), end.done);
    }

    @Test
    void theMachineHearsOfAMessageThatIsStillArriving() {
        End slow = new End();
        connections.opened(slow);
        connections.progressed(slow);
        mailbox.deliver(machine, 10);
        assertEquals(new Input.Arrived(1, new BytesFlow(), 0), inputs.get(inputs.size() - 1));
    }
}
