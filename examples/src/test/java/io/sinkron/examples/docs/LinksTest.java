package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Links in the manual, and names of its pages in the sources, lead to a file and to a heading. */
class LinksTest {
    private static final Path TOP = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)#\\s]*)(?:#([^)]*))?\\)");
    private static final Pattern PAGE = Pattern.compile("(?<![\\w/])(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");

    private static final Pattern SOURCE = Pattern.compile(".*\\.(java|xml|ya?ml|txt|lua|js|sh|service)|Dockerfile|run");

    @Test
    void everyLinkLeadsToAFileAndAHeading() throws IOException {
        Set<String> broken = new TreeSet<>();
        for (Path page : pages()) {
            Matcher link = LINK.matcher(read(page));
            while (link.find()) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                if (!exists(target, link.group(2))) {
                    broken.add(TOP.relativize(page) + ": " + link.group());
                }
            }
        }
        assertEquals(Set.of(), broken);
    }

    @Test
    void everyPageAndPictureIsLinked() throws IOException {
        Set<Path> unlinked = new TreeSet<>(files(TOP.resolve("docs"), Pattern.compile(".*\\.(md|png|svg)")));
        for (Path page : pages()) {
            LINK.matcher(read(page))
                    .results()
                    .forEach(link ->
                            unlinked.remove(page.resolveSibling(link.group(1)).normalize()));
        }
        assertEquals(Set.of(), unlinked);
    }

    @Test
    void everyPageThatASourceNamesExists() throws IOException {
        Set<String> broken = new TreeSet<>();
        for (Path source : files(TOP, SOURCE)) {
            String text = read(source);
            if (!text.contains("docs/")) {
                continue;
            }
            Matcher page = PAGE.matcher(text);
            while (page.find()) {
                if (!exists(TOP.resolve(page.group(1)), page.group(2))) {
                    broken.add(TOP.relativize(source) + ": " + page.group());
                }
            }
        }
        assertEquals(Set.of(), broken);
    }

    private static boolean exists(Path file, String anchor) throws IOException {
        return Files.exists(file) && (anchor == null || anchors(file).contains(anchor));
    }

    /** Returns the anchors that GitHub gives the headings. */
    private static List<String> anchors(Path page) throws IOException {
        return read(page)
                .replaceAll("(?s)```.*?```", "")
                .lines()
                .filter(line -> line.startsWith("#"))
                .map(line -> line.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w -]", "")
                        .trim()
                        .replace(' ', '-'))
                .toList();
    }

    private static List<Path> pages() throws IOException {
        List<Path> pages = files(TOP.resolve("docs"), Pattern.compile(".*\\.md"));
        assertFalse(pages.isEmpty());
        pages.add(TOP.resolve("README.md"));
        return pages;
    }

    /** Returns the files with matching names, without entering the folders of builds and of git. */
    private static List<Path> files(Path folder, Pattern names) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> children = Files.list(folder)) {
            for (Path child : children.toList()) {
                String name = folder.relativize(child).toString();
                if (Files.isDirectory(child) && !Set.of("target", ".git").contains(name)) {
                    found.addAll(files(child, names));
                } else if (names.matcher(name).matches()) {
                    found.add(child);
                }
            }
        }
        return found;
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
