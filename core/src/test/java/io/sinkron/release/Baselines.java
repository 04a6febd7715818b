package io.sinkron.release;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Finds the samples of what a module's releases stored. They are in {@code src/test/resources/release/VERSION}, and
 * never change.
 */
public final class Baselines {
    private static final Path RELEASED = Path.of("src/test/resources/release");

    private Baselines() {}

    /** Checks all {@link #files} of this name in parallel, because a node on stored data first waits for old leases. */
    public static void checkEach(String name, ThrowingConsumer<Path> check) throws IOException {
        List<CompletableFuture<Void>> checks = files(name).stream()
                .map(file -> CompletableFuture.runAsync(
                        () -> assertDoesNotThrow(() -> check.accept(file), file::toString),
                        task -> new Thread(task).start()))
                .toList();
        assertAll(checks.stream().map(running -> running::join));
    }

    /** Returns the file of this name of each release that has one; at least one. */
    public static List<Path> files(String name) throws IOException {
        try (Stream<Path> releases = Files.list(RELEASED)) {
            List<Path> files = releases.map(release -> release.resolve(name))
                    .filter(Files::exists)
                    .sorted()
                    .toList();
            assertFalse(files.isEmpty(), "no release has " + name);
            return files;
        }
    }
}
