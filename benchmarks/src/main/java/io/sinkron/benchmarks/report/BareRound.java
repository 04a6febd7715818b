package io.sinkron.benchmarks.report;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/**
 * The least that a durable command of three nodes costs: one thread sends to two others over loopback TCP, all three
 * sync 4 KiB, and the first answer counts. For one caller only.
 */
@NullMarked
public final class BareRound implements Contender {
    private static final int BLOCK_BYTES = 4_096;
    private static final int BLOCKS = 1_024;

    private final Selector selector = Selector.open();
    private final Log log = new Log();
    private final List<Follower> followers = new ArrayList<>();
    private final ByteBuffer bytes = ByteBuffer.allocateDirect(BLOCK_BYTES);
    private final int roundsEach;
    private long rounds;

    /** A file whose blocks exist, so that a sync writes no metadata. */
    private static final class Log implements Closeable {
        private final FileChannel file = FileChannel.open(
                Files.createTempFile("sinkron-round", ""),
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        private final ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES);
        private long blocks;

        Log() throws IOException {
            for (int i = 0; i < BLOCKS; i++) {
                file.write(block.clear());
            }
            file.force(true);
        }

        void sync() throws IOException {
            file.write(block.clear(), blocks++ % BLOCKS * BLOCK_BYTES);
            file.force(false);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** The sender's end of a connection. A round is one byte in each direction. */
    private static final class Follower {
        private final SocketChannel channel;
        private long answered;

        Follower(SocketChannel channel) {
            this.channel = channel;
        }
    }

    /** Starts the two other threads, for operations of this many rounds. */
    public BareRound(int roundsEach) throws IOException {
        this.roundsEach = roundsEach;
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            for (int i = 0; i < 2; i++) {
                SocketChannel near = SocketChannel.open(server.getLocalAddress());
                near.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
                near.register(selector, SelectionKey.OP_READ);
                followers.add(new Follower(near));
                SocketChannel far = server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true);
                new Thread(() -> follow(far), "follower-" + i).start();
            }
        }
    }

    /** A follower that has fallen behind answers all open rounds with one sync, as a node would. */
    private static void follow(SocketChannel channel) {
        ByteBuffer asked = ByteBuffer.allocateDirect(BLOCK_BYTES);
        try (channel;
                Log own = new Log()) {
            while (channel.read(asked.clear()) > 0) {
                own.sync();
                channel.write(asked.flip());
            }
        } catch (IOException e) {
            System.err.println("a follower of the bare round ended: " + e);
        }
    }

    @Override
    public CompletionStage<?> operate(long number) throws IOException {
        for (int i = 0; i < roundsEach; i++) {
            round();
        }
        return DONE;
    }

    private void round() throws IOException {
        rounds++;
        for (Follower follower : followers) {
            follower.channel.write(bytes.clear().limit(1));
        }
        log.sync();
        while (!isAnswered()) {
            selector.select(key -> {});
        }
    }

    private boolean isAnswered() throws IOException {
        for (Follower follower : followers) {
            int read = follower.channel.read(bytes.clear());
            if (read < 0) {
                throw new EOFException("a follower of the bare round closed its connection");
            }
            follower.answered += read;
        }
        return followers.stream().anyMatch(follower -> follower.answered == rounds);
    }

    @Override
    public void close() throws IOException {
        selector.close();
        for (Follower follower : followers) {
            follower.channel.close();
        }
        log.close();
    }
}
