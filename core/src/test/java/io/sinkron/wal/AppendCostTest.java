package io.sinkron.wal;

import static io.sinkron.spi.contract.LogStoreContract.entries;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.sinkron.spi.LogBatch;
import io.sinkron.wal.RecordFormat.RecordType;
import io.sinkron.wal.SegmentWriter.RecordBuffer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The costs of an append that would grow unnoticed. */
class AppendCostTest {
    private static final int BATCHES = 200;
    private static final int ENTRIES = 100;

    @TempDir
    Path directory;

    /** Otherwise the operating system reads the block first, if it has left the page cache. */
    @Test
    void theFirstWriteToABlockFillsIt() {
        RecordBuffer buffer = new RecordBuffer(1 << 20);
        int filledTo = 0;
        for (int index = 1; index <= 100; index++) {
            byte[] payload = new byte[index % 10 == 0 ? 5_000 : 200];
            Arrays.fill(payload, (byte) 1);
            buffer.begin(RecordType.ENTRY, 0, index, 1, payload.length).put(payload);
            buffer.end();
            buffer.commit();
            int from = buffer.drainOffset();
            int end = buffer.offset();
            ByteBuffer written = buffer.drain();
            if (end > filledTo) {
                filledTo = from + written.remaining();
                assertEquals(0, filledTo % FileLogOptions.BLOCK_BYTES);
                assertTrue(filledTo - end < FileLogOptions.BLOCK_BYTES, "a block without records was written");
                assertEquals(ByteBuffer.allocate(filledTo - end), written.position(end - from));
            } else {
                assertEquals(end - from, written.remaining());
            }
            buffer.drained();
            assertEquals(end, buffer.offset());
        }
    }

    @Test
    void appendingAllocatesNothingPerEntry() throws IOException {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (FileLogStore store = new FileLogStore(FileDisk.open(directory), new FileLogOptions(16 << 20, 1 << 20))) {
            store.recover();
            List<LogBatch> batches = new ArrayList<>();
            for (int i = 0; i < 2 * BATCHES; i++) {
                batches.add(entries(1 + i * ENTRIES, (i + 1) * ENTRIES, 1));
            }
            long thread = Thread.currentThread().threadId();
            long before = 0;
            for (int i = 0; i < 2 * BATCHES; i++) {
                if (i == BATCHES) {
                    before = threads.getThreadAllocatedBytes(thread);
                }
                store.append(batches.get(i));
            }
            long perEntry = (threads.getThreadAllocatedBytes(thread) - before) / (BATCHES * ENTRIES);
            assertTrue(perEntry <= 4, perEntry + " bytes an entry");
        }
    }
}
