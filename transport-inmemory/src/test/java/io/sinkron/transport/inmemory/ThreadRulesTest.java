package io.sinkron.transport.inmemory;

import io.sinkron.ThreadRules;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ThreadRulesTest {
    /** The transport interrupts only its own thread, which waits for a queue in memory. */
    @Test
    void waitsAndInterruptsAreSafe() throws IOException {
        ThreadRules.assertKeptExcept("InMemoryTransport calls Thread.interrupt");
    }

    @Test
    void noServingThreadWaitsForTheLoggingBackend() throws IOException {
        ThreadRules.assertLoggingNeverBlocksExcept("SteppedThreads calls Thread.<init>");
    }
}
