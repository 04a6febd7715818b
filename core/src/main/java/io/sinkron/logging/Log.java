package io.sinkron.logging;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LocationAwareLogger;

/**
 * An SLF4J logger that never stalls a node. On one of the {@link ServingThreads}, it passes each line to the
 * {@link LogWriter}. On any other thread, such as that of a caller or a handler, it writes the line at once, so that
 * the line has that thread's name and diagnostic context, unless the log is {@linkplain #deferred deferred}.
 *
 * <p>The methods take SLF4J's formats, and a {@link Throwable} as the last argument. They never throw: a line that
 * fails, for example because the heap is full, is counted as dropped. Thread-safe.
 */
@NullMarked
public final class Log {
    static {
        // Load the classes that a line needs in advance. That fails for good if it first happens while the process has
        // no free file descriptor or memory, which is when a warning is likely.
        ServingThreads.run(LogWriter::loadClasses);
    }

    private final Logger logger;
    private final boolean isAlwaysDeferred;

    private Log(Logger logger, boolean isAlwaysDeferred) {
        this.logger = logger;
        this.isAlwaysDeferred = isAlwaysDeferred;
    }

    /** Returns the log that is named after a class. */
    public static Log of(Class<?> type) {
        return of(type.getName());
    }

    /** Returns the log with this name. */
    public static Log of(String name) {
        return new Log(LoggerFactory.getLogger(name), false);
    }

    /**
     * Returns a log of the same name that always passes its lines to the {@link LogWriter}, whichever thread logs them.
     */
    public Log deferred() {
        return new Log(logger, true);
    }

    /** Logs a line at the level DEBUG. */
    public void debug(String format, @Nullable Object... arguments) {
        if (logger.isDebugEnabled()) {
            log(Level.DEBUG, format, arguments);
        }
    }

    /** Logs a line at the level INFO. */
    public void info(String format, @Nullable Object... arguments) {
        if (logger.isInfoEnabled()) {
            log(Level.INFO, format, arguments);
        }
    }

    /** Logs a line at the level WARN. */
    public void warn(String format, @Nullable Object... arguments) {
        if (logger.isWarnEnabled()) {
            log(Level.WARN, format, arguments);
        }
    }

    /** Logs a line at the level ERROR. */
    public void error(String format, @Nullable Object... arguments) {
        if (logger.isErrorEnabled()) {
            log(Level.ERROR, format, arguments);
        }
    }

    private void log(Level level, String format, @Nullable Object[] arguments) {
        try {
            if (isAlwaysDeferred || ServingThreads.isCurrent()) {
                // Convert the arguments to text now. They may change before the line is written, and the queued line
                // must not keep large objects, such as a message's body, alive.
                Object[] texts = Arrays.stream(arguments).map(Log::snapshot).toArray();
                LogWriter.submit(() -> write(level, format, texts), level == Level.ERROR);
            } else {
                write(level, format, arguments);
            }
        } catch (Throwable failed) {
            LogWriter.countDropped();
        }
    }

    private static @Nullable Object snapshot(@Nullable Object argument) {
        return argument == null || argument instanceof Throwable ? argument : argument.toString();
    }

    private void write(Level level, String format, @Nullable Object[] arguments) {
        int last = arguments.length - 1;
        // Exclude the SLF4J 1.7 providers in org.slf4j.impl, whose LocationAwareLogger.log ignores the arguments.
        if (logger instanceof LocationAwareLogger aware
                && !aware.getClass().getName().startsWith("org.slf4j.impl.")) {
            // Passing this class's name makes the backend skip its frames when it looks for the source of the line.
            Throwable cause = last >= 0 && arguments[last] instanceof Throwable thrown ? thrown : null;
            Object[] rest = Arrays.copyOf(arguments, cause == null ? last + 1 : last);
            aware.log(null, Log.class.getName(), level.toInt(), format, rest, cause);
            return;
        }
        switch (level) {
            case ERROR -> logger.error(format, arguments);
            case WARN -> logger.warn(format, arguments);
            case INFO -> logger.info(format, arguments);
            default -> logger.debug(format, arguments);
        }
    }
}
