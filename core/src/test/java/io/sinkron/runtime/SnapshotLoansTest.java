package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A snapshot that the node replaces while backups read it. */
class SnapshotLoansTest {
    private final SnapshotLoans loans = new SnapshotLoans();
    private final AtomicInteger closes = new AtomicInteger();
    private final SnapshotContent content = new SnapshotContent() {
        @Override
        public long size() {
            return 0;
        }

        @Override
        public Bytes read(long offset, int length) {
            return Bytes.EMPTY;
        }

        @Override
        public void close() {
            closes.incrementAndGet();
        }
    };

    private Answer lend() {
        return loans.lend(new StoredSnapshot(1, 1, 0, Bytes.EMPTY, content), "test", 0);
    }

    private InputStream backup() {
        return ((SnapshotLoans.Loan) lend()).backup();
    }

    @Test
    void theLastReaderClosesAReplacedSnapshot() throws IOException {
        InputStream first = backup();
        InputStream second = backup();
        loans.close(content);
        first.close();
        assertEquals(0, closes.get());
        second.close();
        assertEquals(1, closes.get());
    }

    @Test
    void aSnapshotWithoutReadersStaysOpenUntilItIsReplaced() throws IOException {
        backup().close();
        assertEquals(0, closes.get());
        loans.close(content);
        assertEquals(1, closes.get());
    }

    @Test
    void theNumberOfOpenBackupsIsBounded() throws IOException {
        List<InputStream> open =
                Stream.generate(this::backup).limit(SnapshotLoans.MAX_OPEN).toList();
        assertInstanceOf(Refusal.Overloaded.class, lend());
        open.get(0).close();
        assertInstanceOf(SnapshotLoans.Loan.class, lend());
    }
}
