package io.sinkron.transport.inmemory.planted;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every build tries that each planted bug still fits the sources. {@link PlantedSuiteTest} tries that tests find them. */
@Tag("planted")
class PlantedBugsTest {
    @TempDir
    private Path directory;

    @Test
    void everyPatchStillFitsTheSources() throws IOException {
        List<PlantedBug> bugs = PlantedBug.all();
        assertTrue(bugs.size() >= 36, "only " + bugs.size() + " are there");
        try (BrokenClasses classes = new BrokenClasses(HuntProcess.project(), directory)) {
            assertAll(bugs.stream().map(bug -> () -> classes.patched(bug)));
        }
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void everyPatchStillFitsTheSourcesAndCompiles() throws IOException {
        List<PlantedBug> bugs = PlantedBug.all();
        try (BrokenClasses classes = new BrokenClasses(HuntProcess.project(), directory)) {
            assertAll(bugs.stream().map(bug -> () -> classes.plant(bug)));
        }
    }

    @Test
    void everyMarkerIsThatOfABug() throws IOException {
        Set<String> used = PlantedBug.all().stream()
                .flatMap(bug -> bug.hunks().stream())
                .map(PlantedBug.Hunk::marker)
                .collect(Collectors.toSet());
        assertEquals(used, new Markers(HuntProcess.project()).names());
    }

    @Test
    void aTextIsReplacedBelowItsMarkerOnly() {
        String source = "a = 1;\n// planted: x-10, x-1\na =\n  // planted: x-2\n  1;\na = 1;\n";
        assertEquals(
                "a = 1;\n// planted: x-10, x-1\na = 2;\na = 1;\n",
                Markers.replaced(source, new PlantedBug.Hunk("x-1", "a = 1;", "a = 2;")));
        for (PlantedBug.Hunk wrong :
                List.of(new PlantedBug.Hunk("x-1", "a = 3;", ""), new PlantedBug.Hunk("x", "a = 1;", ""))) {
            assertThrows(IllegalStateException.class, () -> Markers.replaced(source, wrong));
        }
    }
}
