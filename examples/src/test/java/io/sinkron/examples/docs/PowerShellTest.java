package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Manual;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's Maven commands and the tutorial can be pasted into PowerShell. */
class PowerShellTest {
    /** PowerShell splits an unquoted argument that starts with a hyphen at its first dot. */
    private static final Pattern UNQUOTED_OPTION = Pattern.compile("(?<=[\\s`])-D\\w+\\.[^\\s`]+");

    @Test
    void everyOptionWithADotIsQuoted() throws IOException {
        List<Path> pages = new ArrayList<>();
        pages.add(Manual.ROOT.resolve("README.md"));
        pages.add(Manual.ROOT.resolve("examples/README.md"));
        try (Stream<Path> files = Files.walk(Manual.ROOT.resolve("docs"))) {
            files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
        }
        List<String> unquoted = new ArrayList<>();
        for (Path page : pages) {
            UNQUOTED_OPTION
                    .matcher(Files.readString(page))
                    .results()
                    .forEach(option -> unquoted.add(Manual.ROOT.relativize(page) + ": " + option.group()));
        }
        assertEquals(List.of(), unquoted);
    }

    /** Windows PowerShell 5 has no {@code &&}. */
    @Test
    void theTutorialChainsNoCommands() {
        List<Manual.Block> chained = Manual.blocks("docs/getting-started.md").stream()
                .filter(block -> !block.isSnippet() && block.code().contains("&&"))
                .toList();
        assertEquals(List.of(), chained);
    }
}
