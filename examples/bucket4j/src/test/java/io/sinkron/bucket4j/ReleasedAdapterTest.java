package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Sinkron;
import io.sinkron.release.Archives;
import io.sinkron.release.Baselines;
import io.sinkron.release.JavaApi;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The adapter keeps the types of every release, and goes on with the buckets that they stored. */
@Timeout(120)
class ReleasedAdapterTest {
    @Test
    void programsStillLinkAndCompile() throws Exception {
        Baselines.assertKept(JavaApi.ofPackage("io.sinkron.bucket4j"));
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
