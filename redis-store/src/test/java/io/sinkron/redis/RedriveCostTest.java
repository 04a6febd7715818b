package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A script blocks all of Redis, so a redrive's commands must follow the messages that it moves. */
class RedriveCostTest {
    private static List<NewMessage> messages(int count, String group, int priority, long delayMillis) {
        return Collections.nCopies(
                count,
                new NewMessage(Bytes.EMPTY, Map.of(), priority, delayMillis, 0, Optional.empty(), Optional.of(group)));
    }

    @Test
    void theDelayedMessagesOfAGroupAreSkipped() throws Exception {
        try (RedisProcess redis = RedisProcess.start("maxmemory-policy", "noeviction");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            store.featureLevel(5);
            List<NewMessage> all = new ArrayList<>(messages(2, "other", 4, 0));
            all.addAll(messages(900, "account", 4, 3_600_000));
            all.addAll(messages(5, "account", 9, 0));
            QueueOp send = new QueueOp.Enqueue(all, Optional.empty(), Bytes.utf8("0123456789abcdef"));
            await(store.execute("q", 1, List.of(new QueueOp.Claim(), send)));
            // The next call completes the indexes of a large send.
            await(store.execute("q", 1, List.of(new QueueOp.Peek(MessageState.READY, Optional.empty(), 1))));
            redis.command("CONFIG", "RESETSTAT");

            QueueAnswer moved = await(store.execute("q", 1, List.of(new QueueOp.Redrive("target", 0))))
                    .get(0);
            assertEquals(7, ((QueueAnswer.Redriven) moved).count());
            String commands =
                    redis.command("INFO", "stats").replaceAll("(?s).*total_commands_processed:(\\d+).*", "$1");
            assertTrue(Long.parseLong(commands) < 500, () -> redis.command("INFO", "commandstats"));
        }
    }
}
