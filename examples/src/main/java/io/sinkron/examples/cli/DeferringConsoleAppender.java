package io.sinkron.examples.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.sinkron.logging.LogWriter;
import io.sinkron.logging.ServingThreads;
import org.jspecify.annotations.NullMarked;

/**
 * The server's console appender. Netty and Lettuce log directly on the network threads, which would stall if nobody
 * read the server's output. This appender passes their lines to the {@link LogWriter}, as Sinkron's own loggers do.
 */
@NullMarked
public final class DeferringConsoleAppender extends ConsoleAppender<ILoggingEvent> {
    /** Called by Logback. */
    public DeferringConsoleAppender() {}

    @Override
    public void doAppend(ILoggingEvent event) {
        if (ServingThreads.isCurrent()) {
            event.prepareForDeferredProcessing();
            LogWriter.submit(() -> super.doAppend(event), event.getLevel().isGreaterOrEqual(Level.ERROR));
        } else {
            super.doAppend(event);
        }
    }
}
