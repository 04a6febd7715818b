package io.sinkron.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Sinkron;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class H2OutboxTest extends OutboxContract {
    H2OutboxTest() {
        super(Dialect.H2);
    }

    @Test
    void aSmallCommandLimitSplitsBatchesAndSetsOnlyALargerRowAside() throws Exception {
        String fitting = "x".repeat(100_000);
        database.add(name, fitting, fitting, fitting, "x".repeat(300_000), fitting);
        try (Sinkron small = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .maxCommandBytes(256 << 10)
                .start()) {
            small.awaitReady(Duration.ofMinutes(1));
            forward(new Forwarder(table(database.pool), OutboxRelay.senderOf(small), Duration.ofHours(1)));
        }
        assertEquals(List.of(4, 1), List.of(database.count("sent"), database.count("failed")));
    }
}
