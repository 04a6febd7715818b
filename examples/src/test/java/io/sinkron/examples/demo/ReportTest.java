package io.sinkron.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportTest {
    @Test
    void theMarksForWindowsAreReadableInCodePage437() {
        assertEquals(List.of("+ expected: a", "X expected: b"), checks(true, Charset.forName("IBM437")));
    }

    @Test
    void otherSystemsGetCheckMarks() {
        assertEquals(List.of("✓ expected: a", "✗ expected: b"), checks(false, StandardCharsets.UTF_8));
    }

    /** Returns how a console shows a check that has held, and one that has failed. */
    private static List<String> checks(boolean isAsciiOnly, Charset console) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Report report = new Report(new PrintStream(bytes, true, StandardCharsets.UTF_8), isAsciiOnly);
        report.check("a", "a", true);
        report.check("b", "c", false);
        return bytes.toString(console)
                .lines()
                .filter(line -> line.contains("expected"))
                .map(String::strip)
                .toList();
    }
}
