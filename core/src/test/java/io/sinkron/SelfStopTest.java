package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.Message;
import io.sinkron.spi.Transport;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A node that must not go on stops by itself, and says why. */
@Timeout(60)
class SelfStopTest {
    private static final class SilentTransport implements Transport {
        private volatile Context context;

        @Override
        public void start(Context started) {
            context = started;
        }

        @Override
        public void send(NodeId to, Message message) {}

        @Override
        public void flush() {}

        @Override
        public void close() {}

        @Override
        public void configure(NodeId self, Map<NodeId, String> members) {}

        @Override
        public void peers(Map<NodeId, String> addresses) {}

        @Override
        public void belongsTo(long clusterId) {}

        @Override
        public void featureLevelIs(int level) {}

        @Override
        public void renumbered(long incarnation) {}
    }

    private final Logger log = (Logger) LoggerFactory.getLogger("io.sinkron.runtime");

    @BeforeEach
    void hideTheExpectedError() {
        log.setLevel(Level.OFF);
    }

    @AfterEach
    void showErrors() {
        log.setLevel(null);
    }

    private static void assertStopsWith(String reason, Sinkron node) {
        ExecutionException stopped = assertThrows(ExecutionException.class, node.whenStopped()::get);
        assertTrue(stopped.getMessage().contains(reason), stopped::getMessage);
    }

    @Test
    void aNodeStopsIfACopyHasTakenItsPlace() throws Exception {
        SilentTransport transport = new SilentTransport();
        try (Sinkron node =
                Sinkron.builder().node("n1").volatileLog().transport(transport).start()) {
            node.awaitReady(Duration.ofSeconds(30));
            node.queue("q", Codec.utf8()).send("m");
            transport.context.receiver().outnumbered(transport.context.incarnation() + 1);
            assertStopsWith("has taken its place", node);
        }
    }

    @Test
    void aNodeStopsAtACommandOfALaterRelease(@TempDir Path directory) throws Exception {
        try (Sinkron node =
                Sinkron.builder().node("n1").dataDirectory(directory).start()) {
            node.awaitReady(Duration.ofSeconds(30));
        }
        try (FileLogStore store = new FileLogStore(FileDisk.open(directory), FileLogOptions.DEFAULT)) {
            long index = store.recover().headers().lastIndex();
            LogEntry last = store.read(index, index).get(0);
            LogEntry unknown = new LogEntry(
                    index + 1,
                    last.term(),
                    last.stampMillis(),
                    LogEntry.Kind.COMMAND,
                    Bytes.utf8("of a later release"));
            store.append(new LogBatch(Optional.empty(), 0, List.of(unknown)));
            store.sync();
        }
        try (Sinkron node =
                Sinkron.builder().node("n1").dataDirectory(directory).start()) {
            assertStopsWith("a command that this release doesn't know", node);
        }
    }
}
