package io.sinkron.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.sinkron.TestLog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Collects the lines of a logger and of those below it, from INFO on, until it is closed. */
final class Logs extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final Level before;

    Logs() {
        this("io.sinkron.spring");
    }

    Logs(String name) {
        TestLog.awaitWritten();
        logger = (Logger) LoggerFactory.getLogger(name);
        before = logger.getLevel();
        logger.setLevel(Level.INFO);
        start();
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        lines.add(event.getLevel() + " " + event.getFormattedMessage() + " " + event.getMDCPropertyMap());
    }

    /** Returns the lines that have all these texts. A line has its level, its message and its MDC. */
    List<String> with(String... texts) {
        TestLog.awaitWritten();
        return lines.stream()
                .filter(line -> List.of(texts).stream().allMatch(line::contains))
                .toList();
    }

    @Override
    public void close() {
        TestLog.awaitWritten();
        logger.detachAppender(this);
        logger.setLevel(before);
    }

    @Override
    public String toString() {
        TestLog.awaitWritten();
        return String.join("\n", lines);
    }
}
