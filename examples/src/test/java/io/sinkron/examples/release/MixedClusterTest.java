package io.sinkron.examples.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** A server of a release founds a cluster with two embedded nodes of the present code, which use every service. */
@Tag("slow")
@Tag("compatibility")
class MixedClusterTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path folder;

    @Tag("long")
    @Test
    void theOldestReleaseReachesTheSameStateToo() throws Exception {
        bothReleasesReachTheSameState(Release.V0_9_0);
    }

    @ParameterizedTest
    @MethodSource(Release.RECENT)
    void bothReleasesReachTheSameState(Release release) throws Exception {
        List<Integer> ports = LocalNodes.freePorts(4);
        String members = String.format(
                Locale.ROOT,
                "n1=127.0.0.1:%d,n2=127.0.0.1:%d,old=127.0.0.1:%d",
                ports.get(0),
                ports.get(1),
                ports.get(2));
        String http = "127.0.0.1:" + ports.get(3);
        try (Program old = Program.start(
                        List.of(),
                        release.code(),
                        Map.of(),
                        "server",
                        "--id",
                        "old",
                        "--peers",
                        members,
                        "--http",
                        http,
                        "--data-dir",
                        folder.resolve("old").toString());
                Sinkron first = start("n1", members);
                Sinkron second = start("n2", members)) {
            old.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            Contents.await(() -> first.cluster().isReady()
                    && second.cluster().isReady()
                    && first.cluster().status().active().members().size() == 3);
            ApiCaller released = new ApiCaller(new Specification(), "http://" + http);
            for (String leader : List.of("n1", "old")) {
                first.cluster().transferLeadership(leader);
                Properties facts = new Properties();
                new Contents(first, leader, facts).write();
                assertSameState(second, released);
                new Contents(second, leader, facts).check();
                assertSameState(second, released);
            }
            assertEquals(release.level(), first.cluster().status().level());

            old.kill();
            Contents.await(() -> first.cluster().isReady()
                    && first.cluster().status().active().members().size() == 2);
            String refusal = assertThrows(UnavailableException.class, first.cluster()::upgrade)
                    .getMessage();
            assertTrue(refusal.contains("member old is down"), refusal);
            first.cluster().remove("old");
            Contents.await(() -> first.cluster().status().level() == FeatureLevel.HIGHEST);
        }
    }

    private Sinkron start(String name, String members) throws IOException {
        return Sinkron.builder()
                .node(name)
                .members(members)
                .transport(NettyTransport.create())
                .dataDirectory(folder.resolve(name))
                .upgradeDelay(Duration.ZERO)
                .start();
    }

    /** The size of the state depends on all that it holds, and the budget makes commands depend on it. */
    private static void assertSameState(Sinkron present, ApiCaller released) throws InterruptedException {
        Contents.await(() -> {
            JsonNode theirs = released.call("GET", "/cluster").is(200).body();
            NodeStatus ours = present.cluster().status();
            if (theirs.path("applied_index").asLong() != ours.appliedIndex()) {
                return false;
            }
            assertEquals(theirs.at("/state/bytes").asLong(), ours.state().bytes());
            return true;
        });
    }
}
