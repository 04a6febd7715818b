package io.sinkron.examples.cli;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.core.joran.spi.JoranException;
import io.sinkron.examples.json.JsonWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/**
 * Ensures that a server with {@code --log-format json} writes every line as a JSON object, including output that would
 * otherwise bypass the loggers, such as startup errors and uncaught exceptions.
 */
@NullMarked
final class ServerLog {
    private static final String NAME = "io.sinkron.server";

    private ServerLog() {}

    /** Switches the log of this process to the JSON format. */
    static void useJson() {
        System.setProperty("sinkron.log.format", "json");
        // Logback may already be configured for text, if validating an option has loaded a library that logs. In that
        // case, configure it again.
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                && context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("text") != null) {
            context.reset();
            try {
                new ContextInitializer(context).autoConfig();
            } catch (JoranException e) {
                throw new CommandFailure("cannot configure logging: " + e.getMessage());
            }
        }
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) ->
                LoggerFactory.getLogger(NAME).error("The thread {} has failed", thread.getName(), failure));
    }

    /** Logs a warning in the server's format. */
    static void warn(String message) {
        LoggerFactory.getLogger(NAME).warn(message);
    }

    /**
     * Returns whether these arguments start a server that logs JSON. It also searches the raw arguments, because the
     * parser may have failed before it reached {@code --log-format}.
     */
    static boolean isJson(CommandLine line, String[] arguments, Map<String, String> environment) {
        CommandLine server = line.getSubcommands().get("server");
        if (server == null || arguments.length == 0 || !arguments[0].equals("server")) {
            return false;
        }
        Object parsed = server.getCommandSpec().findOption("--log-format").getValue();
        String words = String.join(" ", arguments).toLowerCase(Locale.ROOT).replace('=', ' ');
        if (parsed != null || words.contains("--log-format ")) {
            return "json".equals(String.valueOf(parsed)) || words.contains("--log-format json");
        }
        return environment.getOrDefault("SINKRON_LOG_FORMAT", "").strip().equalsIgnoreCase("json");
    }

    /** Formats a message as one JSON line, with the same field names as the lines that the loggers write. */
    static String json(String level, String message) {
        return new String(
                JsonWriter.object(w -> w.integer("timestamp", System.currentTimeMillis())
                        .text("level", level)
                        .text("threadName", Thread.currentThread().getName())
                        .text("loggerName", NAME)
                        .text("formattedMessage", message)),
                StandardCharsets.UTF_8);
    }
}
