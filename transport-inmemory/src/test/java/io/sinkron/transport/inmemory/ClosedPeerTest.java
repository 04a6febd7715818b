package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import io.sinkron.spi.Message;
import io.sinkron.spi.Transport;
import io.sinkron.spi.contract.Note;
import java.io.IOException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClosedPeerTest {
    private final InMemoryNetwork network = new InMemoryNetwork();
    private final LinkedBlockingQueue<String> events = new LinkedBlockingQueue<>();

    private Transport start(String name) throws IOException {
        Transport transport = network.transport(NodeId.of(name));
        transport.start(
                new Transport.Context("cluster", NodeId.of(name), 7, new Note.Codec(1), new Transport.Receiver() {
                    @Override
                    public void received(NodeId from, long incarnation, Message message) {
                        events.add(name + " hears " + from);
                    }

                    @Override
                    public void closed(NodeId node, long incarnation) {
                        events.add(name + " loses " + node + "/" + incarnation);
                    }
                }));
        return transport;
    }

    @Test
    void aClosedPeerIsReportedAfterItsMessagesUnlessItIsCutOff() throws Exception {
        Transport receiver = start("n1");
        try {
            network.cut(NodeId.of("n2"), NodeId.of("n1"));
            start("n2").close();
            try (Transport sender = start("n3")) {
                sender.send(NodeId.of("n1"), Note.of(1, 10));
                sender.flush();
            }
            assertEquals("n1 hears n3", events.poll(30, TimeUnit.SECONDS));
            assertEquals("n1 loses n3/7", events.poll(30, TimeUnit.SECONDS));
        } finally {
            receiver.close();
        }
    }
}
