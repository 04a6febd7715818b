package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.common.DeadLetters;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.queue.QueuedMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** The rules of default dead-letter queues and of a dead letter's headers, for any store, in real or virtual time. */
public final class DefaultQueueScenarios {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration STEP = Duration.ofMillis(20);
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final List<String> SOURCES = List.of("random-a", "random-b", "random-c");

    private final Sinkron node;

    /** The model of the random walk: the letters in each source's default queue, and the retentions that they keep. */
    private final Map<String, Long> letters = new HashMap<>();

    private final Map<String, Long> kept = new HashMap<>();

    public DefaultQueueScenarios(Sinkron node) {
        this.node = node;
    }

    public void runAll() {
        aLetterGetsThePresentRetentionAndStoredOnesKeepTheirEnd();
        usersCannotChangeWhatFollowsTheSource();
        aLetterThatFittedItsSourceFitsTheEmptyQueues();
        aLetterReturnsOneQueueAtATimeWithItsFirstId();
        itDisappearsWhenItIsEmptyAndItsSourceIsGone();
    }

    private MessageQueue<String> queue(String name) {
        return node.queue(name, Codec.utf8());
    }

    private static String dead(String source) {
        return DeadLetters.queueOf(source);
    }

    public Optional<QueueStats> stats(String name) {
        try {
            return Optional.of(queue(name).stats());
        } catch (NoSuchQueueException absent) {
            return Optional.empty();
        }
    }

    public QueueSettings settings(String name) {
        return stats(name).map(QueueStats::settings).orElse(QueueSettings.defaults());
    }

    private long ready(String name) {
        return stats(name).map(QueueStats::ready).orElse(0L);
    }

    private List<QueuedMessage<String>> peek(String name) {
        return queue(name).peek(MessageState.READY, "", 100).messages();
    }

    /** Waits in a call of the node, which also works in virtual time. */
    public void pass(Duration time) {
        queue("never-sent-to").receive(1, time);
    }

    private void await(String what, BooleanSupplier condition) {
        for (long steps = PATIENCE.dividedBy(STEP); !condition.getAsBoolean(); steps--) {
            assertTrue(steps > 0, what);
            pass(STEP);
        }
    }

    /** Waits without a call to the queue, which would make its owner look at it. */
    public void awaitGone(String name) {
        await(
                name + " disappears",
                () -> node.queues().queues("", 100).queues().stream()
                        .map(QueueService.QueueStatus::queue)
                        .noneMatch(name::equals));
    }

    private void reject(String name, String reason) {
        assertTrue(queue(name).receive(1, PATIENCE).getFirst().reject(reason));
    }

    private void awaitMoves(String name) {
        await("the messages leave " + name, () -> queue(name).stats().leaving() == 0);
    }

    /** Sends a message and makes it a dead letter. Returns its id when it has arrived. */
    public String die(String name, String body) {
        String id = queue(name).send(body);
        reject(name, "bad");
        awaitMoves(name);
        return id;
    }

    public void retain(String name, Duration time) {
        queue(name).reconfigure(settings -> settings.retention(time));
    }

    private void aLetterGetsThePresentRetentionAndStoredOnesKeepTheirEnd() {
        die("expiring", "before");
        queue("expiring").send("short");
        retain("expiring", Duration.ofMillis(300));
        reject("expiring", "bad");
        awaitMoves("expiring");
        node.queues().drop("expiring");
        die("expiring", "after");
        await("one letter expires", () -> ready(dead("expiring")) == 2);
        pass(Duration.ofMillis(400));
        assertEquals(
                List.of("before", "after"),
                peek(dead("expiring")).stream().map(QueuedMessage::value).toList());
    }

    private void usersCannotChangeWhatFollowsTheSource() {
        queue("bounded").configure(QueueSettings.defaults().maxLength(5));
        die("bounded", "job");
        MessageQueue<String> dead = queue(dead("bounded"));
        for (UnaryOperator<QueueSettings> change : List.<UnaryOperator<QueueSettings>>of(
                settings -> settings.maxLength(0),
                settings -> settings.maxBytes(1 << 20),
                settings -> settings.retention(Duration.ofDays(1)))) {
            String why = assertThrows(BadRequestException.class, () -> dead.reconfigure(change))
                    .getMessage();
            assertTrue(why.contains("name a dead-letter queue"), why);
        }
        QueueSettings own =
                dead.reconfigure(settings -> settings.maxDeliveries(3).deadLetterQueue("last-resort"));
        assertEquals(QueueSettings.defaults().maxLength(5).maxDeliveries(3).deadLetterQueue("last-resort"), own);

        queue("bounded").reconfigure(settings -> settings.maxLength(2));
        die("bounded", "job");
        assertEquals(own.maxLength(2), dead.stats().settings());
        assertEquals(
                own.maxLength(2),
                node.queues()
                        .queues("sinkron:dead:b", 1)
                        .queues()
                        .getFirst()
                        .stats()
                        .settings());
        reject(dead.name(), "bad again");
        await("the named queue gets it", () -> ready("last-resort") == 1);
    }

    private void aLetterThatFittedItsSourceFitsTheEmptyQueues() {
        queue("tight").configure(QueueSettings.defaults().maxBytes(1_000));
        die("tight", "x".repeat(590));
        queue("tight").send("y".repeat(590));
        reject("tight", "bad");
        assertEquals(1, ready(dead("tight")), "the second one waits");
        reject(dead("tight"), "a longer reason than before");
        awaitMoves("tight");
        assertEquals(List.of(1L, 1L), List.of(ready(dead("tight")), ready(dead(dead("tight")))));
    }

    private void aLetterReturnsOneQueueAtATimeWithItsFirstId() {
        queue("named").reconfigure(settings -> settings.deadLetterQueue("shared"));
        for (String home : List.of("named", "unnamed", "long".repeat(127))) {
            String id = queue(home).send("job");
            queue(home).reconfigure(settings -> settings.maxDeliveries(1));
            var consumer = queue(home).subscribe(message -> {
                throw new IllegalStateException("x".repeat(2_000), new RuntimeException(new IOException("no rate")));
            });
            String first = settings(home).deadLetter().orElseThrow();
            await("the handler fails", () -> ready(first) == 1);
            consumer.close();
            String reason = peek(first).getFirst().headers().get("sinkron-dead-reason");
            assertTrue(reason.endsWith("x; caused by java.io.IOException: no rate"), reason);

            reject(first, "the latest");
            awaitMoves(first);
            String second = settings(first).deadLetter().orElseThrow();
            assertEquals(first, peek(second).getFirst().headers().get("sinkron-dead-queue"));
            for (String from : List.of(second, first)) {
                assertEquals(1, node.queues().redrive(from, 0).redriven());
                awaitMoves(from);
            }
            assertEquals(
                    Map.of("sinkron-dead-id", id, "sinkron-dead-queue", home, "sinkron-dead-reason", "the latest"),
                    peek(home).getFirst().headers());
            reject(home, "again");
            awaitMoves(home);
            assertEquals(id, peek(first).getFirst().headers().get("sinkron-dead-id"));
        }
    }

    private void itDisappearsWhenItIsEmptyAndItsSourceIsGone() {
        String longest = "n".repeat(512);
        for (String name : List.of("emptied-first", "dropped-first", "holding", "alive", longest)) {
            die(name, "job");
        }
        queue(dead("not-yet")).reconfigure(settings -> settings.maxDeliveries(1_000));
        reject(dead("emptied-first"), "bad");
        awaitMoves(dead("emptied-first"));
        List.of(dead(dead("emptied-first")), dead("alive"), dead(longest)).forEach(node.queues()::purge);
        List.of("emptied-first", "dropped-first", "holding", longest).forEach(node.queues()::drop);
        assertTrue(queue(dead("dropped-first")).receive(1, PATIENCE).getFirst().ack());

        List.of(dead("emptied-first"), dead("dropped-first"), dead(longest), dead(dead("emptied-first")))
                .forEach(this::awaitGone);
        assertEquals(1, ready(dead("holding")));
        assertTrue(stats(dead("alive")).isPresent());
        assertEquals(1_000, settings(dead("not-yet")).maxDeliveries());
        node.queues().drop(dead("dropped-first"));
    }

    // ---- the random walk

    private boolean hasLevelNine() {
        return node.cluster().status().level() >= FeatureLevel.V9;
    }

    private static long longer(long retention, long other) {
        return retention == 0 || other == 0 ? 0 : Math.max(retention, other);
    }

    /** Notes which retentions the default queues must keep. To be called just before the level rises. */
    public void beforeRise() {
        kept.entrySet().removeIf(own -> {
            long ofSource = settings(own.getKey()).retentionMillis();
            return longer(own.getValue(), ofSource) == ofSource;
        });
    }

    /** Reconfigures, drops and recreates queues while their messages die, and checks each letter's arrival. */
    public void walk(SplittableRandom random, int steps) {
        for (int step = 0; step < steps; step++) {
            String source = SOURCES.get(random.nextInt(SOURCES.size()));
            switch (random.nextInt(8)) {
                case 0, 1 -> queue(source).configure(anySettings(random));
                case 2 -> stats(source).ifPresent(_ -> node.queues().drop(source));
                case 3 -> purgeLetters(source);
                default -> dieUnderTheRule(source, random);
            }
            assertEquals(letters.getOrDefault(source, 0L), ready(dead(source)), source);
            SOURCES.forEach(this::awaitDisappearance);
        }
    }

    private void awaitDisappearance(String source) {
        if (hasLevelNine() && !letters.containsKey(source) && stats(source).isEmpty()) {
            awaitGone(dead(source));
            kept.remove(source);
        }
    }

    private static QueueSettings anySettings(SplittableRandom random) {
        return QueueSettings.defaults()
                .maxLength(random.nextInt(4))
                .maxBytes(random.nextInt(3) * 100_000L)
                .retention(Duration.ofMillis(random.nextInt(4) * HOUR));
    }

    private void purgeLetters(String source) {
        if (letters.remove(source) != null) {
            node.queues().purge(dead(source));
        }
    }

    private void dieUnderTheRule(String source, SplittableRandom random) {
        queue(source).send("job");
        QueueSettings before = settings(source);
        long waiting = letters.getOrDefault(source, 0L);
        boolean isFull = before.maxLength() > 0 && waiting >= before.maxLength();
        var death = queue(source).receive(1, PATIENCE).getFirst().rejectAsync("bad");
        if (!isFull && hasLevelNine() && random.nextBoolean()) {
            // The letter may be stored before or after this change.
            queue(source).configure(anySettings(random).maxLength(0));
        }
        await("the message dies", death::isDone);
        if (isFull) {
            assertEquals(List.of(1L, waiting), List.of(queue(source).stats().leaving(), ready(dead(source))));
            purgeLetters(source);
        }
        awaitMoves(source);
        letters.merge(source, 1L, Long::sum);

        QueueSettings found = settings(dead(source));
        List<QueueSettings> allowed = List.of(expected(source, before), expected(source, settings(source)));
        assertTrue(allowed.contains(found), () -> found + " is none of " + allowed);
        assertFalse(found.maxLength() > 0 && ready(dead(source)) > found.maxLength());
        if (!hasLevelNine()) {
            kept.put(source, found.retentionMillis());
        }
    }

    private QueueSettings expected(String source, QueueSettings ofSource) {
        long retention = longer(kept.getOrDefault(source, 1L), ofSource.retentionMillis());
        return ofSource.retention(Duration.ofMillis(retention)).deadLetterQueue(dead(dead(source)));
    }
}
