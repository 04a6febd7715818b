package io.sinkron.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Two applications in one server have a copy of the library each, and share the locks of the process. */
@EnabledOnOs(OS.LINUX)
class SecondOpenerTest {
    @TempDir
    Path directory;

    @Test
    void aRefusedCopyOfTheLibraryLeavesTheDirectoryLocked() throws Exception {
        URL[] library = {location(FileDisk.class), location(Logger.class)};
        try (URLClassLoader other = new URLClassLoader(library, ClassLoader.getPlatformClassLoader())) {
            Class<?> copy = other.loadClass(FileDisk.class.getName());
            try (AutoCloseable second =
                    (AutoCloseable) copy.getMethod("open", Path.class).invoke(null, directory)) {
                try (FileDisk first = FileDisk.open(directory)) {
                    first.lock();
                    Throwable refusal = assertThrows(
                                    InvocationTargetException.class,
                                    () -> copy.getMethod("lock").invoke(second))
                            .getCause();
                    assertTrue(
                            refusal.toString().contains("in use by another node of this process"), refusal.toString());
                    assertEquals(1, locksOfTheSystem());
                }
                assertEquals(0, locksOfTheSystem());
                copy.getMethod("lock").invoke(second);
                assertEquals(1, locksOfTheSystem());
            }
        }
    }

    private static URL location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private long locksOfTheSystem() throws IOException {
        String inode = ":" + Files.getAttribute(directory.resolve("lock"), "unix:ino") + " ";
        return Files.readAllLines(Path.of("/proc/locks")).stream()
                .filter(line -> line.contains(inode))
                .count();
    }
}
