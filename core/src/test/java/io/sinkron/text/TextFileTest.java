package io.sinkron.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {
    private static final List<String> LINES = List.of("one ", "", "grün 😀");

    @TempDir
    private Path directory;

    private List<String> saved(String text, Charset encoding) throws IOException {
        return TextFile.lines(Files.writeString(directory.resolve("file"), text, encoding));
    }

    private static String refusal(Executable reading) {
        return assertThrows(IOException.class, reading).getMessage();
    }

    @Test
    void aByteOrderMarkAndEveryLineEndGiveTheSameLines() throws IOException {
        for (String mark : List.of("", "\uFEFF")) {
            for (String end : List.of("\n", "\r\n", "\r")) {
                for (String last : List.of("", end)) {
                    assertEquals(LINES, saved(mark + String.join(end, LINES) + last, UTF_8));
                }
            }
            assertEquals(List.of(), saved(mark, UTF_8));
        }
    }

    @Test
    void joinedFilesLoseEachByteOrderMark() throws IOException {
        assertEquals(List.of("a", "b"), saved("\uFEFFa\n\uFEFFb\n", UTF_8));
    }

    @Test
    void utf16IsRefusedWithItsCause() {
        for (Charset encoding : List.of(UTF_16LE, UTF_16BE)) {
            String message = refusal(() -> saved("\uFEFFa\r\n", encoding));
            assertTrue(message.startsWith("line 1 of ") && message.contains("PowerShell writes UTF-16"), message);
        }
    }

    @Test
    void errorsNameTheFileTheLineAndTheCause() {
        Path file = directory.resolve("file");
        assertEquals("'" + file + "' does not exist", refusal(() -> TextFile.lines(file)));
        assertEquals("'" + directory + "' is a directory, not a file", refusal(() -> TextFile.lines(directory)));
        String message = refusal(() -> saved("a\r\ngrün\r\n", ISO_8859_1));
        assertTrue(message.startsWith("line 2 of '" + file + "' is not UTF-8; save it as UTF-8"), message);
        assertEquals(
                "'" + file + "' has more than 16777216 bytes",
                refusal(() -> saved("x".repeat(TextFile.MAX_BYTES + 1), UTF_8)));
    }
}
