package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.FullHeapError;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lettuce never replaces a thread that an error has ended. */
@Timeout(60)
class DeadThreadTest {
    @ParameterizedTest
    @ValueSource(strings = {"connections", "timer"})
    void theNodeStops(String thread) throws Exception {
        // Netty survives an error in a task only if it can log it.
        try (TestLog log = new TestLog("ROOT", Level.WARN);
                RedisStores stores = RedisStores.connect(
                        SharedRedis.uri(), RedisProcess.OPTIONS.withPrefix("dead-" + UUID.randomUUID()));
                Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .queueStore(stores.queueStore())
                        .start()) {
            node.awaitReady(Duration.ofSeconds(30));
            RedisDialer dialer = (RedisDialer) field(field(stores, "servers"), "dialer");
            (thread.equals("timer") ? dialer.timer() : dialer.loop()).execute(FullHeapError::strike);

            String reason = assertThrows(ExecutionException.class, node.whenStopped()::get)
                    .getCause()
                    .getMessage();
            assertTrue(reason.matches("node n1 stops: the thread lettuce-.* has died.*"), reason);
            assertEquals(1, log.events(reason).size());
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
