package io.sinkron.transport.inmemory.promise;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the promises of {@code docs/internals/promises.md}, and the failure model of {@code docs/guarantees.md}. A
 * promise ends with its name in a comment, such as {@code <!-- one-holder -->}, and begins after the previous promise
 * or heading.
 */
final class Guarantees {
    /** The repository's root, as seen from the directory in which a module's tests run. */
    static final Path ROOT = Path.of("..");

    private static final Pattern SOURCES = Pattern.compile("<!-- see ([a-z0-9 -]+) -->");
    private static final Set<String> SECTIONS_WITHOUT_PROMISES =
            Set.of("When a client cannot learn an outcome", "Internal limits");
    private static final Pattern PROMISE = Pattern.compile("(.*?)<!-- ([a-z0-9-]+) -->", Pattern.DOTALL);
    private static final Pattern ITEM = Pattern.compile("^- ", Pattern.MULTILINE);

    private Guarantees() {}

    /** Returns the wording of each promise on the page, by its name. */
    static Map<String, String> read() {
        return parse(guarantees("The failure model") + "\n" + page("internals/promises.md"));
    }

    /**
     * Returns each item of the summary for users, and the table of failover times, with the names of the promises that
     * it says it rests on.
     */
    static Map<String, List<String>> summary() {
        Map<String, List<String>> items = new LinkedHashMap<>();
        Stream.concat(
                        ITEM.splitAsStream(guarantees("What an application can rely on"))
                                .skip(1),
                        Stream.of(guarantees("Failover times")))
                .forEach(item -> {
                    Matcher sources = SOURCES.matcher(item);
                    items.put(item, sources.find() ? List.of(sources.group(1).split(" ", -1)) : List.of());
                });
        return items;
    }

    /** Returns one section of the page for users, with its heading. */
    private static String guarantees(String heading) {
        String page = page("guarantees.md");
        return page.substring(page.indexOf("## " + heading)).split("\n## ", -1)[0];
    }

    private static String page(String name) {
        try {
            return Files.readString(ROOT.resolve("docs").resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns the wording of each promise, by its name. Line breaks don't count.
     *
     * @throws IllegalArgumentException if a text has no name, or a name is used twice
     */
    static Map<String, String> parse(String page) {
        Map<String, String> promises = new LinkedHashMap<>();
        for (String section : page.split("(?m)^#+ ", -1)) {
            String heading = section.lines().findFirst().orElse("");
            if (SECTIONS_WITHOUT_PROMISES.contains(heading)) {
                continue;
            }
            Matcher promise = PROMISE.matcher(section).region(heading.length(), section.length());
            int end = heading.length();
            while (promise.find()) {
                String wording = promise.group(1).strip().replaceAll("\\s+", " ");
                require(ITEM.matcher(promise.group(1)).results().count() <= 1, "an item has no name: " + wording);
                require(promises.put(promise.group(2), wording) == null, "two promises are named " + promise.group(2));
                end = promise.end();
            }
            require(section.substring(end).isBlank(), "a text has no name: " + section.substring(end));
        }
        return promises;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException("In the list of promises " + problem);
        }
    }
}
