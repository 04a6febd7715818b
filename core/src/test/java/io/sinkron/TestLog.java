package io.sinkron;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.sinkron.logging.LogWriter;
import io.sinkron.runtime.Waits;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Collects the events of a logger and of those below it until it is closed. It can block as a full pipe does. */
public final class TestLog extends UnsynchronizedAppenderBase<ILoggingEvent> implements AutoCloseable {
    private final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final Level before;
    private volatile CompletableFuture<Void> unblocked = CompletableFuture.completedFuture(null);

    /** Begins to collect the events of this level and above. */
    public TestLog(String name, Level level) {
        awaitWritten();
        logger = (Logger) LoggerFactory.getLogger(name);
        before = logger.getLevel();
        logger.setLevel(level);
        logger.setAdditive(false);
        start();
        logger.addAppender(this);
    }

    /** Waits until the backend has got all lines that the nodes' own threads have logged so far. */
    public static void awaitWritten() {
        CompletableFuture<Void> written = new CompletableFuture<>();
        LogWriter.submit(() -> written.complete(null), true);
        Waits.join(written);
    }

    /** Blocks every thread that logs, until {@link #events} or {@link #close} is called. */
    public void block() {
        unblocked = new CompletableFuture<>();
    }

    @Override
    protected void append(ILoggingEvent event) {
        event.prepareForDeferredProcessing();
        event.getCallerData();
        Waits.join(unblocked);
        events.add(event);
    }

    /** Ends the blocking, and returns the events so far that contain a text. */
    public List<ILoggingEvent> events(String text) {
        unblocked.complete(null);
        awaitWritten();
        return events.stream()
                .filter(event -> event.getFormattedMessage().contains(text))
                .toList();
    }

    @Override
    public void close() {
        unblocked.complete(null);
        awaitWritten();
        logger.detachAppender(this);
        logger.setAdditive(true);
        logger.setLevel(before);
    }
}
