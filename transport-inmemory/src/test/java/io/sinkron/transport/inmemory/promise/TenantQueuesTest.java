package io.sinkron.transport.inmemory.promise;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.SinkronException;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One process subscribes to a queue for each of its tenants. */
@Tag("slow")
class TenantQueuesTest {
    private final SimulatedNodes three = new SimulatedNodes(
            Memory.REPLICATED, options -> options.withLimits(options.limits().withStateBudgetBytes(64 << 20)));
    private final int client = three.addClient();
    private final Set<Thread> threads = new HashSet<>();
    private final List<String> handled = new ArrayList<>();

    @AfterEach
    void stop() {
        three.close();
    }

    private MessageQueue<String> queue(int tenant) {
        return three.node(client).queue("tenant-" + tenant, Codec.utf8());
    }

    private QueueConsumer subscribe(int tenant) {
        return queue(tenant).subscribe(message -> {
            threads.add(Thread.currentThread());
            handled.add(Thread.currentThread().getName());
        });
    }

    private List<QueueConsumer> subscribeAll(int tenants) {
        return three.call(
                client,
                () -> IntStream.range(0, tenants).mapToObj(this::subscribe).toList());
    }

    private void sendToAll(int tenants) {
        three.call(
                        client,
                        () -> IntStream.range(0, tenants)
                                .mapToObj(tenant -> queue(tenant).sendAsync(Message.of("hello"), CallOptions.DEFAULT))
                                .toList())
                .forEach(three::await);
    }

    @Test
    void aClientRefusesTheSubscriptionThatItCannotCarryAndGoesOnWorking() {
        List<QueueConsumer> all = subscribeAll(8_192);
        three.pass(ofSeconds(1));
        SinkronException refused = assertThrows(SinkronException.class, () -> three.run(client, () -> subscribe(-1)));
        assertTrue(refused.getMessage().contains("8192"), refused.getMessage());

        three.run(client, () -> queue(7).send("hello"));
        three.until(() -> three.call(client, () -> queue(7).stats()).acked() == 1);
        assertEquals(List.of(), three.call(client, () -> queue(-1).receive(1, ofMillis(10))));
        three.run(client, all.get(0)::close);
        three.run(client, () -> subscribe(-1));
    }

    @Test
    void quickHandlersOfManySubscriptionsShareFewThreadsThatEndWithTheLastOne() {
        List<QueueConsumer> all = subscribeAll(200);
        three.pass(ofMillis(100));
        sendToAll(200);
        three.until(() -> handled.size() == 200);
        assertTrue(threads.size() <= 5, threads.size() + " threads");
        assertTrue(handled.contains("sinkron-consumer-tenant-7-1"), handled::toString);

        three.run(client, () -> all.forEach(QueueConsumer::close));
        three.pass(ofMillis(10));
        assertTrue(threads.stream().allMatch(thread -> thread.getState() == Thread.State.TERMINATED));
    }

    @Test
    void handlersThatBlockHoldUpNoOtherSubscription() {
        three.run(
                client,
                () -> IntStream.range(0, 50)
                        .forEach(tenant -> queue(tenant).subscribe(message -> {
                            threads.add(Thread.currentThread());
                            three.sleep(client, ofSeconds(60));
                        })));
        sendToAll(50);
        three.pass(ofMillis(200));
        assertEquals(50, threads.size());
    }
}
