package io.sinkron.runtime;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.common.ClientVersion;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.spi.Connection;
import io.sinkron.spi.Transport;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client's loop with a transport that the test plays. */
@Timeout(30)
class ClientLoopTest {
    private final BlockingQueue<Connection> attempts = new LinkedBlockingQueue<>();
    private final BlockingQueue<Object> closedAttempts = new LinkedBlockingQueue<>();
    private final BlockingQueue<Object> greeted = new LinkedBlockingQueue<>();
    private final CompletableFuture<Connection.Context> context = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> switch (method.getName()) {
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "equals" -> proxy == arguments[0];
                    default ->
                        method.isDefault() && !method.getName().matches("connect|startClient")
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : handler.invoke(proxy, method, arguments);
                }));
    }

    private Connection connection() {
        Connection connection = proxy(Connection.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "send" -> greeted.add(proxy);
            case "close" -> closedAttempts.add(proxy);
            case "version" -> ClientVersion.HIGHEST;
            default -> "address";
        });
        attempts.add(connection);
        return connection;
    }

    private ClientLoop start(SystemPlatform platform, boolean fails) throws IOException {
        Transport transport = proxy(Transport.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "startClient" -> {
                if (fails) {
                    throw new IOException("expected by the test");
                }
                yield context.complete((Connection.Context) arguments[0]);
            }
            case "connect" -> connection();
            default -> closed.complete(null);
        });
        return ClientLoop.start(
                "test", ClientOptions.of(ClientIds.of(NodeId.of("c"), 1), List.of("a", "b")), transport, platform);
    }

    @Test
    void theAttemptThatOpensIsGreetedAndOneThatHangsIsClosed() throws Exception {
        ClientLoop loop = start(new SystemPlatform("test"), false);
        try {
            Connection first = attempts.take();
            Connection second = attempts.take();
            context.get().listener().opened(second);
            assertSame(second, greeted.take());
            loop.shutdown(ofSeconds(20));
            assertTrue(closedAttempts.contains(first));
        } finally {
            loop.halt();
        }
        closed.get();
    }

    @Test
    void aStartThatFailsClosesTheTransportAndReleasesThePlatform() throws Exception {
        SystemPlatform platform = new SystemPlatform("test");
        CompletableFuture<Void> released = new CompletableFuture<>();
        platform.after(Long.MAX_VALUE / 2, () -> released.complete(null));
        assertThrows(IOException.class, () -> start(platform, true));
        assertTrue(closed.isDone());
        released.get();
    }
}
