package io.sinkron.release;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Compares what a module offers with what its releases offered. Each release has a folder
 * {@code src/test/resources/release/VERSION}, which is a copy of its {@code target/release} and never changes.
 */
public final class Baselines {
    private static final Path RELEASED = Path.of("src/test/resources/release");
    private static final Path PRESENT = Path.of("target/release");

    private Baselines() {}

    /** Fails if a program written against any release would fail to link or to compile. */
    public static void assertKept(JavaApi present) throws IOException {
        assertKept("java-api.txt", present.listing(), present::breaks);
    }

    /** Fails if any release had a line that the present listing lacks. */
    public static void assertKept(String file, Collection<String> present) throws IOException {
        assertKept(
                file,
                present,
                released -> released.stream()
                        .filter(line -> !present.contains(line))
                        .map(line -> '"' + line + "\" is gone")
                        .toList());
    }

    /**
     * Writes the present listing, and fails if it breaks that of any release.
     *
     * @param breaks returns the breaks of a released listing
     */
    public static void assertKept(String file, Collection<String> present, Function<List<String>, List<String>> breaks)
            throws IOException {
        Files.writeString(Files.createDirectories(PRESENT).resolve(file), String.join("\n", present) + "\n");
        List<String> all = new ArrayList<>();
        for (Path released : files(file)) {
            breaks.apply(Files.readAllLines(released)).forEach(each -> all.add(released + ": " + each));
        }
        assertEquals(
                "",
                String.join("\n", all),
                "What was released may only grow. Keep and deprecate it, and give new methods of an interface a default.");
    }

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
