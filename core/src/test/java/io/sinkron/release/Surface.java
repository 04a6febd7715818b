package io.sinkron.release;

import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares what a module offers its users with the lists in {@code src/test/resources/surface}, so that every change
 * shows in review. With {@code -Dsinkron.surface=refresh}, it rewrites the lists instead.
 */
public final class Surface {
    private static final Path LISTS = Path.of("src/test/resources/surface");
    private static final String REFRESH = "sinkron.surface";

    private Surface() {}

    /** Fails unless the module's list has exactly these types and members. */
    public static void assertListed(JavaApi api) throws IOException {
        assertListed("java-api.txt", api.listing());
    }

    /** Fails unless the list of this name has exactly these lines. */
    public static void assertListed(String name, Collection<String> present) throws IOException {
        Path file = LISTS.resolve(name);
        if ("refresh".equals(System.getProperty(REFRESH))) {
            Files.writeString(file, String.join("\n", present) + "\n");
        }
        List<String> changes = changes(Files.readAllLines(file), present);
        if (!changes.isEmpty()) {
            fail(file + " differs from the code. If that is intended, run the test with -D" + REFRESH
                    + "=refresh, and put each break into the changelog.\n" + String.join("\n", changes));
        }
    }

    /** Returns the lines that were removed or added, as a diff marks them. */
    static List<String> changes(Collection<String> listed, Collection<String> present) {
        Set<String> before = qualified(listed);
        Set<String> after = qualified(present);
        return Stream.concat(
                        before.stream().filter(line -> !after.contains(line)).map(line -> "- " + line),
                        after.stream().filter(line -> !before.contains(line)).map(line -> "+ " + line))
                .toList();
    }

    /** Prefixes each indented line with the heading above it, because two types can have the same member. */
    private static Set<String> qualified(Collection<String> lines) {
        Set<String> qualified = new LinkedHashSet<>();
        String heading = "";
        for (String line : lines) {
            if (line.startsWith(" ")) {
                qualified.add(heading + ": " + line.strip());
            } else {
                heading = line;
                qualified.add(line);
            }
        }
        return qualified;
    }
}
