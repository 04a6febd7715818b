package io.sinkron.transport.inmemory.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client's subscription to a backlog of large messages. */
@Tag("slow")
class LargeMessagesTest {
    private static final int MESSAGES = 192;
    private static final int PER_MEBIBYTE = 16;

    @Test
    void aSubscriberGetsMoreAtOnceThanOneCommandOfSendsHolds() {
        try (SimulatedNodes cluster = new SimulatedNodes(
                1,
                SimulatedNodes.SEED,
                options -> options.withLimits(options.limits().withStateBudgetBytes(256 << 20)))) {
            int client = cluster.addClient();
            cluster.run(0, () -> {
                for (int i = 0; i < MESSAGES; i++) {
                    cluster.node(0).queue("q", Codec.bytes()).send(new byte[(1 << 20) / PER_MEBIBYTE]);
                }
            });
            List<String> ids = new ArrayList<>();
            List<Duration> times = new ArrayList<>();
            cluster.run(
                    client,
                    () -> cluster.node(client).queue("q", Codec.bytes()).subscribe(message -> {
                        ids.add(message.id());
                        times.add(cluster.now());
                    }));
            cluster.until(() -> ids.size() == MESSAGES);
            assertEquals(MESSAGES, ids.stream().distinct().count());
            int most = times.stream()
                    .mapToInt(time -> Collections.frequency(times, time))
                    .max()
                    .orElseThrow();
            assertTrue(most > 2 * PER_MEBIBYTE, most + " messages at once");
        }
    }
}
