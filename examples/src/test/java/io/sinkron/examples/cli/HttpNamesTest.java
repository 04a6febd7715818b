package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HttpNamesTest {
    @ParameterizedTest
    @ValueSource(strings = {"http://a.example", "a.example:8081", "a.example,,b.example", "a b", "*"})
    void invalidHostNamesAreRefused(String names) {
        assertRefused("SINKRON_HTTP_NAMES", names, "--http-names");
        assertRefused("SINKRON_HTTP_ADVERTISE", names, "--http-advertise");
    }

    private static void assertRefused(String variable, String names, String option) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(err, true, StandardCharsets.UTF_8);
        String[] arguments = {"server", "--id", "n1", "--peers", "n1=127.0.0.1:1", "--data-dir", "/none"};
        assertEquals(2, Cli.run(arguments, Map.of(variable, names), out, out));
        String line = err.toString(StandardCharsets.UTF_8);
        assertTrue(line.contains(option) && line.lines().count() == 1, line);
    }
}
