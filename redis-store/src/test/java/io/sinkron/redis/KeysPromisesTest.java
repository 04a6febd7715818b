package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two clusters, one after the other, on the same keys of a real Redis. */
@Tag("slow")
@Timeout(120)
class KeysPromisesTest {
    private static final Pattern HAND_OVER = Pattern.compile("belong to the cluster .* redis-cli SET (\\S+) '(.+?)'");

    private static Sinkron newCluster(RedisProcess redis) throws IOException {
        return Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(
                        RedisStores.connect(redis.uri(), RedisProcess.OPTIONS).queueStore())
                .start();
    }

    @Test
    void aSecondClusterUsesNothingUntilAnOperatorHandsTheKeysOver() throws Exception {
        try (RedisProcess redis = RedisProcess.start()) {
            try (Sinkron old = newCluster(redis)) {
                old.awaitReady(Duration.ofSeconds(30));
                old.queue("jobs", Codec.utf8()).send("old");
                old.queue("jobs", Codec.utf8()).sendLatest("key", "v1", Duration.ZERO);
                old.queue("jobs", Codec.utf8()).sendLatest("key", "v2", Duration.ZERO);
            }
            try (Sinkron node = newCluster(redis)) {
                Matcher advice = HAND_OVER.matcher("");
                while (!advice.reset(node.cluster().reasonsNotReady().toString())
                        .find()) {
                    Thread.sleep(20);
                }
                assertFalse(node.cluster().isReady());
                MessageQueue<String> jobs = node.queue("jobs", Codec.utf8());
                CallOptions brief = CallOptions.DEFAULT.within(Duration.ofMillis(300));
                assertThrows(ExecutionException.class, jobs.sendAsync(Message.of("refused"), brief)::get);

                redis.command("SET", advice.group(1), advice.group(2));
                while (!node.cluster().isReady()) {
                    Thread.sleep(20);
                }
                // Both clusters claim the queue with the same epoch, and count their tickets from 1.
                jobs.sendLatest("key", "v3", Duration.ZERO);
                assertEquals(
                        List.of("old", "v3"),
                        jobs.receive(10, Duration.ofSeconds(10)).stream()
                                .map(Delivery::value)
                                .toList());
            }
        }
    }
}
