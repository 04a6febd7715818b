package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the guarantees with {@code promises.txt}, which names the checks of each promise, and with the tests. */
class PromiseListTest {
    private static final String LIST = "transport-inmemory/src/test/resources/promises.txt";
    private static final List<String> MODULES =
            List.of("core", "transport-inmemory", "transport-netty", "redis-store", "examples");
    /** The check of a promise that is a {@link Promise}. */
    private static final String SEEDS = "seeds";

    private static final Pattern TEST = Pattern.compile(
            "@(?:Test|TestFactory|ParameterizedTest|Property)\\b[^;]*?(?:\\bvoid|DynamicTest>) (\\w+)\\(");

    @Test
    void everyPromiseHasACheckAndEveryCheckAPromise() throws IOException {
        Set<String> seeded = Stream.of(Promise.values()).map(Promise::id).collect(Collectors.toSet());
        String list = Files.readString(Guarantees.ROOT.resolve(LIST));
        assertEquals("", String.join("\n", problems(Guarantees.read(), list, seeded, tests())), "Mend " + LIST);
    }

    @Test
    void everyItemOfTheSummaryRestsOnPromises() {
        Set<String> promises = Guarantees.read().keySet();
        Map<String, List<String>> summary = Guarantees.summary();
        assertFalse(summary.isEmpty());
        summary.forEach((item, sources) -> assertTrue(!sources.isEmpty() && promises.containsAll(sources), item));
    }

    @Test
    void eachKindOfGapIsFound() {
        Map<String, String> page =
                Guarantees.parse("# Locks\n- One\n  holder. <!-- one -->\n## Internal limits\nAny text.");
        String entry = "one " + fingerprint("- One holder.");
        Set<String> tests = Set.of("LockPromisesTest#holds");
        assertEquals(List.of(), problems(page, entry + " LockPromisesTest#holds", Set.of(), tests));

        assertProblem("has no check", problems(page, "", Set.of(), Set.of()));
        assertProblem("has no check", problems(page, entry, Set.of(), Set.of()));
        assertProblem("has changed", problems(page, "one 000000 seeds", Set.of("one"), Set.of()));
        assertProblem("doesn't exist", problems(page, entry + " LockPromisesTest#gone", Set.of(), Set.of()));
        assertProblem("doesn't exist", problems(page, entry + " seeds", Set.of(), Set.of()));
        assertProblem("no promise", problems(page, entry + " seeds\ntwo 000000", Set.of("one"), Set.of()));
        assertProblem("no promise", problems(page, entry + " seeds", Set.of("one", "two"), Set.of()));
        assertProblem("no promise", problems(page, entry + " seeds", Set.of("one"), tests));
        for (String unnamed :
                List.of("- A.\n- B. <!-- b -->", "- A. <!-- a -->\n\nB.", "- A. <!-- a -->\n- B. <!-- a -->")) {
            assertThrows(IllegalArgumentException.class, () -> Guarantees.parse("# Locks\n" + unnamed));
        }
    }

    private static void assertProblem(String expected, List<String> problems) {
        assertTrue(problems.size() == 1 && problems.get(0).contains(expected), problems::toString);
    }

    /**
     * @param seeded the names of the promises that the seeded applications check
     * @param tests all tests, as {@code Class#method}
     */
    private static List<String> problems(
            Map<String, String> promises, String list, Set<String> seeded, Set<String> tests) {
        List<String> problems = new ArrayList<>();
        Set<String> unchecked = new TreeSet<>(promises.keySet());
        Set<String> existing = new HashSet<>(tests);
        seeded.forEach(name -> existing.add(SEEDS + " of " + name));
        Set<String> unused = new TreeSet<>(existing);
        unused.removeIf(check -> !check.startsWith(SEEDS) && !check.contains("PromisesTest#"));
        // An entry continues on the indented lines after it.
        for (String entry : list.replaceAll("(?m)^#.*", "").split("\\R(?=\\S)", -1)) {
            if (entry.isBlank()) {
                continue;
            }
            List<String> words = List.of(entry.strip().split("\\s+", -1));
            String name = words.get(0);
            String wording = promises.get(name);
            if (wording == null) {
                problems.add("The list has checks of '" + name + "', which is no promise");
                continue;
            }
            if (!words.get(1).equals(fingerprint(wording))) {
                problems.add("'" + name + "' has changed. See that its checks cover all of it, then enter "
                        + fingerprint(wording) + ": " + wording);
            }
            for (String word : words.subList(2, words.size())) {
                String check = word.equals(SEEDS) ? SEEDS + " of " + name : word;
                unchecked.remove(name);
                unused.remove(check);
                if (!existing.contains(check)) {
                    problems.add("'" + name + "' names the check " + check + ", which doesn't exist");
                }
            }
        }
        unchecked.forEach(name -> problems.add(
                "'" + name + " " + fingerprint(promises.get(name)) + "' has no check: " + promises.get(name)));
        unused.forEach(check -> problems.add("The list has no promise for the check " + check));
        return problems;
    }

    private static String fingerprint(String wording) {
        return "%06x".formatted(wording.hashCode() & 0xFFFFFF);
    }

    private static Set<String> tests() throws IOException {
        Set<String> tests = new HashSet<>();
        for (String module : MODULES) {
            try (Stream<Path> files = Files.walk(Guarantees.ROOT.resolve(module).resolve("src/test/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String type = file.getFileName().toString().replace(".java", "");
                    for (Matcher test = TEST.matcher(Files.readString(file)); test.find(); ) {
                        tests.add(type + "#" + test.group(1));
                    }
                }
            }
        }
        return tests;
    }
}
