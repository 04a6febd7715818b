package io.sinkron.spi.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.EntryHeaders;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.MemorySnapshot;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The further contract of a {@link LogStore} that survives a restart. Crashes are the business of the store's own tests. */
public abstract class DurableLogStoreContract extends LogStoreContract {
    /** A test's use of an open store. */
    private interface Use {
        void with(LogStore store) throws Exception;
    }

    private LogStore.Recovered run(Use use) throws Exception {
        try (LogStore store = open()) {
            LogStore.Recovered recovered = InMemory.of(store.recover());
            use.with(store);
            return recovered;
        }
    }

    private LogStore.Recovered reopened() throws Exception {
        return run(store -> {});
    }

    @Test
    void everyStartIsANewIncarnation() throws Exception {
        long last = 0;
        for (int start = 0; start < 5; start++) {
            long incarnation = reopened().incarnation();
            assertTrue(incarnation > last, incarnation + " after " + last);
            last = incarnation;
        }
    }

    @Test
    void aRestartSeesTermVoteAndEntriesExactly() throws Exception {
        List<LogEntry> entries = List.of(
                new LogEntry(1, 3, -5, LogEntry.Kind.NOOP, Bytes.EMPTY),
                new LogEntry(2, 3, 7, LogEntry.Kind.CONFIG, Bytes.utf8("members")),
                new LogEntry(3, 4, Long.MAX_VALUE, LogEntry.Kind.COMMAND, Bytes.wrap(new byte[3000])));
        run(store -> {
            store.append(new LogBatch(Optional.of(state(4, "n2")), 0, entries));
            store.sync();
        });
        LogStore.Recovered recovered = reopened();
        assertEquals(state(4, "n2"), recovered.hardState());
        assertEquals(entries, recovered.entries());
    }

    @Test
    void aNewTermForgetsTheVote() throws Exception {
        run(store -> {
            store.append(hardState(4, "n2"));
            store.append(hardState(5, null));
            store.sync();
        });
        assertEquals(state(5, null), reopened().hardState());
    }

    // covers raft W20: Truncated entries don't return
    // covers raft BUG-64: A truncation isn't recorded
    @Test
    void truncatedEntriesNeverRiseAgain() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            store.sync();
            store.append(truncate(8, entries(1, 0, 1)));
            store.sync();
        });
        assertEquals(list(1, 7, 1), reopened().entries());
        run(store -> {
            store.append(entries(8, 9, 2));
            store.sync();
        });
        List<LogEntry> expected = new ArrayList<>(list(1, 7, 1));
        expected.addAll(list(8, 9, 2));
        assertEquals(expected, reopened().entries());
    }

    @Test
    void theWholeLogIsReadableAfterARestart() throws Exception {
        run(store -> {
            for (int batch = 0; batch < 40; batch++) {
                store.append(entries(1 + 50L * batch, 50 + 50L * batch, 1 + batch / 10));
            }
            store.append(truncate(1_991, entries(1_991, 2_000, 5)));
            store.sync();
        });
        try (LogStore store = open()) {
            EntryHeaders headers = store.recover().headers();
            assertEquals(0, headers.baseIndex());
            assertEquals(2_000, headers.lastIndex());
            for (long index = 1; index <= 2_000; index++) {
                LogEntry entry = entry(index, index > 1_990 ? 5 : 1 + (index - 1) / 500);
                assertEquals(entry.term(), headers.termAt(index));
                assertEquals(entry.stampMillis(), headers.stampAt(index));
                assertEquals(entry.payload().size(), headers.payloadBytes(index - 1, index));
                if (index % 97 == 0) {
                    assertEquals(List.of(entry), store.read(index, index));
                }
            }
            assertEquals(2_000, store.read(1, 2_000).size());
        }
    }

    @Test
    void anIndexThatIsRewrittenInThreeTermsHasTheLastOne() throws Exception {
        run(store -> {
            store.append(entries(1, 3, 1));
            store.append(truncate(2, entries(2, 3, 2)));
            store.append(truncate(2, entries(2, 2, 3)));
            store.sync();
        });
        assertEquals(List.of(entry(1, 1), entry(2, 3)), reopened().entries());
    }

    @Test
    void aSnapshotKeepsTheEntriesBehindItAndTheTail() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            store.sync();
            store.saveSnapshot(snapshot(15, 1), 10);
        });
        LogStore.Recovered recovered = reopened();
        assertEquals(Optional.of(snapshot(15, 1)), recovered.snapshot());
        long first = recovered.entries().get(0).index();
        assertTrue(first <= 11, "the tail after 10 is kept, first is " + first);
        assertEquals(list(first, 20, 1), recovered.entries());
    }

    @Test
    void theNewestSnapshotWins() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            store.saveSnapshot(snapshot(5, 1), 5);
            store.saveSnapshot(snapshot(15, 1), 15);
        });
        assertEquals(Optional.of(snapshot(15, 1)), reopened().snapshot());
    }

    @Test
    void aSnapshotThatWasWrittenBesideTheLogIsThereOnceItIsSaved() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            InMemory.written(store, snapshot(15, 1));
            store.append(entries(21, 22, 1));
            store.sync();
        });
        assertEquals(Optional.empty(), reopened().snapshot(), "it wasn't saved");
        run(store -> {
            store.saveSnapshot(InMemory.written(store, snapshot(15, 1)), 10);
        });
        LogStore.Recovered recovered = reopened();
        assertEquals(Optional.of(snapshot(15, 1)), recovered.snapshot());
        assertEquals(entry(22, 1), recovered.entries().get(recovered.entries().size() - 1));
    }

    @Test
    void aSavedSnapshotIsIndependentOfOtherWrites() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            StoredSnapshot other = new StoredSnapshot(
                    15, 1, 15_000, Bytes.utf8("config"), MemorySnapshot.of(Bytes.utf8("another state")));
            InMemory.written(store, other);
            store.saveSnapshot(snapshot(15, 1), 15);
        });
        assertEquals(Optional.of(snapshot(15, 1)), reopened().snapshot());
        run(store -> {
            StoredSnapshot later = InMemory.written(store, snapshot(19, 1));
            StoredSnapshot earlier = InMemory.written(store, snapshot(18, 1));
            store.saveSnapshot(earlier, 17);
            store.saveSnapshot(later, 17);
        });
        assertEquals(Optional.of(snapshot(19, 1)), reopened().snapshot());
    }

    @Test
    void aSnapshotThatTheLogDoesNotReachEmptiesIt() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            store.saveSnapshot(snapshot(100, 2), 100);
            store.append(entries(101, 103, 2));
            store.sync();
        });
        LogStore.Recovered recovered = reopened();
        assertEquals(Optional.of(snapshot(100, 2)), recovered.snapshot());
        assertEquals(list(101, 103, 2), recovered.entries());
    }

    @Test
    void aSnapshotThatTheLogDisagreesWithEmptiesIt() throws Exception {
        run(store -> {
            store.append(entries(1, 20, 1));
            store.saveSnapshot(snapshot(10, 2), 10);
            store.append(entries(11, 12, 2));
            store.sync();
        });
        assertEquals(list(11, 12, 2), reopened().entries());
    }

    @Test
    void anEmptyLogContinuesAfterItsSnapshot() throws Exception {
        run(store -> {
            store.saveSnapshot(snapshot(50, 7), 50);
            store.append(entries(51, 52, 7));
            store.sync();
        });
        assertEquals(list(51, 52, 7), reopened().entries());
    }

    @Test
    void aLargeSnapshotIsRestoredCompletely() throws Exception {
        byte[] state = new byte[3_000_000];
        for (int i = 0; i < state.length; i++) {
            state[i] = (byte) (i * 31 >> 3);
        }
        StoredSnapshot large = new StoredSnapshot(9, 1, 5, Bytes.utf8("config"), MemorySnapshot.of(Bytes.wrap(state)));
        run(store -> store.saveSnapshot(large, 9));
        LogStore.Recovered recovered = run(store -> {
            SnapshotContent content = InMemory.written(store, large).state();
            for (int offset : new int[] {0, 1, 65_535, 65_536, 1_000_000, 2_999_990}) {
                for (int length : new int[] {0, 1, 10, state.length - offset}) {
                    assertEquals(
                            Bytes.wrap(Arrays.copyOfRange(state, offset, Math.min(state.length, offset + length))),
                            content.read(offset, Math.min(length, state.length - offset)));
                }
            }
        });
        assertEquals(Optional.of(large), recovered.snapshot());
    }

    @Test
    void manyBatchesComeBackInOrder() throws Exception {
        run(store -> {
            for (int batch = 0; batch < 60; batch++) {
                store.append(entries(batch * 20 + 1, batch * 20 + 20, 1 + batch / 10));
                if (batch % 7 == 0) {
                    store.sync();
                }
            }
            store.sync();
        });
        List<LogEntry> expected = new ArrayList<>();
        for (int batch = 0; batch < 60; batch++) {
            expected.addAll(list(batch * 20 + 1, batch * 20 + 20, 1 + batch / 10));
        }
        assertEquals(expected, reopened().entries());
    }

    @Test
    void aSecondStoreOnTheSameDataIsRefusedWithoutDisturbingTheFirst() throws Exception {
        LogStore.Recovered ignored = run(first -> {
            LogStore second = open();
            assertThrows(IOException.class, second::recover);
            second.close();
            LogStore third = open();
            assertThrows(IOException.class, third::recover, "closing the refused one must not free the lock");
            third.close();
            first.append(entries(1, 2, 1));
            first.sync();
        });
        assertTrue(ignored.entries().isEmpty());
        assertEquals(list(1, 2, 1), reopened().entries());
    }

    @Test
    void aBatchWithAGapIsRefusedAndTheStoreStaysUsable() throws Exception {
        run(store -> {
            store.append(hardState(5, null));
            store.append(hardState(5, "n2"));
            store.append(entries(1, 10, 5));
            store.saveSnapshot(snapshot(4, 5), 2);
            assertRefused(store, entries(12, 12, 5));
            assertRefused(store, entries(10, 10, 5));
            assertRefused(store, entries(11, 11, 4));
            assertRefused(store, new LogBatch(Optional.empty(), 0, List.of(entry(11, 5), entry(13, 5))));
            assertRefused(store, hardState(4, "n1"));
            assertRefused(store, hardState(5, "n1"));
            assertRefused(store, hardState(5, null));
            assertRefused(store, truncate(12, entries(1, 0, 1)));
            assertRefused(store, truncate(4, entries(1, 0, 1)));
            assertRefused(store, truncate(-1, entries(1, 0, 1)));
            assertThrows(IllegalArgumentException.class, () -> store.saveSnapshot(snapshot(4, 5), 4));
            assertThrows(IllegalArgumentException.class, () -> store.saveSnapshot(snapshot(6, 5), 7));
            store.append(entries(11, 11, 5));
            store.sync();
        });
        LogStore.Recovered recovered = reopened();
        assertEquals(state(5, "n2"), recovered.hardState());
        assertEquals(entry(11, 5), recovered.entries().get(recovered.entries().size() - 1));
    }

    private static void assertRefused(LogStore store, LogBatch batch) {
        assertThrows(IllegalArgumentException.class, () -> store.append(batch));
    }
}
