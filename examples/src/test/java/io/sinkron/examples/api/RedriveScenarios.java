package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.queue.RedriveResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Redrives without a target, for any kind of node and store. */
public final class RedriveScenarios {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(PATIENCE);

    private final Sinkron node;

    public RedriveScenarios(Sinkron node) {
        this.node = node;
    }

    public void runAll() {
        eachMessageReturnsToItsOwnQueue();
        messagesThatCannotReturnStayAndDelayNoOthers();
        aFullOriginDelaysOnlyItsOwnMessages();
        groupsKeepTheirOrderAcrossPagesAndPriorities();
        messagesThatDieAgainStay();
        assertThrows(NoSuchQueueException.class, () -> node.queues().redrive("absent", 0));
    }

    MessageQueue<String> queue(String name) {
        return node.queue(name, Codec.utf8());
    }

    MessageQueue<String> origin(String name, String dead) {
        queue(name).configure(QueueSettings.defaults().deadLetterQueue(dead));
        return queue(name);
    }

    static Message<String> letter(String origin, String body) {
        return Message.of(body).header("sinkron-dead-queue", origin);
    }

    private static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "the messages never arrived");
            LockSupport.parkNanos(10_000_000);
        }
    }

    private RedriveResult redrive(String queue, int max) {
        return node.queues().redriveAsync(queue, max, PATIENT).join();
    }

    private static RedriveResult all(long count) {
        return new RedriveResult(count, 0, List.of(), true);
    }

    private List<QueuedMessage<String>> ready(String name, int count) {
        await(() -> queue(name).stats().ready() == count);
        return queue(name).peek(MessageState.READY, "", 1_000).messages();
    }

    private List<String> bodies(String name, int count) {
        return ready(name, count).stream().map(QueuedMessage::value).toList();
    }

    private void eachMessageReturnsToItsOwnQueue() {
        int dead = 0;
        for (String name : List.of("a", "b")) {
            origin(name, "shared")
                    .sendAll(IntStream.range(0, 3)
                            .mapToObj(i -> Message.of(name + i))
                            .toList());
            queue(name).receive(3, PATIENCE).forEach(message -> message.reject("bad"));
            dead += 3;
            ready("shared", dead);
        }
        List<QueuedMessage<String>> letters = ready("shared", 6);
        List<String> ids =
                List.of(letters.get(4).id(), "unknown", letters.get(2).id());
        assertEquals(all(2), node.queues().redriveAsync("shared", ids, PATIENT).join());
        assertEquals(all(0), node.queues().redriveAsync("shared", ids, PATIENT).join());
        assertEquals(List.of("a2"), bodies("a", 1));
        assertEquals(all(3), redrive("shared", 3));
        assertEquals(List.of("b2"), bodies("shared", 1));
        assertEquals(all(1), redrive("shared", 0));
        assertEquals(List.of("a2", "a0", "a1"), bodies("a", 3));
        assertEquals(List.of("b1", "b0", "b2"), bodies("b", 3));
    }

    private void messagesThatCannotReturnStayAndDelayNoOthers() {
        origin("good", "mixed");
        origin("dropped", "mixed");
        origin("unrelated", "elsewhere");
        node.queues().drop("dropped");
        List<Message<String>> letters = new ArrayList<>(List.of(Message.of("plain")));
        for (String origin : List.of("mixed", "dropped", "dropped", "unrelated", "{x}", "y".repeat(600), "good")) {
            letters.add(letter(origin, "body"));
        }
        queue("mixed").sendAll(letters);

        RedriveResult result = redrive("mixed", 1);
        assertEquals(
                new RedriveResult(
                        1,
                        7,
                        List.of(
                                "The header sinkron-dead-queue is missing",
                                "The header sinkron-dead-queue names this queue itself",
                                "The queue 'dropped' does not exist",
                                "The queue 'unrelated' has another dead-letter queue",
                                "The queue '{x}' has an invalid name",
                                "The queue '" + "y".repeat(512) + "' has an invalid name"),
                        true),
                result);
        ready("good", 1);
        ready("mixed", 7);
        assertThrows(NoSuchQueueException.class, () -> node.queues().status("dropped"));
    }

    private void aFullOriginDelaysOnlyItsOwnMessages() {
        origin("roomy", "waiting");
        queue("full").configure(QueueSettings.defaults().maxLength(1).deadLetterQueue("waiting"));
        queue("full").send("first");
        queue("waiting").sendAll(List.of(letter("full", "second"), letter("roomy", "other")));
        assertEquals(all(2), redrive("waiting", 0));
        ready("roomy", 1);
        await(() -> queue("waiting").stats().leaving() == 1);
        queue("full").receive(1, PATIENCE).get(0).ack();
        assertEquals(List.of("second"), bodies("full", 1));
    }

    private void groupsKeepTheirOrderAcrossPagesAndPriorities() {
        origin("ordered", "long");
        Random random = new Random(1);
        int[] priorities = {0, 4, 4, 4, 4, 9};
        for (int from = 0; from < 1_400; from += 700) {
            queue("long")
                    .sendAll(IntStream.range(from, from + 700)
                            .mapToObj(i -> letter("ordered", "" + i).group("g").priority(priorities[random.nextInt(6)]))
                            .toList());
        }
        assertEquals(all(20), redrive("long", 20));
        await(() -> queue("ordered").stats().ready() == 20);
        assertEquals(all(1_380), redrive("long", 0));
        await(() -> queue("ordered").stats().ready() == 1_400);

        // The second part of an id counts the arrivals at its queue.
        String after = "";
        do {
            var page = queue("ordered").peek(MessageState.READY, after, 1_000);
            for (QueuedMessage<String> message : page.messages()) {
                assertEquals(
                        Long.parseLong(message.value()) + 1,
                        Long.parseLong(message.id().split("-", -1)[1], 36));
            }
            after = page.next().orElse("");
        } while (!after.isEmpty());
    }

    private void messagesThatDieAgainStay() {
        MessageQueue<String> failing = origin("failing", "again");
        for (int i = 0; i < 3; i++) {
            queue("again")
                    .sendAll(IntStream.range(0, 600)
                            .mapToObj(n -> letter("failing", "job"))
                            .toList());
        }
        var redrive = node.queues().redriveAsync("again", 0, PATIENT);
        do {
            failing.receive(5, PATIENCE).forEach(message -> message.reject("still bad"));
        } while (!redrive.isDone());
        assertEquals(all(1_800), redrive.join());
    }
}
