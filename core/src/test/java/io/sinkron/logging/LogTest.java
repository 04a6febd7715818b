package io.sinkron.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.sinkron.FullHeapError;
import io.sinkron.Jvm;
import io.sinkron.TestLog;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(20)
class LogTest {
    private final TestLog backend = new TestLog("io.sinkron", Level.INFO);
    private final Log log = Log.of(LogTest.class);

    @AfterEach
    void close() {
        backend.close();
    }

    @Test
    void aCallerWritesItsOwnLinesAsSlf4jWould() {
        log.warn("caller {} of {}", 1, null, new IllegalStateException("cause"));
        log.debug("caller is quiet");
        log.info("caller {}", 2);

        List<ILoggingEvent> events = backend.events("caller");
        assertEquals(List.of("[WARN] caller 1 of null", "[INFO] caller 2"), texts(events));
        ILoggingEvent first = events.get(0);
        assertEquals("caller {} of {}", first.getMessage());
        assertEquals("cause", first.getThrowableProxy().getMessage());
        assertEquals(Thread.currentThread().getName(), first.getThreadName());
        assertEquals(LogTest.class.getName(), first.getLoggerName());
        assertEquals(LogTest.class.getName(), first.getCallerData()[0].getClassName());
        assertNull(events.get(1).getThrowableProxy());
    }

    @Test
    void aServingThreadGoesOnWhileTheBackendBlocksAndItsLinesKeepTheirOrderAndArguments() {
        StringBuilder state = new StringBuilder();
        backend.block();
        ServingThreads.run(() -> IntStream.range(0, 3).forEach(i -> log.info("serves {}", state.append(i))));
        assertEquals(
                List.of("[INFO] serves 0", "[INFO] serves 01", "[INFO] serves 012"), texts(backend.events("serves")));
    }

    @Test
    void aFloodOfWarningsLeavesRoomForAnError() {
        backend.block();
        ServingThreads.run(() -> {
            IntStream.range(0, 2 * LogWriter.MAX_LINES).forEach(i -> log.warn("flood"));
            log.error("the reason");
        });
        assertEquals(List.of("[ERROR] the reason"), texts(backend.events("the reason")));
        // The writer may have taken one more line before it blocked.
        assertTrue(backend.events("flood").size() <= LogWriter.MAX_LINES + 1);
    }

    @Test
    void aLineThatFailsIsCountedAndThrowsNothing() {
        log.warn("never written", new FullHeapError());
        assertEquals(List.of(), backend.events("never written"));
        assertEquals(1, backend.events("has dropped 1 log messages").size());
    }

    @Test
    @Tag("slow")
    void linesThatWaitAreWrittenBeforeTheProcessExits(@TempDir Path folder) throws Exception {
        Path written = folder.resolve("written");
        Jvm.assertSucceeds(LogTest.class, List.of(), written.toString());
        assertTrue(Files.exists(written));
    }

    /** Exits while a slow backend is writing a line. */
    public static void main(String[] arguments) throws IOException {
        Path written = Path.of(arguments[0]);
        File line = Files.createFile(written.resolveSibling("line")).toFile();
        File target = written.toFile();
        LogWriter.submit(
                () -> {
                    LockSupport.parkNanos(50_000_000);
                    assertTrue(line.renameTo(target));
                },
                false);
    }

    private static List<String> texts(List<ILoggingEvent> events) {
        return events.stream()
                .map(event -> "[" + event.getLevel() + "] " + event.getFormattedMessage())
                .toList();
    }
}
