package io.sinkron.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The owner of a directory, and the number of its next start. */
class OwnerTest {
    @TempDir
    private Path directory;

    private LogStore store(String owner) throws IOException {
        return new FileLogStore(FileDisk.open(directory), FileLogOptions.ofSegmentBytes(1 << 20), 10).ownedBy(owner);
    }

    @Test
    void aDirectoryOfAnotherNodeIsRefusedAndNotChanged() throws Exception {
        try (LogStore first = store("node 'n1'")) {
            assertEquals(10, first.recover().incarnation());
        }
        try (LogStore swapped = store("node 'n2'")) {
            IOException foreign = assertThrows(ForeignDirectoryException.class, swapped::recover);
            assertTrue(foreign.getMessage().contains("belongs to node 'n1', this is node 'n2'"), foreign.getMessage());
        }
        try (LogStore again = store("node 'n1'")) {
            assertEquals(11, again.recover().incarnation());
        }
    }

    @Test
    void anOutdatedIncarnationContinuesWithAGreaterNumber() throws Exception {
        try (LogStore first = store("node 'n1'")) {
            first.recover();
            assertEquals(5_001, first.outnumber(5_000));
            assertEquals(5_002, first.outnumber(40));
            first.append(new LogBatch(Optional.of(new HardState(3, Optional.empty(), 0, 0)), 0, List.of()));
            first.sync();
        }
        try (LogStore next = store("node 'n1'")) {
            LogStore.Recovered recovered = next.recover();
            assertEquals(5_003, recovered.incarnation());
            assertEquals(3, recovered.hardState().term());
        }
    }

    @Test
    void theNextStartSkipsAsManyNumbersAsTheCallerDraws() throws Exception {
        try (FileLogStore blank = new FileLogStore(FileDisk.open(directory), FileLogOptions.DEFAULT, 10)) {
            assertEquals(10, blank.skippingStarts(700).recover().incarnation());
        }
        try (FileLogStore next = new FileLogStore(FileDisk.open(directory), FileLogOptions.DEFAULT, 10)) {
            assertEquals(711, next.skippingStarts(700).recover().incarnation());
        }
    }
}
