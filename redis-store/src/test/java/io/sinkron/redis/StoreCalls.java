package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.StoreException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The words of the tests of failures. */
final class StoreCalls {
    static final long EPOCH = 7;
    private static final SplittableRandom RANDOM = new SplittableRandom(42);

    private StoreCalls() {}

    static Bytes nonce() {
        byte[] bytes = new byte[16];
        RANDOM.nextBytes(bytes);
        return Bytes.wrap(bytes);
    }

    static QueueOp enqueue(Bytes... bodies) {
        return new QueueOp.Enqueue(Arrays.stream(bodies).map(NewMessage::of).toList(), Optional.empty(), nonce());
    }

    static QueueOp enqueue(String... bodies) {
        return enqueue(Arrays.stream(bodies).map(Bytes::utf8).toArray(Bytes[]::new));
    }

    static QueueOp receive(int max) {
        return new QueueOp.Receive(max, 0, "", nonce(), QueueOp.Receive.Kind.PLAIN);
    }

    static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(10, TimeUnit.SECONDS);
    }

    static List<QueueAnswer> run(QueueStore store, String queue, QueueOp... operations) throws Exception {
        return await(store.execute(queue, EPOCH, List.of(operations)));
    }

    static List<String> bodies(QueueAnswer received) {
        return assertInstanceOf(QueueAnswer.Received.class, received).deliveries().stream()
                .map(delivery -> delivery.body().asUtf8())
                .toList();
    }

    static QueueOp ackOf(QueueAnswer received) {
        return new QueueOp.Ack(((QueueAnswer.Received) received)
                .deliveries().stream().map(QueueAnswer.Delivery::receipt).toList());
    }

    /** Repeats a call until Redis answers it, as the owner of a queue does. */
    static <T> T eventually(Supplier<CompletionStage<T>> call) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (true) {
            try {
                return await(call.get());
            } catch (ExecutionException e) {
                assertInstanceOf(StoreException.class, e.getCause());
                assertTrue(System.nanoTime() < end, e.getMessage());
                TimeUnit.MILLISECONDS.sleep(5);
            }
        }
    }

    /** Uses queues in the slots of several nodes, their list, and the cache's memory. */
    static void assertServes(RedisStores stores) throws Exception {
        QueueStore store = stores.queueStore();
        eventually(() -> store.belongsTo(0xabc));
        List<String> queues = List.of("a", "b", "c");
        for (String queue : queues) {
            List<QueueOp> round = List.of(new QueueOp.Claim(), enqueue("in " + queue), receive(1));
            QueueAnswer received =
                    eventually(() -> store.execute(queue, EPOCH, round)).get(2);
            assertEquals(List.of("in " + queue), bodies(received));
            eventually(() -> store.execute(queue, EPOCH, List.of(ackOf(received))));
        }
        assertTrue(eventually(store::queues).containsAll(queues));
        assertEquals(3, eventually(() -> store.list("", 3)).size());
        Bytes key = nonce();
        MemoryValue value = new MemoryValue(5, false, Bytes.utf8("v"), 0, List.of());
        List<MemoryOp> operations = List.of(new MemoryOp.PutIfNewer(key, 1, value), new MemoryOp.GetFenced(key, 1));
        assertEquals(
                new MemoryAnswer.Fetched(value),
                eventually(() -> stores.memoryStore().execute(operations)).get(1));
    }

    /** Connects, and does {@link #assertServes(RedisStores)}. */
    static void assertServes(String uri) throws Exception {
        try (RedisStores stores = RedisStores.connect(uri, RedisProcess.OPTIONS)) {
            assertServes(stores);
        }
    }

    /** Checks that no connection can be made, and why; returns the message. */
    static String assertRefused(String uri, String why) {
        String message = assertThrows(
                        IOException.class,
                        () -> RedisStores.connect(uri, RedisProcess.OPTIONS).close())
                .getMessage();
        assertTrue(message.contains(why), message);
        return message;
    }

    /** Waits for a finding whose message has the text. */
    static Finding awaitFinding(Supplier<List<Finding>> findings, FindingCode code, String text)
            throws InterruptedException {
        Predicate<Finding> wanted =
                finding -> code.matches(finding) && finding.message().contains(text);
        return awaitFindings(findings, all -> all.stream().anyMatch(wanted)).stream()
                .filter(wanted)
                .findFirst()
                .orElseThrow();
    }

    /** Waits until no finding has the code. */
    static void awaitNo(Supplier<List<Finding>> findings, FindingCode code) throws InterruptedException {
        awaitFindings(findings, all -> all.stream().noneMatch(code::matches));
    }

    private static List<Finding> awaitFindings(Supplier<List<Finding>> findings, Predicate<List<Finding>> wanted)
            throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        List<Finding> all = findings.get();
        for (; !wanted.test(all); all = findings.get()) {
            assertTrue(System.nanoTime() < end, all.toString());
            TimeUnit.MILLISECONDS.sleep(10);
        }
        return all;
    }

    /** How a call fails: always so, and soon. */
    static StoreException failureOf(CompletionStage<?> stage) {
        ExecutionException failure = assertThrows(ExecutionException.class, () -> await(stage));
        return assertInstanceOf(StoreException.class, failure.getCause());
    }
}
