package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.InternalThreadLocalMap;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A container's threads outlive an application, so Netty's thread-local on one of them would keep its class loader. */
@Timeout(60)
class CallersThreadTest {
    private final String address;

    CallersThreadTest() throws IOException {
        address = "127.0.0.1:" + FreePorts.next();
    }

    @Test
    void theThreadThatStartsUsesAndClosesNodesKeepsNothingOfNetty() throws Exception {
        assertNull(onNewThread(() -> {
            try (Sinkron member = member();
                    Sinkron client = Sinkron.client().servers(address).start()) {
                member.awaitReady(Duration.ofSeconds(30));
                client.locks().lock("a", Duration.ofSeconds(30)).close();
                assertThrows(IOException.class, this::member, "the port is taken");
            }
            return InternalThreadLocalMap.getIfSet();
        }));
    }

    @Test
    void theApplicationsOwnThreadLocalsOfNettyStay() throws Exception {
        FastThreadLocal<String> own = new FastThreadLocal<>();
        assertEquals("mine", onNewThread(() -> {
            own.set("mine");
            member().close();
            return own.get();
        }));
    }

    private Sinkron member() throws IOException {
        return Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .volatileLog()
                .transport(NettyTransport.create())
                .start();
    }

    private static Object onNewThread(Callable<Object> code) throws Exception {
        FutureTask<Object> task = new FutureTask<>(code);
        new Thread(task).start();
        return task.get();
    }
}
