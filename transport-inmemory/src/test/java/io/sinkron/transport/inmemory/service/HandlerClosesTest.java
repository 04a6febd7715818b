package io.sinkron.transport.inmemory.service;

import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Codec;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Handlers that close consumers wait for other handlers, but not for each other. */
class HandlerClosesTest {
    private static final ConsumerOptions OPTIONS =
            ConsumerOptions.defaults().concurrency(4).closeTimeout(ofSeconds(5));

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final Map<String, QueueConsumer> consumers = new HashMap<>();
    private final CompletableFuture<Long> start = new CompletableFuture<>();

    /** When each close returned, counted from the start. */
    private final List<Long> returned = new ArrayList<>();

    private final List<String> interrupted = new ArrayList<>();

    private void subscribe(String name, int messages, MessageHandler<String> handler) {
        MessageQueue<String> queue = node.sinkron.queue(name, Codec.utf8());
        consumers.put(name, queue.subscribe(handler, OPTIONS));
        for (int i = 0; i < messages; i++) {
            queue.send(String.valueOf(i));
        }
        node.pass(200);
    }

    /** Begins a handler for each piece of work, which waits for the start. */
    private void handle(String queue, Runnable... work) {
        subscribe(queue, work.length, message -> {
            node.await(start);
            work[Integer.parseInt(message.value())].run();
            if (Thread.interrupted()) {
                interrupted.add(message.value());
            }
        });
    }

    /** Returns work that closes a consumer, and then goes on for a second. */
    private Runnable closes(String queue) {
        return () -> {
            consumers.get(queue).close();
            returned.add(node.millis() - start.join());
            node.pass(1_000);
        };
    }

    private void assertClosesReturnAt(long... millis) {
        start.complete(node.millis());
        node.until(() -> returned.size() == millis.length);
        for (int i = 0; i < millis.length; i++) {
            assertAbout(millis[i], returned.get(i));
        }
        node.pass(1_200);
    }

    @Test
    void handlersThatCloseTheirConsumerWaitOnlyForTheOneThatWorks() {
        handle("a", closes("a"), closes("a"), closes("a"), () -> node.pass(700));
        assertClosesReturnAt(700, 700, 700);
        assertEquals(List.of(), interrupted);
        var left = node.sinkron.queue("a", Codec.utf8()).stats();
        assertEquals(0, left.ready() + left.inFlight());
    }

    @Test
    void aWaitEndsWhenTheOtherHandlerClosesToo() {
        handle("a", closes("a"), () -> {
            node.pass(300);
            closes("a").run();
        });
        assertClosesReturnAt(300, 300);
    }

    @Test
    void theCloseTimeoutInterruptsOnlyTheHandlerThatWorks() {
        handle("a", closes("a"), closes("a"), () -> node.pass(5_500));
        assertClosesReturnAt(5_500, 5_500);
        assertEquals(List.of("2"), interrupted);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void handlersCloseEachOthersConsumersInACircle(int size) {
        for (int i = 0; i < size; i++) {
            handle("q" + i, closes("q" + (i + 1) % size));
        }
        assertClosesReturnAt(new long[size]);
    }

    @Test
    void aHandlerWhoseCloseDoesNotWaitForTheCallerIsAwaited() {
        handle("a", closes("b"));
        handle("b", closes("c"));
        handle("c", () -> node.pass(500));
        assertClosesReturnAt(500, 1_500);
    }

    @Test
    void anotherThreadWaitsForHandlersThatClose() {
        handle("a", closes("a"), closes("a"));
        start.complete(node.millis());
        assertAbout(1_000, node.millisOf(consumers.get("a")::close));
    }

    @Test
    void onFailureMayCloseTheConsumer() {
        subscribe("a", 2, new MessageHandler<>() {
            @Override
            public void handle(Delivery<String> message) throws IOException {
                node.await(start);
                throw new IOException("the partner is down");
            }

            @Override
            public void onFailure(Delivery<String> message, Throwable failure) {
                closes("a").run();
            }
        });
        assertClosesReturnAt(0, 0);
    }
}
