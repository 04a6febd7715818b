package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.sinkron.NodeId;
import io.sinkron.runtime.AdapterThreads;
import io.sinkron.spi.Message.Lane;
import io.sinkron.spi.Transport;
import io.sinkron.spi.contract.Note;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LinkTest {
    private static final AtomicInteger SOCKETS_REFUSED = new AtomicInteger();

    /** A socket that the system refuses at first, as when too many files are open. */
    public static final class ScarceSocket extends NioSocketChannel {
        /** Called by Netty. */
        public ScarceSocket() {
            if (SOCKETS_REFUSED.incrementAndGet() <= 3) {
                throw new ChannelException("Too many open files");
            }
        }
    }

    @Test
    void aSocketThatCannotBeCreatedIsTriedAgain() throws Exception {
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Wiring wiring = new Wiring(
                new Sockets(
                        Node.options(),
                        new Loops(group, NioServerSocketChannel.class, ScarceSocket.class, new AdapterThreads()),
                        new DefaultChannelGroup(GlobalEventExecutor.INSTANCE),
                        UnpooledByteBufAllocator.DEFAULT,
                        Optional.empty(),
                        group,
                        group,
                        new Counters(),
                        new QuietLog("n1")),
                new Transport.Context(
                        "cluster", NodeId.of("n1"), 1, new Note.Codec(1), (from, incarnation, message) -> {}),
                new ClusterIdentity(),
                new AtomicLong(1),
                new AtomicReference<>(Hello.NOWHERE));
        Link link = PeerLinks.to(NodeId.of("n2"), wiring).control();
        try (RawServer peer = new RawServer()) {
            link.connectTo(List.of(peer.address()));
            peer.accept(RawPeer.CONTROL).welcome("n2", "n1");
            Node.await(
                    "it is connected",
                    () -> wiring.counters().of(Lane.CONTROL).connectedOut.get() == 1);
            assertTrue(link.isOpen());
        } finally {
            link.close();
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
        }
    }
}
