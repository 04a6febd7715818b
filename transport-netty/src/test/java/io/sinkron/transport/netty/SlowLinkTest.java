package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.spi.Connection;
import io.sinkron.spi.Message.Lane;
import io.sinkron.spi.contract.Note;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long messages on a link that is far slower than the sockets at its ends. */
@Timeout(120)
class SlowLinkTest {
    private static final Note LONG = Note.of(Lane.BULK, 1, 1_000_000);

    @Test
    void shortMessagesOvertakeALongOne() throws Exception {
        try (Node member = Node.start("n1", Client.patient());
                MeteredProxy link = new MeteredProxy(member.transport.localAddress());
                Client client = new Client()) {
            link.allow(10_000);
            client.transport.connect(NettyTransportOptions.text(link.address()));
            Connection atClient = client.ends.nextOpened();
            Connection atMember = member.clients.nextOpened();
            Client.send(atClient, LONG);
            Node.await("bytes flow", () -> member.clients.progress.get() > 0);
            Client.send(atClient, Note.of(Lane.CONTROL, 2, 10));
            Client.send(atClient, Note.of(Lane.DATA, 3, 10));
            link.allow(100_000);
            assertEquals(Note.of(Lane.CONTROL, 2, 10), member.clients.nextNote(atMember));
            assertEquals(Note.of(Lane.DATA, 3, 10), member.clients.nextNote(atMember));
            Node.await("the sender sees them flow", () -> client.ends.progress.get() > 0);
            link.allow(1_000_000);
            assertEquals(LONG, member.clients.nextNote(atMember));
        }
    }

    /** The message fits into the sockets' buffers, so only the receiver can tell that it flows. */
    @Test
    @Tag("slow")
    void aMessageBetweenMembersMayTakeLongerThanTheIdleTimeout() throws Exception {
        NettyTransportOptions options = Client.patient().withKeepAlive(100, 1_500);
        try (Node sender = Node.start("n1", options);
                Node receiver = Node.start("n2", options);
                MeteredProxy link = new MeteredProxy(receiver.transport.localAddress())) {
            link.allow(2_000);
            receiver.transport.connect(sender.id, sender.transport.localAddress());
            sender.transport.connect(receiver.id, link.address());
            Node.await("both lanes are open", () -> sender.transport.stats().connectedOut() == 2);
            Note note = Note.of(1, 40_000);
            sender.send(receiver, note);
            for (int step = 0; step < 20; step++) {
                link.allow(1_500);
                Thread.sleep(100);
            }
            link.allow(100_000);
            assertEquals(note, receiver.next());
        }
    }
}
