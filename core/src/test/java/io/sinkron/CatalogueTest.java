package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Writes the catalogues of scenarios and of planted bugs to {@code target/catalogues}, and checks that no scenario loses its last test.
 *
 * <p>The comment {@code // covers cache R1: Two read misses cross} above a test, or above a case of a parameterized test, adds that test to the row {@code R1} of the cache's catalogue. The text is needed once for each id. Scripts
 * of Raft scenarios name their ids themselves, and so do tests with names like {@code E10_a_vote_goes_to_a_log_that_is_at_least_as_good}.
 *
 * <p>The outline of each catalogue is in {@code src/test/resources/catalogues}. Its lines {@code ids: R1 R2} become tables.
 */
class CatalogueTest {
    private static final Path PROJECT = Path.of("..");
    private static final Path OUTLINES = PROJECT.resolve("core/src/test/resources/catalogues");
    private static final Path OUTPUT = PROJECT.resolve("core/target/catalogues");
    private static final Path SCRIPTS = PROJECT.resolve("core/src/test/resources/raft/scenarios");
    private static final Path PLANTED = PROJECT.resolve("transport-inmemory/src/test/resources/planted");

    private static final Pattern IDS = Pattern.compile("(?m)(?:^ids: .*\n)+");
    private static final Pattern TAG = Pattern.compile("(?m)^ *// covers (\\w+) ([\\w-]+)(?:: (.*))?\n");
    /** The test, or the case with its name in quotation marks, below a comment. */
    private static final Pattern TAGGED = Pattern.compile(
            "\\s*(?://.*\\s*)*(?:[a-z]\\w*\\(\\s*\"([^\"]+)\"|@[^;]*?\\bvoid (\\w+)\\()", Pattern.UNIX_LINES);

    private static final Pattern NAMED_BY_ID = Pattern.compile("\\bvoid (([A-Z]\\d\\d)_(\\w+))\\(");
    private static final Pattern SCRIPT = Pattern.compile("(?m)^scenario ([^|]+) \\| ([^|]+) \\| (.+)$");
    private static final Pattern HEAD_OF_A_PATCH = Pattern.compile("(?m)^(title|source|test|simulator): *(.+)$");

    /** The texts of a scenario, and the tests that cover it. */
    private record Row(Set<String> texts, Set<String> tests) {}

    private final Map<String, Map<String, Row>> catalogues = new TreeMap<>();

    private void add(String catalogue, String id, String text, String test) {
        Row row = catalogues
                .computeIfAbsent(catalogue, name -> new TreeMap<>())
                .computeIfAbsent(id, name -> new Row(new LinkedHashSet<>(), new LinkedHashSet<>()));
        if (text != null) {
            row.texts().add(text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1));
        }
        row.tests().add(test);
    }

    @Test
    void everyListedScenarioHasATestAndEveryTestedOneIsListed() throws IOException {
        for (Path script : files(SCRIPTS, ".txt")) {
            SCRIPT.matcher(Files.readString(script))
                    .results()
                    .forEach(scenario -> Stream.of(scenario.group(1).split(" "))
                            .forEach(id -> add(
                                    "raft",
                                    id,
                                    scenario.group(3) + " (" + scenario.group(2) + ")",
                                    "`" + script.getFileName() + "`")));
        }
        try (Stream<Path> modules = Files.list(PROJECT)) {
            for (Path module : modules.sorted().toList()) {
                for (Path test : files(module.resolve("src/test/java"), ".java")) {
                    readTags(test);
                }
            }
        }
        Files.createDirectories(OUTPUT);
        Set<String> listed = new TreeSet<>();
        for (Path outline : files(OUTLINES, ".txt")) {
            String name = String.valueOf(outline.getFileName()).replace(".txt", "");
            String page = IDS.matcher(read(outline))
                    .replaceAll(ids -> Matcher.quoteReplacement(table(name, ids.group(), listed)));
            Files.writeString(OUTPUT.resolve(name + ".md"), page);
        }
        Set<String> unlisted = new TreeSet<>();
        catalogues.forEach((name, rows) -> rows.keySet().forEach(id -> unlisted.add(name + " " + id)));
        unlisted.removeAll(listed);
        assertEquals(Set.of(), unlisted, "add these ids to their outline in " + OUTLINES);
    }

    @Test
    void everyPlantedBugNamesItsSourceAndItsTest() throws IOException {
        Files.writeString(Files.createDirectories(OUTPUT).resolve("planted-bugs.md"), plantedBugs());
    }

    @Test
    void theScriptLanguageNamesEveryStep() throws IOException {
        String page = Files.readString(SCRIPTS.resolveSibling("script-language.txt"));
        Set<String> steps = new TreeSet<>();
        for (Path script : files(SCRIPTS, ".txt")) {
            Pattern.compile("(?m)^[a-z][\\w-]*")
                    .matcher(Files.readString(script))
                    .results()
                    .forEach(step -> steps.add(step.group()));
        }
        steps.remove("scenario");
        steps.removeIf(step -> page.contains("`" + step + " ") || page.contains("`" + step + "`"));
        assertEquals(Set.of(), steps);
    }

    private void readTags(Path file) throws IOException {
        String source = Files.readString(file);
        String type = String.valueOf(file.getFileName()).replace(".java", "");
        Matcher tagged = TAGGED.matcher(source);
        for (MatchResult tag : TAG.matcher(source).results().toList()) {
            if (!tagged.region(tag.end(), source.length()).lookingAt()) {
                throw new AssertionError(file + ": no test below " + tag.group());
            }
            String test = tagged.group(1) == null
                    ? "`" + type + "." + tagged.group(2) + "`"
                    : "`" + type + "`, \"" + tagged.group(1) + "\"";
            add(tag.group(1), tag.group(2), tag.group(3), test);
        }
        if (file.getParent().endsWith("machine/raft")) {
            for (MatchResult test : NAMED_BY_ID.matcher(source).results().toList()) {
                boolean isKnown = catalogues.get("raft").containsKey(test.group(2));
                String text = isKnown ? null : test.group(3).replace('_', ' ');
                add("raft", test.group(2), text, "`" + type + "." + test.group(1) + "`");
            }
        }
    }

    private String table(String catalogue, String ids, Set<String> listed) {
        StringBuilder table = new StringBuilder("| id | scenario | tests |\n|---|---|---|\n");
        for (String id : ids.replace("ids: ", "").split("\\s+")) {
            Row row = catalogues.getOrDefault(catalogue, Map.of()).get(id);
            assertNotNull(row, "no test covers " + catalogue + " " + id);
            listed.add(catalogue + " " + id);
            table.append("| " + id + " | " + String.join("<br>", row.texts()) + " | " + String.join("<br>", row.tests())
                    + " |\n");
        }
        return table.toString();
    }

    private static String plantedBugs() {
        StringBuilder table =
                new StringBuilder("| id | bug | known from | test | simulator alone |\n|---|---|---|---|---|\n");
        for (Path patch : files(PLANTED, ".txt")) {
            Map<String, String> head = new TreeMap<>();
            HEAD_OF_A_PATCH
                    .matcher(read(patch))
                    .results()
                    .forEach(line -> head.putIfAbsent(line.group(1), line.group(2)));
            assertTrue(
                    head.keySet().containsAll(Set.of("title", "source", "test")), patch + " has only " + head.keySet());
            table.append(
                    "| " + String.valueOf(patch.getFileName()).replace(".txt", "") + " | " + head.get("title") + " | "
                            + head.get("source") + " | `" + head.get("test").replaceFirst(".*\\.", "") + "` | "
                            + head.getOrDefault("simulator", "") + " |\n");
        }
        return table.toString();
    }

    private static List<Path> files(Path directory, String ending) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(ending))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
