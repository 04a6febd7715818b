package io.sinkron.transport.netty;

import io.sinkron.ThreadRules;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ThreadRulesTest {
    /** A close interrupts only the transport's own look-ups of names, which read no socket channel. */
    @Test
    void waitsAndInterruptsAreSafe() throws IOException {
        ThreadRules.assertKeptExcept("Sockets calls ExecutorService.shutdownNow");
    }

    @Test
    void noServingThreadWaitsForTheLoggingBackend() throws IOException {
        ThreadRules.assertLoggingNeverBlocksExcept();
    }
}
