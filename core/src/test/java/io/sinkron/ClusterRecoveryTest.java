package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.ClusterRecovery.Plan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A recovery reads a log of any length in pages. What a cluster of three makes of it is tested with real servers. */
@Timeout(60)
@Tag("slow")
class ClusterRecoveryTest {
    private static final int MESSAGES = 30;
    private static final int MESSAGE_BYTES = 500_000;

    @TempDir
    Path directory;

    private Sinkron start() throws IOException {
        Sinkron node = Sinkron.builder().node("n1").dataDirectory(directory).start();
        node.awaitReady(Duration.ofSeconds(30));
        return node;
    }

    @Test
    void aLogOfSeveralPagesIsInTheNewClusterToItsLastEntry() throws IOException {
        long last;
        try (Sinkron node = start()) {
            for (int i = 0; i < MESSAGES; i++) {
                node.queue("q", Codec.bytes()).send(new byte[MESSAGE_BYTES]);
            }
            last = node.cluster().status().appliedIndex();
        }
        Plan plan = ClusterRecovery.plan(directory);
        assertTrue(plan.lastIndex() >= last, plan + " after " + last);
        assertEquals(List.of(), plan.lost());
        Plan done = ClusterRecovery.recover(directory);
        assertEquals(plan.lastIndex(), done.lastIndex());
        try (Sinkron node = start()) {
            int found = 0;
            for (int received = -1; received != 0; found += received) {
                received = node.queue("q", Codec.bytes())
                        .receive(10, Duration.ZERO)
                        .size();
            }
            assertEquals(MESSAGES, found);
        }
    }
}
