package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.node.NodeLimits;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node whose log store takes as long as the test wants to write a snapshot. */
@Tag("slow")
@Timeout(30)
class SnapshotWritingTest {
    private static final int SNAPSHOT_AFTER_BYTES = 20_000;
    private static final int MESSAGE_BYTES = 1_000;

    private final CountDownLatch isWriting = new CountDownLatch(1);
    private final CountDownLatch isAllowed = new CountDownLatch(1);
    private final BlockingQueue<StoredSnapshot> written = new LinkedBlockingQueue<>();
    private final BlockingQueue<StoredSnapshot> saved = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> errors = new LinkedBlockingQueue<>();

    private final LogStore log = new LogStore() {
        private final LogStore inner = new VolatileLogStore(1);

        @Override
        public Recovered recover() throws IOException {
            return inner.recover();
        }

        @Override
        public void append(LogBatch batch) throws IOException {
            inner.append(batch);
        }

        @Override
        public void sync() throws IOException {
            inner.sync();
        }

        @Override
        public SnapshotSink newSnapshot() throws IOException {
            return new SlowSink(inner.newSnapshot());
        }

        @Override
        public void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) throws IOException {
            saved.add(snapshot);
            inner.saveSnapshot(snapshot, freeUpTo);
        }

        @Override
        public List<LogEntry> read(long from, long to) throws IOException {
            return inner.read(from, to);
        }

        @Override
        public void close() throws IOException {
            inner.close();
        }

        @Override
        public long outnumber(long latest) {
            return latest + 1;
        }
    };

    private final class SlowSink implements SnapshotSink {
        private final SnapshotSink inner;

        SlowSink(SnapshotSink inner) {
            this.inner = inner;
        }

        @Override
        public void append(Bytes piece) throws IOException {
            inner.append(piece);
        }

        @Override
        public StoredSnapshot finish(long index, long term, long stampMillis, Bytes config) throws IOException {
            isWriting.countDown();
            try {
                isAllowed.await();
            } catch (InterruptedException e) {
                throw new InterruptedIOException("broken off");
            }
            if (!errors.isEmpty()) {
                throw new IOException(errors.remove());
            }
            StoredSnapshot snapshot = inner.finish(index, term, stampMillis, config);
            written.add(snapshot);
            return snapshot;
        }

        @Override
        public void discard() throws IOException {
            inner.discard();
        }
    }

    /** A cluster of one, so that every command waits for this log. */
    private Sinkron startAndFillTheLog() throws Exception {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .logStore(log)
                .limits(NodeLimits.DEFAULT.withSnapshotAfterBytes(SNAPSHOT_AFTER_BYTES))
                .start();
        node.whenReady().toCompletableFuture().get(10, TimeUnit.SECONDS);
        send(node, 2 * SNAPSHOT_AFTER_BYTES / MESSAGE_BYTES);
        isWriting.await();
        return node;
    }

    private static void send(Sinkron node, int messages) {
        for (int i = 0; i < messages; i++) {
            node.queue("q", Codec.bytes()).send(new byte[MESSAGE_BYTES]);
        }
    }

    @Test
    void commandsAreCommittedWhileTheSnapshotIsWritten() throws Exception {
        try (Sinkron node = startAndFillTheLog()) {
            send(node, 10);
            assertTrue(saved.isEmpty());
            isAllowed.countDown();
            StoredSnapshot first = saved.take();
            assertEquals(written.take(), first);
        }
    }

    @Test
    void aSnapshotThatCannotBeWrittenIsTriedAgainWhenTheLogHasGrown() throws Exception {
        try (Sinkron node = startAndFillTheLog()) {
            errors.add("No space left on device");
            isAllowed.countDown();
            while (saved.isEmpty()) {
                send(node, 1);
            }
            assertTrue(errors.isEmpty());
            assertEquals(written.take(), saved.take());
        }
    }

    @Test
    void aNodeThatIsClosedBreaksTheWritingOffAndThatIsNoFailure() throws Exception {
        Sinkron node = startAndFillTheLog();
        node.close();
        node.whenStopped().toCompletableFuture().get(10, TimeUnit.SECONDS);
        assertTrue(written.isEmpty());
        assertTrue(saved.isEmpty());
    }
}
