package io.sinkron.wal;

import static io.sinkron.spi.contract.LogStoreContract.entries;
import static io.sinkron.spi.contract.LogStoreContract.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.NodeId;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.contract.InMemory;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server id of a disk and the number of the start, which distinguish a lost disk from a restart. */
class IdentityTest {
    private static final FileLogOptions OPTIONS = FileLogOptions.ofSegmentBytes(LogDirectory.SEGMENT_BYTES);

    @TempDir
    Path directory;

    private LogDirectory log;

    @BeforeEach
    void open() {
        log = new LogDirectory(directory);
    }

    private LogStore.Recovered start(long firstIncarnation) throws IOException {
        try (LogStore store = new FileLogStore(FileDisk.open(directory), OPTIONS, firstIncarnation)) {
            return InMemory.of(store.recover());
        }
    }

    private static LogBatch identified(long term, String vote, long identity) {
        HardState state = new HardState(term, Optional.ofNullable(vote).map(NodeId::of), identity, 0);
        return new LogBatch(Optional.of(state), 0, List.of());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 1_790_000_000_000L, Long.MAX_VALUE})
    void theIdentityIsRecoveredExactly(long identity) throws IOException {
        log.run(store -> {
            store.append(identified(3, "n2", identity));
            store.sync();
        });
        HardState expected = new HardState(3, Optional.of(NodeId.of("n2")), identity, 0);
        assertEquals(expected, log.reopened().hardState());
        assertEquals(expected, log.reopened().hardState());
    }

    @Test
    void theHeadOfEachSegmentRepeatsTheIdentity() throws IOException {
        log.run(store -> {
            store.append(identified(1, null, 77));
            store.append(entries(1, 200, 1));
            store.saveSnapshot(snapshot(200, 1), 200);
        });
        assertEquals(
                0, log.names().stream().filter(SegmentFiles.name(1)::equals).count(), "segment 1 is still there");
        assertEquals(77, log.reopened().hardState().identity());
    }

    // covers raft BUG-65: An empty disk has an identity of its own
    @Test
    void aBlankDirectoryStartsWithTheNumberItIsGiven() throws IOException {
        assertEquals(1_790_000_000_000L, start(1_790_000_000_000L).incarnation());
    }

    @Test
    void aUsedDirectoryKeepsCountingIncarnations() throws IOException {
        assertEquals(500, start(500).incarnation());
        assertEquals(501, start(1).incarnation());
        assertEquals(502, start(9_000).incarnation());
        assertEquals(503, log.reopened().incarnation());
    }

    // covers raft W11: A node whose disk was emptied is another server
    @Test
    void anEmptiedDirectoryGetsANewServerId() throws IOException {
        start(500);
        for (String name : log.names()) {
            log.delete(name);
        }
        LogStore.Recovered again = start(900);
        assertEquals(900, again.incarnation());
        assertEquals(HardState.INITIAL, again.hardState());
    }

    @Test
    void anInterruptedFirstStartDoesNotCount() throws IOException {
        start(500);
        List<LogDirectory.Located> records = log.records(1);
        assertEquals(RecordType.INCARNATION, records.get(1).type());
        log.zero(SegmentFiles.name(1), records.get(1).offset(), LogDirectory.SEGMENT_BYTES);
        assertEquals(900, start(900).incarnation());
        assertEquals(901, start(900).incarnation());
    }

    @Test
    void incarnationsBeginAtOne() throws IOException {
        FileDisk disk = FileDisk.open(directory);
        assertThrows(IllegalArgumentException.class, () -> new FileLogStore(disk, OPTIONS, 0));
    }
}
