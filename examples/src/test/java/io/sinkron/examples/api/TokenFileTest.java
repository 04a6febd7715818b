package io.sinkron.examples.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which tokens count after the file has changed. */
@Tag("slow")
class TokenFileTest {
    private Path file;
    private TokenFile tokens;

    @BeforeEach
    void read(@TempDir Path directory) throws IOException {
        file = directory.resolve("tokens");
        write("boss admin\nleaked read");
        tokens = new TokenFile(file);
    }

    /** Gives the file the same time after each change. */
    private void write(String text) throws IOException {
        Files.setLastModifiedTime(Files.writeString(file, text, ISO_8859_1), FileTime.fromMillis(0));
    }

    private List<String> atNextLook() throws InterruptedException {
        Thread.sleep(1_050);
        return tokens.current().stream().map(TokenFile.Token::text).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "boss admin|latest read, boss latest",
        "boss admin|next raed, boss",
        "boss admin|leaked read use/a, boss",
        "boss admin|# Müller has left, boss",
        "'# none', ''",
        "'', ''"
    })
    void onlyTheValidLinesCount(String lines, String valid) throws Exception {
        write(lines.replace('|', '\n'));
        assertEquals(valid, String.join(" ", atNextLook()));
    }

    @Test
    void anUnreadableFileKeepsTheTokensAndIsTriedAgain() throws Exception {
        Files.delete(file);
        assertEquals(List.of("boss", "leaked"), atNextLook());
        write("boss admin");
        assertEquals(List.of("boss"), atNextLook());
    }

    @Test
    void aFileThatMayBeHalfWrittenIsPassedOverOnce() throws Exception {
        for (List<String> expected : List.of(List.of("boss", "leaked"), List.<String>of())) {
            Thread.sleep(1_050);
            Files.writeString(file, "");
            assertEquals(
                    expected,
                    tokens.current().stream().map(TokenFile.Token::text).toList());
        }
    }
}
