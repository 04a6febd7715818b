package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.Surge;
import io.sinkron.Surge.Outcome;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.TableQueueStore;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** More sends over HTTP than the queue's store can take. */
@Tag("slow")
@Timeout(120)
class HttpSurgeTest {
    private static final int CAPACITY = 25;

    /** Returns a store that executes {@link #CAPACITY} operations a second. */
    private static QueueStore slowStore() {
        QueueStore store = new TableQueueStore();
        return (QueueStore) Proxy.newProxyInstance(
                QueueStore.class.getClassLoader(), new Class<?>[] {QueueStore.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(store, arguments);
                    if (!method.getName().equals("execute")) {
                        return result;
                    }
                    Duration time =
                            Duration.ofSeconds(((List<?>) arguments[2]).size()).dividedBy(CAPACITY);
                    return ((CompletionStage<?>) result)
                            .whenCompleteAsync(
                                    (answers, failure) -> {},
                                    CompletableFuture.delayedExecutor(time.toMillis(), TimeUnit.MILLISECONDS));
                });
    }

    @Test
    void theExcessGets503AndIsNeverStored() throws Exception {
        try (Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(slowStore())
                .start()) {
            node.awaitReady(Duration.ofSeconds(30));
            Api api = new Api(node);
            try (HttpServer server = HttpServer.start(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    HttpLimits.DEFAULT,
                    api,
                    api::headers)) {
                surge(
                        new ApiCaller(new Specification(), "http://127.0.0.1:" + server.port()),
                        node.queue("q", Codec.utf8()));
            }
        }
    }

    private static void surge(ApiCaller caller, MessageQueue<String> queue) throws InterruptedException {
        String holder = caller.call("POST", "/sessions", "{'ttl_ms':10000}").text("session");
        caller.call("POST", "/locks/held/acquire", "{'session':'" + holder + "','mode':'exclusive'}")
                .is(200);
        List<CompletableFuture<ApiCaller.Answer>> keepalives = new ArrayList<>();
        Surge surge = new Surge(number -> {
            if (number % CAPACITY == 0) {
                keepalives.add(caller.start("POST", "/sessions/" + holder + "/keepalive", null));
            }
            return caller.start("POST", "/queues/q/enqueue", "{'messages':[{'body':'" + number + "'}]}")
                    .thenApply(HttpSurgeTest::outcome);
        });
        surge.run(CAPACITY);

        keepalives.forEach(keepalive -> keepalive.join().is(200));
        assertEquals(
                holder,
                caller.call("GET", "/locks/held")
                        .body()
                        .at("/holders/0/session")
                        .asString());
        Set<Integer> stored = new HashSet<>();
        while (queue.stats().ready() > 0) {
            queue.receive(100, Duration.ZERO)
                    .forEach(message -> assertTrue(stored.add(Integer.valueOf(message.value()))));
        }
        surge.assertEffects(stored);
    }

    private static Outcome outcome(ApiCaller.Answer answer) {
        if (!answer.text("reason").equals("overloaded")) {
            return answer.isSuccess() ? Outcome.SERVED : Outcome.TIMED_OUT;
        }
        assertEquals("not_applied", answer.is(503, "unavailable").text("outcome"));
        assertTrue(answer.header("Retry-After").isPresent());
        return Outcome.OVERLOADED;
    }
}
