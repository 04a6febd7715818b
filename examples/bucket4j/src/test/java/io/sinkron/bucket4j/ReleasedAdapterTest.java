package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Sinkron;
import io.sinkron.release.Archives;
import io.sinkron.release.Baselines;
import io.sinkron.release.JavaApi;
import io.sinkron.release.Surface;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lists the adapter's types, and goes on with the buckets that every release stored. */
@Timeout(120)
class ReleasedAdapterTest {
    @Test
    void surfaceListsTheTypes() throws Exception {
        Surface.assertListed(JavaApi.ofPackage("io.sinkron.bucket4j"));
    }

    @Test
    void aStoredBucketKeepsItsTokens(@TempDir Path folder) throws Exception {
        Baselines.checkEach(StoredBuckets.ARCHIVE, archive -> {
            Path directory = folder.resolve(archive.getParent().getFileName());
            Archives.unpack(archive, directory);
            try (Sinkron node = StoredBuckets.start(directory)) {
                assertEquals(
                        StoredBuckets.CAPACITY - StoredBuckets.USED,
                        StoredBuckets.bucket(node).tryConsumeAsMuchAsPossible(),
                        archive::toString);
            }
        });
    }
}
