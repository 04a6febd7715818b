package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The outbox keeps its rows from a node that would lose them at a restart. */
class LoneNodeTest {
    @Test
    void aSingleNodeIsVolatileOnlyWithoutADirectory(@TempDir Path directory) throws IOException {
        try (Sinkron inMemory = Sinkron.inMemory();
                Sinkron onDisk =
                        Sinkron.builder().node("n1").dataDirectory(directory).start()) {
            assertTrue(((Clusters) inMemory.cluster()).isLoneAndVolatile());
            assertFalse(((Clusters) onDisk.cluster()).isLoneAndVolatile());
        }
    }
}
