package io.sinkron.examples.server;

import io.sinkron.ThreadRules;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ThreadRulesTest {
    @Test
    void noServingThreadWaitsForTheLoggingBackend() throws IOException {
        ThreadRules.assertLoggingNeverBlocksExcept(
                "ServerLog calls LoggerFactory.getLogger",
                // These threads log nothing, or belong to a command, the demo or the sample application.
                "BackupCommands calls Thread.<init>",
                "DemoCluster calls Thread.<init>",
                "FaultRoutes calls Thread.<init>",
                "HeldLock calls Thread.<init>",
                "HostNames calls Thread.<init>",
                "LoadCommand calls Thread.<init>",
                "OrderService calls Thread.<init>",
                "Shop calls Thread.<init>",
                "Shutdown calls Thread.<init>");
    }
}
