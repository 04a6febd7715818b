package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.ClientSessions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;

/** Text that UTF-8 can't represent is refused wherever the API takes text: two such names would become one. */
class InvalidTextTest {
    private static final String WHOLE = "tag-\uD83D\uDE00";
    private static final Duration WAIT = Duration.ofSeconds(30);

    private static Sinkron node;

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @TestFactory
    Stream<DynamicTest> halfOfASurrogatePairIsRefused() {
        return Stream.of(WHOLE.substring(0, 5), WHOLE.substring(5) + "x")
                .flatMap(half -> callsWith(half).entrySet().stream())
                .map(call -> DynamicTest.dynamicTest(call.getKey(), () -> {
                    String message = assertThrows(IllegalArgumentException.class, call.getValue())
                            .getMessage();
                    assertTrue(message.contains("unpaired surrogate"), message);
                }));
    }

    private static void join(CompletableFuture<?> call) throws Throwable {
        throw assertThrows(ExecutionException.class, call::get).getCause();
    }

    private static Map<String, Executable> callsWith(String text) {
        MessageQueue<String> queue = node.queue("q", Codec.utf8());
        Message<String> message = Message.of("m");
        LockRequest lock = LockRequest.exclusive("l");
        Map<String, Executable> calls = new TreeMap<>();
        calls.put("lock", () -> node.locks().lock(text, WAIT));
        calls.put("owner", () -> node.locks().lock(lock.owner(text)));
        calls.put("label", () -> node.locks().lock(lock.label(text)));
        calls.put("session's label", () -> node.locks().openSession(WAIT, text));
        ClientSessions clients = node.internals().clientSessions();
        calls.put("closed session", () -> join(clients.closeAsync(text, CallOptions.DEFAULT)));
        calls.put("kept session", () -> join(clients.keepAliveAsync(text, CallOptions.DEFAULT)));
        calls.put("acquiring session", () -> join(clients.acquireAsync(text, lock, CallOptions.DEFAULT)));
        calls.put("releasing session", () -> join(clients.releaseAsync(text, "o", "l", 1, CallOptions.DEFAULT)));
        calls.put(
                "receipt",
                () -> join(node.internals().clientQueues().ackAsync("q", List.of(text), CallOptions.DEFAULT)));
        calls.put("lock's status", () -> node.locks().administration().status(text));
        calls.put("locks' prefix", () -> node.locks().administration().locks(text, "", 1));
        calls.put("forced release", () -> node.locks().administration().forceRelease(text));
        calls.put("queue", () -> node.queue(text, Codec.utf8()));
        calls.put("dropped queue", () -> node.queues().drop(text));
        calls.put("redrive's target", () -> node.queues().redrive("q", text, 1));
        calls.put("redriven id", () -> join(node.queues().redriveAsync("q", "r", List.of(text), CallOptions.DEFAULT)));
        calls.put(
                "dead letters",
                () -> queue.configure(new QueueSettings(30_000, 1, Optional.of(text), 0, 0, 86_400_000, 0)));
        calls.put("header's name", () -> queue.send(message.header(text, "1").header("tag-red", "1")));
        calls.put("header's value", () -> queue.send(message.header("h", text)));
        calls.put("deduplication id", () -> queue.send(message.deduplicationId(text)));
        calls.put("group", () -> queue.send(message.group(text)));
        calls.put("message id", () -> queue.cancel(text));
        calls.put("idempotency key", () -> CallOptions.DEFAULT.idempotent(text));
        calls.put("cache", () -> node.cache(text, Codec.utf8(), Codec.utf8()));
        calls.put("cluster", () -> Sinkron.builder().cluster(text));
        calls.put("metadata's name", () -> Sinkron.builder().metadata(Map.of(text, "1")));
        calls.put("metadata's value", () -> Sinkron.builder().metadata(Map.of("m", text)));
        calls.put("member's address", () -> node.cluster().addLearner("n9", text));
        return calls;
    }

    @Test
    void wholePairsAndNulArriveUnchanged() {
        Map<String, String> headers = Map.of(WHOLE, "\0", "tag-\uFF5E", WHOLE, "\0", "");
        Message<String> message = Message.of("m");
        for (Map.Entry<String, String> header : headers.entrySet()) {
            message = message.header(header.getKey(), header.getValue());
        }
        MessageQueue<String> queue = node.queue(WHOLE, Codec.utf8());
        queue.send(message);
        List<Delivery<String>> received = queue.receive(1, WAIT);
        assertEquals(headers, received.get(0).headers());
    }

    @Test
    void redrivenIdsAreBoundedInBytes() {
        List<String> ids = Collections.nCopies(7, "x".repeat(1 << 20));
        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> join(node.queues().redriveAsync("q", "r", ids, CallOptions.DEFAULT)))
                .getMessage();
        assertTrue(message.contains("ids") && message.contains("bytes together, but must have"), message);
    }

    /** The name of the thread becomes the label, and is cut for that. */
    @Test
    void aThreadOfAnyNameCanLock() {
        Thread thread = Thread.currentThread();
        String name = thread.getName();
        try {
            for (String start : List.of("", "x")) {
                thread.setName(start + WHOLE.substring(4).repeat(100));
                try (LockHandle lock = node.locks().lock("named", WAIT)) {
                    assertTrue(lock.isValid());
                }
            }
        } finally {
            thread.setName(name);
        }
    }

    /** A reason is often the message of an exception, which its caller can't mend. */
    @Test
    void aReasonIsTakenWithAReplacement() {
        MessageQueue<String> queue = node.queue("rejected", Codec.utf8());
        queue.send("m");
        assertTrue(queue.receive(1, WAIT).get(0).reject(WHOLE.substring(0, 5)));
    }
}
