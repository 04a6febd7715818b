package io.sinkron.examples.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.examples.migrate.OldData.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory of log format 2 is refused with the next step, and stays as it is. */
class OldDirectoryTest {
    @TempDir
    private Path temporary;

    private Path old;
    private Map<Path, Long> before;

    @BeforeEach
    void copy() throws IOException {
        old = OldData.directory(temporary.resolve("n1"));
        before = OldData.contents(old);
    }

    @AfterEach
    void nothingHasChanged() throws IOException {
        assertEquals(before, OldData.contents(old));
    }

    @Test
    void anEmbeddedNodeRefusesIt() {
        IOException refused = assertThrows(
                IOException.class,
                () -> Sinkron.builder().node("n1").dataDirectory(old).start());
        assertTrue(refused.getMessage().contains("sinkron migrate"), refused.getMessage());
        assertFalse(refused.getMessage().contains("damaged"), refused.getMessage());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "log verify",
                "log repair",
                "log repair --write",
                "cluster recover",
                "cluster recover --write",
                "cluster restore"
            })
    void aCommandRefusesIt(String command) {
        Outcome outcome = OldData.run(Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(old.toString()))
                .toArray(String[]::new));
        outcome.is(1, "sinkron migrate");
        assertFalse(outcome.text().contains("damage"), outcome.text());
    }

    @Test
    void aRepairThatTheOldReleaseBeganIsLeftToIt() throws IOException {
        Files.createFile(old.resolve("repair-unfinished"));
        before = OldData.contents(old);
        OldData.run("log", "verify", old.toString()).is(1, "sinkron migrate");
        OldData.run("log", "repair", "--write", old.toString()).is(1, "sinkron migrate");
    }

    @Test
    void migrateRefusesWrongArguments() throws IOException {
        Path jar = temporary.resolve("other.jar");
        migrate(jar, "n1=" + old).is(1, "is not a file");
        new JarOutputStream(Files.newOutputStream(jar)).close();
        migrate(jar, "n1=" + old).is(1, "not the jar of commit bb08cdf");
        migrate(jar, old.toString()).is(2, "is not of the form ID=DIR");
        migrate(jar, "n1=" + old, "n1=" + old).is(2, "appears twice");
        migrate(jar, "n1=" + old, "--redis=redis://127.0.0.1:1").is(2, "needs a --redis-prefix");
        migrate(jar, "n1=" + old, "--external=redis").is(2, "must be none");
        migrate(jar, "n1=" + old, "--old-lock-limits=1,2").is(2, "has 2 numbers");
        assertFalse(Files.exists(temporary.resolve("new")));
    }

    private Outcome migrate(Path jar, String... more) {
        Stream<String> usual =
                Stream.of("migrate", "--old-jar=" + jar, "--peers=n1=127.0.0.1:1", "--to=" + temporary.resolve("new"));
        return OldData.run(Stream.concat(usual, Stream.of(more)).toArray(String[]::new));
    }
}
