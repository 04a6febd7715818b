package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Bytes;
import io.sinkron.examples.http.Handler;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.examples.http.Router;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.queue.QueueService;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientQueues.ClientMessage;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.ClientSessions.ClientSession;
import io.sinkron.service.ClientSessions.LockGrant;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A lock or message that arrives just as its client leaves is given back. The library's part is played by a fake. */
class GiveBackTest {
    /** The results that the fake was asked to undo. */
    private final BlockingQueue<Object> undone = new LinkedBlockingQueue<>();

    private final BlockingQueue<String> begun = new LinkedBlockingQueue<>();

    /** A call whose result is there already when the cancel comes. */
    private static <T> CompletableFuture<T> unstoppable() {
        return new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterrupt) {
                return false;
            }
        };
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static LockAdministration unused() {
        return fake(LockAdministration.class, (proxy, method, arguments) -> null);
    }

    private <T> void leaveAndComplete(
            Router.Builder routes, String path, String body, CompletableFuture<T> call, T result) throws Exception {
        Handler handler = routes.build();
        try (HttpServer server =
                HttpServer.start(new InetSocketAddress("127.0.0.1", 0), HttpLimits.DEFAULT, handler, Map::of)) {
            RawConnection client = new RawConnection(server.port());
            client.send("POST", path, body);
            assertNotNull(begun.poll(10, TimeUnit.SECONDS));
            client.reset();
            while (server.connections() > 0) {
                Thread.sleep(5);
            }
            call.complete(result);
        }
    }

    private Object firstUndone() throws InterruptedException {
        return undone.poll(10, TimeUnit.SECONDS);
    }

    @Test
    void aLockIsReleasedByTheStageThatAcquiredIt() throws Exception {
        CompletableFuture<LockGrant> call = unstoppable();
        ClientSessions locks = fake(ClientSessions.class, (proxy, method, arguments) -> {
            if (method.getName().equals("acquireAsync")) {
                begun.add("acquire");
                return call;
            }
            assertEquals("giveBack", method.getName());
            undone.add(arguments[0]);
            return null;
        });
        Router.Builder routes = Router.builder();
        new LockRoutes(locks, unused()).addTo(routes);
        LockGrant granted = new LockGrant(new LockOwner("s", "default"), "a", LockMode.EXCLUSIVE, 7, 1);
        leaveAndComplete(routes, "/locks/a/acquire", "{\"session\":\"s\",\"mode\":\"exclusive\"}", call, granted);
        assertSame(call, firstUndone());
    }

    @Test
    void aSessionIsClosed() throws Exception {
        CompletableFuture<ClientSession> call = unstoppable();
        ClientSessions locks = fake(ClientSessions.class, (proxy, method, arguments) -> {
            if (method.getName().equals("openAsync")) {
                begun.add("createSession");
                return call;
            }
            assertEquals("closeAsync", method.getName());
            undone.add(arguments[0]);
            return CompletableFuture.completedFuture(null);
        });
        Router.Builder routes = Router.builder();
        new SessionRoutes(locks, unused()).addTo(routes);
        leaveAndComplete(routes, "/sessions", "", call, new ClientSession("s", Duration.ofSeconds(30)));
        assertEquals("s", firstUndone());
    }

    @Test
    void deliveriesAreReturned() throws Exception {
        CompletableFuture<List<ClientMessage>> call = unstoppable();
        ClientQueues queues = fake(ClientQueues.class, (proxy, method, arguments) -> {
            if (method.getName().equals("dequeueAsync")) {
                begun.add("dequeue");
                return call;
            }
            assertEquals("giveBackAsync", method.getName());
            undone.add(arguments[1]);
            return CompletableFuture.completedFuture(null);
        });
        Router.Builder routes = Router.builder();
        new QueueRoutes(fake(QueueService.class, (proxy, method, arguments) -> null), queues).addTo(routes);
        ClientMessage delivery =
                new ClientMessage("id", "receipt", Bytes.utf8("x"), Map.of(), 4, Optional.empty(), 1, 0, 0, 30_000);
        leaveAndComplete(routes, "/queues/q/dequeue", "", call, List.of(delivery));
        assertEquals(List.of("receipt"), firstUndone());
    }
}
