package io.sinkron.transport.netty;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.LeftThreads;
import io.sinkron.Sinkron;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The threads of the transport end with its node. */
@Tag("slow")
class NettyThreadsTest {
    @Test
    void closingTheNodesLeavesNoThread(@TempDir Path directory) throws Exception {
        String members = "n1=127.0.0.1:" + FreePorts.next() + ",n2=127.0.0.1:" + FreePorts.next();
        LeftThreads.assertNone(() -> {
            try (Sinkron first = start("n1", members, directory);
                    Sinkron second = start("n2", members, directory)) {
                first.awaitReady(Duration.ofSeconds(30));
                second.awaitReady(Duration.ofSeconds(30));
                return first.queue("jobs", Codec.utf8()).send("job");
            }
        });
    }

    private static Sinkron start(String name, String members, Path directory) throws Exception {
        return Sinkron.builder()
                .node(name)
                .members(members)
                .transport(NettyTransport.create())
                .dataDirectory(directory.resolve(name))
                .start();
    }
}
