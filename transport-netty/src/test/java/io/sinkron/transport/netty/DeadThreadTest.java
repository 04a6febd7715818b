package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.FreePorts;
import io.sinkron.FullHeapError;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Netty never replaces an event loop that an error has ended. */
@Timeout(30)
class DeadThreadTest {
    private final NettyTransport transport = NettyTransport.create();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNodeStops(boolean isClient) throws Exception {
        // Netty survives an error in a task only if it can log it.
        try (TestLog log = new TestLog("ROOT", Level.WARN);
                Sinkron node = start(isClient)) {
            Field field = NettyTransport.class.getDeclaredField("sockets");
            field.setAccessible(true);
            ((Sockets) field.get(transport)).loops().group().next().execute(FullHeapError::strike);

            String reason = assertThrows(ExecutionException.class, node.whenStopped()::get)
                    .getCause()
                    .getMessage();
            assertTrue(reason.matches(".* stops: the thread sinkron-netty-.* has died.*"), reason);
            assertEquals(1, log.events(reason).size());
        }
    }

    @Test
    void aClosedTransportReportsNoDeath() throws Exception {
        start(false).close();
        assertEquals(List.of(), transport.findings());
    }

    private Sinkron start(boolean isClient) throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        return isClient
                ? Sinkron.client().servers(address).transport(transport).start()
                : Sinkron.builder()
                        .node("n1")
                        .members("n1=" + address)
                        .volatileLog()
                        .transport(transport)
                        .start();
    }
}
