package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.run;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operations on many messages: no script does much, and whatever ends them half-way loses and doubles nothing. */
@Tag("slow")
class LongOperationsTest {
    private static final String QUEUE = "q";
    private static final Pattern CALLS = Pattern.compile("cmdstat_([a-z]+):calls=([0-9]+)");

    /** As {@link RedisQueueStore#BUDGET}, with what a call needs for itself and for its last few messages. */
    private static final long MOST_COMMANDS = RedisQueueStore.BUDGET * 3L / 2;

    /** Messages that need every index. */
    private static QueueOp.Enqueue enqueue(int from, int count) {
        List<NewMessage> messages = new ArrayList<>();
        for (int i = from; i < from + count; i++) {
            messages.add(new NewMessage(
                    Bytes.utf8("m" + i),
                    Map.of(),
                    i % 10,
                    0,
                    1_000_000,
                    Optional.of("d" + i),
                    i % 2 == 0 ? Optional.of("g" + i % 7) : Optional.empty()));
        }
        return new QueueOp.Enqueue(messages, Optional.empty(), StoreCalls.nonce());
    }

    /** How many commands scripts have run, and how many scripts there were. */
    private static long[] commandsAndScripts(RedisProcess redis) {
        Matcher matcher = CALLS.matcher(redis.command("INFO", "commandstats"));
        long commands = 0;
        long scripts = 0;
        while (matcher.find()) {
            long calls = Long.parseLong(matcher.group(2));
            commands += calls;
            scripts += matcher.group(1).matches("evalsha|fcall") ? calls : 0;
        }
        return new long[] {commands, scripts};
    }

    @Test
    void noScriptExceedsItsBudgetForAnyQueueLength() throws Exception {
        ManualClock clock = new ManualClock(1_000_000);
        try (RedisProcess redis = RedisProcess.start();
                RedisStores stores = RedisStores.connect(
                        redis.uri(),
                        RedisProcess.OPTIONS,
                        RedisStores.Parts.real().withClock(clock))) {
            QueueStore store = stores.queueStore();
            run(store, QUEUE, new QueueOp.Claim());
            Map<String, QueueOp> operations = new LinkedHashMap<>();
            operations.put("enqueue", enqueue(0, 1_000));
            operations.put("more", enqueue(1_000, 1_000));
            operations.put(
                    "receive", new QueueOp.Receive(1_000, 0, "c", StoreCalls.nonce(), QueueOp.Receive.Kind.PLAIN));
            operations.put("peek", new QueueOp.Peek(MessageState.READY, Optional.empty(), 1_000));
            operations.put("a consumer's end", new QueueOp.ReturnConsumer("c"));
            operations.put("redrive", new QueueOp.Redrive("other", 0));
            operations.put("moves", new QueueOp.TakeMoves("", 1_000));
            operations.put("purge", new QueueOp.Purge());
            operations.put("again", enqueue(2_000, 1_000));
            for (Map.Entry<String, QueueOp> operation : operations.entrySet()) {
                assertBounded(redis, store, operation.getKey(), operation.getValue());
            }
            clock.advance(2_000_000);
            assertBounded(redis, store, "expiry", new QueueOp.Sweep(1_000));
            assertBounded(redis, store, "drop", new QueueOp.Drop());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ack", "nack", "extend"})
    void anOperationThatTheBudgetCutsAnswersForEachReceiptOnce(String kind) throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                RedisStores stores = RedisStores.connect(
                        redis.uri(),
                        RedisProcess.OPTIONS,
                        RedisStores.Parts.real().withBudget(1))) {
            QueueStore store = stores.queueStore();
            List<String> receipts = deliveredFromGroups(store, 70);
            List<String> stale = List.of("second", "last of a part", "last of all");
            receipts.add(1, stale.get(0));
            receipts.add(31, stale.get(1));
            receipts.add(stale.get(2));
            Map.Entry<QueueOp, QueueAnswer> expected = switch (kind) {
                case "ack" -> Map.entry(new QueueOp.Ack(receipts), new QueueAnswer.Acked(70, stale));
                case "nack" ->
                    Map.entry(new QueueOp.Nack(receipts, 0, false, ""), new QueueAnswer.Returned(70, stale, false));
                default -> Map.entry(new QueueOp.Extend(receipts, 1_000), new QueueAnswer.Extended(70, stale));
            };
            assertEquals(List.of(expected.getValue()), run(store, QUEUE, expected.getKey()));
        }
    }

    /** The script does acks that follow each other together. */
    @Test
    void manyAcksOfGroupsStayWithinTheBudget() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            QueueOp[] acks = deliveredFromGroups(store, 120).stream()
                    .map(receipt -> new QueueOp.Ack(List.of(receipt)))
                    .toArray(QueueOp[]::new);
            assertEquals(
                    Collections.nCopies(acks.length, new QueueAnswer.Acked(1, List.of())),
                    assertBounded(redis, store, "acks", acks));
        }
    }

    /** Returns the receipts of one message from each of so many groups. */
    private static List<String> deliveredFromGroups(QueueStore store, int groups) throws Exception {
        List<NewMessage> messages = new ArrayList<>();
        for (int i = 0; i < groups; i++) {
            messages.add(new NewMessage(Bytes.EMPTY, Map.of(), 4, 0, 0, Optional.empty(), Optional.of("g" + i)));
        }
        run(store, QUEUE, new QueueOp.Claim(), new QueueOp.Enqueue(messages, Optional.empty(), StoreCalls.nonce()));
        QueueAnswer received = run(store, QUEUE, StoreCalls.receive(groups)).get(0);
        List<String> receipts = new ArrayList<>();
        ((QueueAnswer.Received) received).deliveries().forEach(delivery -> receipts.add(delivery.receipt()));
        return receipts;
    }

    /** A list is read past the owner, who alone puts messages in their places. */
    @Test
    void aListCountsMessagesThatAreNotInTheirPlacesYet() throws Exception {
        ManualClock clock = new ManualClock(1_000_000);
        try (RedisProcess redis = RedisProcess.start();
                RedisStores stores = RedisStores.connect(
                        redis.uri(),
                        RedisProcess.OPTIONS,
                        RedisStores.Parts.real().withClock(clock))) {
            QueueStore store = stores.queueStore();
            List<NewMessage> messages = new ArrayList<>(enqueue(0, 700).messages());
            messages.addAll(Collections.nCopies(
                    300, new NewMessage(Bytes.EMPTY, Map.of(), 4, 60_000, 0, Optional.empty(), Optional.empty())));
            run(store, QUEUE, new QueueOp.Claim());
            run(store, QUEUE, new QueueOp.Enqueue(messages, Optional.empty(), StoreCalls.nonce()));
            clock.advance(70);
            QueueAnswer.Counted before = listed(store);
            assertEquals(List.of(700L, 300L, 70L), List.of(before.ready(), before.delayed(), before.oldestAgeMillis()));
            QueueAnswer.Counted counted =
                    (QueueAnswer.Counted) await(store.execute(QUEUE, EPOCH, List.of(new QueueOp.Stats())))
                            .get(0);
            assertEquals(counted, before);
            assertEquals(counted, listed(store));
        }
    }

    @Test
    void theOldestMessageIsFoundAfterALongEnqueueIntoAShortQueue() throws Exception {
        ManualClock clock = new ManualClock(1_000_000);
        try (RedisProcess redis = RedisProcess.start();
                RedisStores stores = RedisStores.connect(
                        redis.uri(),
                        RedisProcess.OPTIONS,
                        RedisStores.Parts.real().withClock(clock))) {
            QueueStore store = stores.queueStore();
            run(store, QUEUE, new QueueOp.Claim(), StoreCalls.enqueue("first"));
            // The long enqueue begins the second bucket, and the short ones the third.
            for (int size : List.of(300, 100, 100, 100)) {
                List<NewMessage> messages = Collections.nCopies(size, NewMessage.of(Bytes.EMPTY));
                run(store, QUEUE, new QueueOp.Enqueue(messages, Optional.empty(), StoreCalls.nonce()));
                QueueOp receive = new QueueOp.Receive(1_000, 0, "", StoreCalls.nonce(), QueueOp.Receive.Kind.PLAIN);
                QueueAnswer.Received received = (QueueAnswer.Received)
                        await(store.execute(QUEUE, EPOCH, List.of(receive))).get(0);
                run(
                        store,
                        QUEUE,
                        new QueueOp.Ack(received.deliveries().stream()
                                .map(QueueAnswer.Delivery::receipt)
                                .toList()));
            }
            run(store, QUEUE, StoreCalls.enqueue("last"));
            clock.advance(70);
            assertEquals(70, listed(store).oldestAgeMillis());
        }
    }

    private static QueueAnswer.Counted listed(QueueStore store) throws Exception {
        return await(store.list("", 10)).get(0).counted();
    }

    private static List<QueueAnswer> assertBounded(
            RedisProcess redis, QueueStore store, String what, QueueOp... operations) throws Exception {
        redis.command("CONFIG", "RESETSTAT");
        List<QueueAnswer> answers = run(store, QUEUE, operations);
        long[] counts = commandsAndScripts(redis);
        assertTrue(
                counts[0] <= counts[1] * MOST_COMMANDS,
                () -> what + " took " + counts[0] + " commands in " + counts[1] + " scripts");
        return answers;
    }

    @Test
    void anOperationThatEndsHalfWayLosesAndDoublesNothing() throws Exception {
        int messages = 24;
        try (RedisProcess redis = RedisProcess.start();
                TcpProxy proxy = new TcpProxy(redis);
                RedisStores stores = RedisStores.connect(
                        proxy.uri(),
                        RedisProcess.OPTIONS,
                        RedisStores.Parts.real().withBudget(60));
                RedisStores successor = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS)) {
            List<QueueOp> operations = List.of(
                    new QueueOp.Receive(messages, 0, "c", StoreCalls.nonce(), QueueOp.Receive.Kind.PLAIN),
                    new QueueOp.ReturnConsumer("held"),
                    new QueueOp.Redrive("other", 0),
                    new QueueOp.Purge());
            int cuts = 0;
            for (QueueOp operation : operations) {
                boolean isCut = true;
                for (int at = 1; isCut; at++) {
                    String queue = "q" + cuts++;
                    untilDone(stores.queueStore(), queue, new QueueOp.Claim(), enqueue(0, messages));
                    untilDone(
                            stores.queueStore(),
                            queue,
                            new QueueOp.Receive(6, 0, "held", StoreCalls.nonce(), QueueOp.Receive.Kind.PLAIN));
                    proxy.cutAtScript(at, at % 2 == 0);
                    try {
                        await(stores.queueStore().execute(queue, EPOCH, List.of(operation)));
                    } catch (ExecutionException cut) {
                        // that is what is tried
                    }
                    isCut = proxy.endCut();
                    assertAccount(successor.queueStore(), queue, operation, messages);
                }
            }
            assertTrue(cuts > 2 * operations.size(), "only " + cuts + " ends were tried");
        }
    }

    @Test
    void aLongEnqueueThatEndsHalfWayIsStoredWhollyOrNotAtAll() throws Exception {
        int messages = 100;
        try (RedisProcess redis = RedisProcess.start();
                TcpProxy proxy = new TcpProxy(redis);
                RedisStores stores = RedisStores.connect(proxy.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            List<Long> stored = new ArrayList<>();
            for (int part = 1; part <= 4; part++) {
                String queue = "q" + part;
                untilDone(store, queue, new QueueOp.Claim(), StoreCalls.enqueue("first"));
                proxy.cutAtScript(part, true);
                StoreCalls.failureOf(store.execute(queue, EPOCH, List.of(enqueue(0, messages))));
                proxy.endCut();
                untilDone(store, queue, new QueueOp.Claim());
                stored.add(ready(store, queue));
                run(store, queue, StoreCalls.enqueue("between"), enqueue(0, messages));
                assertEquals(messages + 2, ready(store, queue), "the dedup ids of lost parts don't count");
                assertEquals(":0\r\n", redis.command("EXISTS", key(queue, "staged"), key(queue, "incoming")));
            }
            assertEquals(List.of(1L, 1L, 1L, messages + 1L), stored);
        }
    }

    /** As after a failover to a replica that is behind. The store asks for the time before each script. */
    @ParameterizedTest
    @ValueSource(strings = {"staged", "incoming"})
    void aLongEnqueueFailsIfRedisHasLostAPart(String lost) throws Exception {
        try (RedisProcess redis = RedisProcess.start()) {
            Supplier<String> clock = () -> {
                redis.command("DEL", key(QUEUE, lost));
                return "";
            };
            try (RedisStores stores = RedisStores.connect(
                    redis.uri(), RedisProcess.OPTIONS, RedisStores.Parts.real().withClock(clock))) {
                QueueStore store = stores.queueStore();
                run(store, QUEUE, new QueueOp.Claim(), StoreCalls.enqueue("first"));
                String failure = StoreCalls.failureOf(store.execute(QUEUE, EPOCH, List.of(enqueue(0, 100))))
                        .getMessage();
                assertTrue(failure.contains("lost the first parts"), failure);
                assertEquals(1, ready(store, QUEUE));
            }
        }
    }

    private static String key(String queue, String suffix) {
        return "sinkron:{" + queue + "}:" + suffix;
    }

    private static long ready(QueueStore store, String queue) throws Exception {
        return ((QueueAnswer.Counted) run(store, queue, new QueueOp.Stats()).get(0)).ready();
    }

    /** The next owner finds each message once, in one place; none only if all were to go. */
    private static void assertAccount(QueueStore store, String queue, QueueOp operation, int messages)
            throws Exception {
        List<QueueAnswer> answers = await(store.execute(
                queue,
                EPOCH + 1,
                List.of(
                        new QueueOp.Claim(),
                        new QueueOp.Peek(MessageState.READY, Optional.empty(), 1_000),
                        new QueueOp.Peek(MessageState.IN_FLIGHT, Optional.empty(), 1_000),
                        new QueueOp.TakeMoves("", 1_000),
                        new QueueOp.Stats())));
        List<String> ids = new ArrayList<>();
        ((QueueAnswer.Peeked) answers.get(1)).messages().forEach(message -> ids.add(message.id()));
        ((QueueAnswer.Peeked) answers.get(2)).messages().forEach(message -> ids.add(message.id()));
        QueueAnswer.Counted counted = (QueueAnswer.Counted) answers.get(4);
        assertEquals(ids.size(), counted.ready() + counted.inFlight(), "the counts after " + operation);
        ((QueueAnswer.Moves) answers.get(3)).moves().forEach(move -> ids.add(move.id()));
        boolean isPurged = operation instanceof QueueOp.Purge && ids.isEmpty();
        assertEquals(isPurged ? 0 : messages, ids.size(), "messages after " + operation);
        assertEquals(ids.size(), ids.stream().distinct().count(), "a message is in two places after " + operation);
    }

    /** As an owner does while a connection is made anew. */
    private static void untilDone(QueueStore store, String queue, QueueOp... operations) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (true) {
            try {
                run(store, queue, operations);
                return;
            } catch (ExecutionException e) {
                assertTrue(System.nanoTime() < end, e.toString());
                TimeUnit.MILLISECONDS.sleep(2);
            }
        }
    }
}
