package io.sinkron.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.Manual.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Runs the code of the latest release's manual against the current build. It reads that manual from the git history,
 * and leaves out the code that today's manual still has, because the other tests run that. Code may fail only if
 * {@code .config/manual-breaks.txt} lists it with its entry in the changelog.
 */
public final class ReleasedManual {
    private final String version;
    private final String commit;
    private final Map<String, String> breaks = lines(".config/manual-breaks.txt").stream()
            .map(line -> line.split(" \\| ", 2))
            .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));

    /** Takes the last release of {@code .config/releases.txt}. */
    public ReleasedManual() {
        List<String> releases = lines(".config/releases.txt");
        String[] latest = releases.get(releases.size() - 1).split(" ", -1);
        version = latest[0];
        commit = latest[1];
    }

    /** Returns the latest release's version. */
    public String version() {
        return version;
    }

    /** Returns a test for each selected block or example that has changed, and one of the list of breaks. */
    public Stream<DynamicTest> tests(Predicate<Block> selection, ThrowingConsumer<Block> run) throws Exception {
        Assumptions.assumeTrue(Files.exists(Manual.ROOT.resolve(".git")), "needs the git history");
        List<Block> changed = changedBlocks();
        Set<String> places = changed.stream().map(Block::toString).collect(Collectors.toSet());
        return Stream.concat(
                Stream.of(DynamicTest.dynamicTest("the changelog has every break", () -> checkBreaks(places))),
                changed.stream()
                        .filter(selection)
                        .map(block -> DynamicTest.dynamicTest(version + " " + block, () -> check(block, run))));
    }

    private void check(Block block, ThrowingConsumer<Block> run) throws Throwable {
        if (breaks.containsKey(block.toString())) {
            assertThrows(Throwable.class, () -> run.accept(block), block + " is listed as a break, but works");
        } else {
            run.accept(block);
        }
    }

    private void checkBreaks(Set<String> places) {
        String changelog = Manual.file("docs/changelog.md");
        String unreleased = changelog.substring(0, changelog.indexOf("\n## " + version));
        breaks.forEach((place, words) -> {
            assertTrue(places.contains(place), place + " is no block that has changed since " + version);
            assertTrue(unreleased.contains(words), "the changelog doesn't say: " + words);
        });
    }

    private List<Block> changedBlocks() throws IOException, InterruptedException {
        Set<String> present = Manual.blocks().stream().map(Block::code).collect(Collectors.toSet());
        List<Block> blocks = new ArrayList<>();
        String paths =
                git("diff", "--name-only", "--no-renames", "--diff-filter=DM", commit, "--", "README.md", "docs");
        for (String path : paths.lines().toList()) {
            if (path.matches("README\\.md|docs/[\\w-]+\\.md")) {
                blocks.addAll(Manual.blocks(path, git("show", commit + ":" + path)));
            } else if (path.matches("docs/examples/\\w+\\.java")) {
                blocks.add(new Block(path, 1, "java", "", git("show", commit + ":" + path)));
            }
        }
        blocks.removeIf(block -> present.contains(block.code()));
        return blocks;
    }

    /** Runs git in the repository, and returns its output. */
    public static String git(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git", "-C", Manual.ROOT.toString()));
        command.addAll(List.of(arguments));
        Process git = new ProcessBuilder(command).start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        String errors = new String(git.getErrorStream().readAllBytes(), UTF_8);
        assertEquals(
                0, git.waitFor(), command + " has failed; a shallow clone needs `git fetch --unshallow`: " + errors);
        return output;
    }

    private static List<String> lines(String file) {
        return Manual.file(file)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }
}
