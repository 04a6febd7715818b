package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.NodeId;
import io.sinkron.spi.contract.Note;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClosedPeerTest {
    @Test
    void aPeerIsReportedWhenItsLastConnectionClosesAndNotBefore() throws Exception {
        try (Node node = Node.start("n1");
                RawServer listening = new RawServer()) {
            node.transport.connect(NodeId.of("n2"), listening.address());
            InetSocketAddress address = node.transport.localAddress();
            RawPeer control = RawPeer.admitted(address, "n2", 7, "n1", RawPeer.CONTROL);
            try (RawPeer data = RawPeer.admitted(address, "n2", 7, "n1")) {
                control.close();
                Node.await(
                        "one connection is left", () -> node.transport.stats().connectedIn() == 1);
                // The same thread reads this note, after it has handled the closing.
                data.send(RawPeer.message(Note.of(1, 10)));
                node.next();
                assertNull(node.closed.poll());
            }
            assertEquals("n2/7", node.closed.poll(30, TimeUnit.SECONDS));
        }
    }
}
