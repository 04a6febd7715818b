package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request really fills the heap, and frees it again. The node must then work or have stopped visibly. */
@Tag("slow")
@Timeout(180)
class FullHeapTest {
    @SuppressWarnings("UnusedVariable") // It only keeps the rows reachable.
    private static volatile Object[] rows = {};

    @ParameterizedTest
    @ValueSource(strings = {"lasting", "close"})
    void theNodeIsNotLeftHalfDead(String scenario) throws Exception {
        Jvm.assertSucceeds(FullHeapTest.class, List.of("-Xmx32m"), scenario);
    }

    public static void main(String[] arguments) throws Exception {
        Sinkron node = Sinkron.inMemory();
        CompletableFuture<Void> stopped = node.whenStopped();
        LockRequest export = LockRequest.exclusive("export").maxWait(Duration.ofSeconds(30));
        node.locks().lock(export).close();
        LockHandle lock = node.locks().lock(export.owner("request"));
        boolean closesWhileFull = arguments[0].equals("close");
        Object[] none = {};
        Thread.sleep(1);

        fillHeap();
        try {
            if (closesWhileFull) {
                lock.close();
            } else {
                Thread.sleep(2_000);
            }
        } catch (OutOfMemoryError expected) {
            // The request fails, as it would in a web server.
        }
        rows = none;

        try {
            if (!closesWhileFull) {
                lock.close();
            }
            node.locks().lock(export).close();
        } catch (SinkronException refused) {
            assertThrows(ExecutionException.class, () -> stopped.get(30, TimeUnit.SECONDS), refused::toString);
        }
    }

    private static void fillHeap() {
        for (int bytes = 1 << 16; bytes > 0; bytes /= 16) {
            try {
                while (true) {
                    rows = new Object[] {rows, new byte[bytes]};
                }
            } catch (OutOfMemoryError full) {
                // Smaller rows fill the rest.
            }
        }
    }
}
