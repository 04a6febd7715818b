package io.sinkron.spring;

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
        ThreadRules.assertLoggingNeverBlocksExcept(
                // It must also load beside a core of another release.
                "ArtifactVersions calls LoggerFactory.getLogger",
                "JobSubscription calls Thread.<init>",
                "QueueListeners calls Thread.<init>",
                "UnfinishedTicks calls Thread.<init>",
                "WorkerSends calls Thread.<init>");
    }
}
