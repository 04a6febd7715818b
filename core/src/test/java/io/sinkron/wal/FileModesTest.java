package io.sinkron.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Other users of the machine can't read a data directory. */
@DisabledOnOs(OS.WINDOWS)
class FileModesTest {
    @TempDir
    private Path parent;

    private static void run(Path directory) throws IOException {
        try (FileLogStore store = new FileLogStore(FileDisk.open(directory), FileLogOptions.ofSegmentBytes(8192), 1)) {
            store.recover();
            store.append(new LogBatch(Optional.of(new HardState(3, Optional.empty(), 0, 0)), 0, List.of()));
            store.sync();
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.toList();
        }
    }

    private static Set<String> modesIn(Path directory) throws IOException {
        Set<String> modes = new HashSet<>();
        for (Path file : files(directory)) {
            modes.add(mode(file));
        }
        return modes;
    }

    @Test
    void aNewDirectoryIsForItsOwnerAloneAndItsParentsAreNot() throws IOException {
        Path directory = parent.resolve("shared/n1");
        run(directory);
        assertEquals("rwx------", mode(directory));
        assertEquals(Set.of("rw-------"), modesIn(directory));
        assertEquals(mode(Files.createDirectory(parent.resolve("usual"))), mode(parent.resolve("shared")));
    }

    @Test
    void existingFilesLoseOnlyThePermissionsOfOthers() throws IOException {
        run(parent);
        List<Path> existing = files(parent);
        for (Path file : existing) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
        }
        Files.setPosixFilePermissions(parent, PosixFilePermissions.fromString("rwxrwxrwx"));
        try (FileLogStore store = new FileLogStore(FileDisk.open(parent), FileLogOptions.ofSegmentBytes(8192), 1)) {
            store.recover();
            for (Path file : existing.stream().filter(Files::exists).toList()) {
                assertEquals("rw-rw----", mode(file), file.toString());
            }
        }
        assertEquals("rwxrwxrwx", mode(parent));
    }
}
