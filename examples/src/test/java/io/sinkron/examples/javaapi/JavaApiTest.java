package io.sinkron.examples.javaapi;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.release.JavaApi;
import io.sinkron.release.Surface;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the exported packages of core, the transports and the Redis store. */
class JavaApiTest {
    @Test
    void surfaceListsTheTypes() throws Exception {
        Surface.assertListed(JavaApi.of(Path.of("..")));
    }

    @Test
    void exportedTypesShowOnlyExportedTypes() throws Exception {
        // These two are for our own modules, and hidden in the Javadoc.
        assertEquals(
                List.of(),
                JavaApi.of(Path.of(".."))
                        .leaks()
                        .filter(member -> !member.contains("Sinkron over(") && !member.contains(" internals("))
                        .toList());
    }
}
