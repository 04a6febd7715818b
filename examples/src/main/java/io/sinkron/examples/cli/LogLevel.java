package io.sinkron.examples.cli;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/**
 * The valid values of {@code SINKRON_LOG_LEVEL}. The variable is validated here, because Logback would silently treat
 * any unknown word as DEBUG.
 */
@NullMarked
enum LogLevel {
    OFF,
    ERROR,
    WARN,
    INFO,
    DEBUG,
    TRACE,
    ALL;

    private static final String VARIABLE = "SINKRON_LOG_LEVEL";

    /**
     * Validates the environment variable, and copies its normalized value to the system property of the same name,
     * which {@code logback.xml} reads in preference to the variable. Does nothing if that property is already set.
     */
    static void apply(CommandLine line, Map<String, String> environment) {
        String written = environment.get(VARIABLE);
        if (written == null || System.getProperty(VARIABLE) != null) {
            return;
        }
        try {
            System.setProperty(
                    VARIABLE,
                    switch (OptionValues.word(written)) {
                        case "" -> System.getProperty("sinkron.log.level", WARN.name());
                        case "warning" -> WARN.name();
                        default -> OptionValues.keyword(written, LogLevel.class).name();
                    });
        } catch (TypeConversionException e) {
            throw new ParameterException(line, "Invalid value for " + VARIABLE + ": " + e.getMessage());
        }
    }
}
