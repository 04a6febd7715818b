package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.spi.LogStore;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.VolatileLogStore;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The limits that follow from the room for the log. */
class LogSpaceTest {
    private static final long MEBIBYTE = 1 << 20;
    private static final NodeLimits GIVEN = NodeLimits.DEFAULT;

    private static NodeLimits on(long volumeBytes) {
        return new LogSpace.OfDirectory(Path.of("unused"), volumeBytes, FileLogOptions.fitting(volumeBytes))
                .fit(GIVEN, RaftOptions.DEFAULT);
    }

    @Test
    void aSmallVolumeGetsEarlierSnapshotsAndAShorterLog() {
        assertEquals(GIVEN, on(100_000 * MEBIBYTE));
        assertEquals(256 * MEBIBYTE, on(1_024 * MEBIBYTE).maxLogBytes());
        NodeLimits small = on(16 * MEBIBYTE);
        assertEquals(2 * MEBIBYTE, small.snapshotAfterBytes());
        assertEquals(FileLogOptions.fitting(16 * MEBIBYTE).longestCommandBytes(), small.maxCommandBytes());
    }

    @Test
    void aVolatileLogSharesTheHeapWithTheState() {
        long heap = Runtime.getRuntime().maxMemory();
        NodeLimits unbounded = GIVEN.withMaxLogBytes(Long.MAX_VALUE).withSnapshotAfterBytes(Long.MAX_VALUE);
        LogSpace inMemory = new LogSpace.OfStore(new VolatileLogStore(1));
        assertEquals(heap / 8, inMemory.stateBudgetBytes());
        assertEquals(heap / 16, inMemory.fit(unbounded, RaftOptions.DEFAULT).snapshotAfterBytes());
        LogSpace foreign = new LogSpace.OfStore((LogStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LogStore.class}, (proxy, method, arguments) -> null));
        assertEquals(heap / 4, foreign.stateBudgetBytes());
        assertEquals(unbounded, foreign.fit(unbounded, RaftOptions.DEFAULT));
    }
}
