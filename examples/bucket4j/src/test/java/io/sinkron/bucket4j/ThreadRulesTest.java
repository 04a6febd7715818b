package io.sinkron.bucket4j;

import io.sinkron.ThreadRules;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ThreadRulesTest {
    @Test
    void waitsAndInterruptsAreSafe() throws IOException {
        ThreadRules.assertKeptExcept();
    }

    @Test
    void noServingThreadWaitsForTheLoggingBackend() throws IOException {
        ThreadRules.assertLoggingNeverBlocksExcept();
    }
}
