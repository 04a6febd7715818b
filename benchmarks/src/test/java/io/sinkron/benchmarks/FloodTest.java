package io.sinkron.benchmarks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A real thread makes asynchronous calls as fast as it can. The test is in the module that is built last, because
 * the threads of a seed sweep beside it would leave its four nodes too little CPU to meet their timeouts.
 */
@Tag("slow")
@Timeout(300)
class FloodTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int SECONDS = 8;

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aPlainLoopCostsNoLockAndNoAcknowledgement(boolean isClient, boolean isSend) throws Exception {
        try (TestCluster cluster = TestCluster.start(3)) {
            Sinkron client = cluster.addClient("c1");
            client.awaitReady(LONG);
            Sinkron flooded = isClient ? client : cluster.node(cluster.memberOf("c1"));
            MessageQueue<String> out = flooded.queue("out", Codec.utf8());
            CoherentCache<String, String> cache = flooded.cache("c", Codec.utf8(), Codec.utf8());
            MessageQueue<String> in = client.queue("in", Codec.utf8());
            in.configure(QueueSettings.defaults().visibilityTimeout(LONG.multipliedBy(5)));
            in.sendAll(Collections.nCopies(SECONDS, Message.of("work")));
            List<Delivery<String>> deliveries = in.receive(SECONDS, LONG);
            // The test cluster's own sessions last 2 s, which the collections of this shared heap can use up.
            var session = client.locks().openSession(Duration.ofSeconds(SECONDS), "flood");
            List<LockHandle> locks = new ArrayList<>();
            for (int i = 0; i <= SECONDS; i++) {
                locks.add(session.lock("l" + i, LONG));
            }

            AtomicBoolean isOver = new AtomicBoolean();
            AtomicLong good = new AtomicLong();
            Message<String> message = Message.of("m").timeToLive(Duration.ofSeconds(1));
            Thread loop = new Thread(() -> {
                for (int i = 0; !isOver.get(); i = (i + 1) % 10_000) {
                    CompletableFuture<?> call = isSend
                            ? out.sendAsync(message, CallOptions.DEFAULT)
                            : cache.putAsync("k" + i, "v", PutOptions.DEFAULT, CallOptions.DEFAULT);
                    var _ = call.thenRun(good::incrementAndGet);
                }
            });
            loop.start();
            try {
                for (int i = 0; i < SECONDS; i++) {
                    Thread.sleep(1_000);
                    assertTrue(deliveries.get(i).ackAsync().get(), "the acknowledgement was stale");
                    locks.get(i).closeAsync().get();
                }
                // The first calls have reached their deadlines by now, and useful work must go on all the same.
                long goal = good.get() + 2_000;
                while (good.get() < goal) {
                    Thread.sleep(50);
                }
            } finally {
                isOver.set(true);
                loop.join();
            }
            assertTrue(locks.get(SECONDS).isValid(), "the lock was lost");
        }
    }
}
