package io.sinkron.bucket4j;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.release.Archives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Stores a bucket that is partly used. Run it once for a release, with the release's classes before the test classes.
 * The argument is the folder for the archive that {@link ReleasedAdapterTest} opens.
 */
final class StoredBuckets {
    static final String ARCHIVE = "buckets.zip";
    static final int CAPACITY = 10;
    static final int USED = 7;

    /** So long that the stored bucket neither refills nor expires while the archive is in use. */
    private static final Duration REFILL = Duration.ofDays(200 * 365);

    private StoredBuckets() {}

    static Sinkron start(Path directory) throws IOException {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .logSegmentBytes(1 << 20)
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        return node;
    }

    static Bucket bucket(Sinkron node) {
        BucketConfiguration limits = BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(CAPACITY).refillIntervally(CAPACITY, REFILL))
                .build();
        return SinkronProxyManager.builderFor(node.cache("limits", Codec.utf8(), Codec.bytes()))
                .build()
                .getProxy("anna", () -> limits);
    }

    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createTempDirectory("archive");
        try (Sinkron node = start(directory)) {
            bucket(node).consumeIgnoringRateLimits(USED);
        }
        Archives.pack(directory, Path.of(arguments[0], ARCHIVE));
    }
}
