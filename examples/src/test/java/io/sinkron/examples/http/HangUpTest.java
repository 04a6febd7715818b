package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.RawConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that hung up is granted nothing, whenever the answer is ready. */
class HangUpTest extends ServerFixture {
    private static final int EVENT_LOOPS = HttpServer.THREADS;

    private static String waitRequest(String version) {
        return "GET /wait " + version + "\r\nHost: test\r\n\r\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.0", "HTTP/1.1"})
    void aGrantRightAfterTheHangUpIsUndone(String version) throws Exception {
        for (int i = 1; i <= 20; i++) {
            RawConnection client = connect();
            client.send(waitRequest(version));
            CompletableFuture<String> call = waiting.take();
            client.close();
            if (!call.complete("too late")) {
                givenBack.incrementAndGet();
            }
            int expected = i;
            eventually(() -> givenBack.get() == expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.0", "HTTP/1.1"})
    void aHangUpThatIsNotReadYetIsNoticed(String version) throws Exception {
        RawConnection client = connect();
        client.send(waitRequest(version));
        CompletableFuture<String> call = waiting.take();
        List<RawConnection> busy = new ArrayList<>();
        for (int i = 0; i < EVENT_LOOPS; i++) {
            RawConnection other = connect().send(get("/a"));
            assertEquals(200, other.read().status());
            busy.add(other);
        }
        try {
            for (RawConnection other : busy) {
                other.send(get("/block"));
            }
            assertTrue(blocked.tryAcquire(EVENT_LOOPS, 10, TimeUnit.SECONDS));
            client.close();
            assertTrue(call.complete("too late"));
        } finally {
            unblocked.release(EVENT_LOOPS);
        }
        eventually(() -> givenBack.get() == 1);
        for (RawConnection other : busy) {
            other.close();
        }
    }

    @Test
    void overHttp10AClosedInputIsAHangUp() throws Exception {
        try (RawConnection client = connect()) {
            client.send(waitRequest("HTTP/1.0"));
            client.endOutput();
            eventually(waiting.take()::isCancelled);
            assertTrue(client.endsInOrder());
        }
    }

    @Test
    void aHalfClosedClientIsGivenItsAnswer() throws Exception {
        try (RawConnection client = connect()) {
            client.send(waitRequest("HTTP/1.1"));
            client.endOutput();
            waiting.take().complete("there");
            assertEquals(100, client.readOne(true).status(), "the first probe is sent at once");
            assertTrue(client.read().body().contains("there"));
            assertTrue(client.endsInOrder());
            assertEquals(0, givenBack.get());
        }
    }

    @Test
    void pipelinedRequestsOfAClientThatIsGoneAreNotBegun() throws Exception {
        RawConnection client = connect();
        client.send(waitRequest("HTTP/1.1").repeat(2));
        CompletableFuture<String> first = waiting.take();
        client.close();
        first.complete("too late");
        eventually(() -> givenBack.get() == 1);
        assertNull(waiting.poll());
    }

    @Test
    void aHangUpBehindUnreadRequestsIsNoticed() throws Exception {
        RawConnection client = connect();
        client.send(waitRequest("HTTP/1.1") + get("/a").repeat(10 * LIMITS.pipelined()));
        CompletableFuture<String> first = waiting.take();
        client.close();
        assertTrue(first.complete("too late"));
        eventually(() -> givenBack.get() == 1);
    }

    @Test
    void aResetAfterTheAnswerGivesNothingBack() throws Exception {
        RawConnection client = connect();
        client.send(waitRequest("HTTP/1.1"));
        waiting.take().complete("mine");
        assertTrue(client.read().body().contains("mine"));
        client.reset();
        eventually(() -> server.connections() == 0);
        assertEquals(0, givenBack.get());
    }
}
