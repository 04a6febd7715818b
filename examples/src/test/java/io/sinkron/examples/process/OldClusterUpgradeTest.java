package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The two ways to upgrade a cluster of 0.8.0. A member that skips a step names it, and changes nothing. */
@Tag("long")
@Tag("compatibility")
class OldClusterUpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Release OLD = Release.V0_8_0;

    @TempDir
    private Path directory;

    private ServerProcesses servers;

    @BeforeEach
    void start() throws Exception {
        servers = new ServerProcesses(directory, OLD.code(), List.of());
        servers.node(0)
                .call("POST", "/queues/jobs/enqueue?timeout_ms=25000", "{'messages':[{'body':'kept'}]}")
                .is(201);
    }

    @AfterEach
    void stop() {
        if (servers != null) {
            servers.close();
        }
    }

    @Test
    void byAFullStop() throws Exception {
        servers.stop(0);
        try (Program early = servers.start(0, Program.PRESENT)) {
            early.awaitLine(line -> line.contains("stop all members first, or go through 1.1.0"), PATIENCE);
        }
        servers.restart(0, OLD.code());
        assertServes(OLD.level());

        servers.restartAll(Program.PRESENT);
        assertServes(FeatureLevel.LOWEST_SERVED);
    }

    @Test
    void throughAReleaseBetween() throws Exception {
        for (int i = 0; i < ServerProcesses.COUNT; i++) {
            replace(i, Release.V1_1_0.code());
        }
        servers.stop(0);
        try (Program early = servers.start(0, Program.PRESENT)) {
            assertNotEquals(0, early.await(PATIENCE));
            String output = early.out() + "" + early.err();
            assertTrue(output.contains("run `sinkron cluster upgrade` first"), output);
        }
        servers.restart(0, OLD.code());
        assertServes(OLD.level());

        replace(0, Release.V1_1_0.code());
        servers.node(0).call("POST", "/cluster/upgrade?timeout_ms=25000").is(200);
        replace(0, Program.PRESENT);
        assertServes(FeatureLevel.LOWEST_SERVED);
    }

    private void replace(int index, List<String> code) throws Exception {
        servers.stop(index);
        servers.restart(index, code);
    }

    private void assertServes(int level) {
        assertEquals(level, servers.node(0).call("GET", "/cluster").is(200).integer("feature_level"));
        assertEquals(
                1,
                servers.node(0)
                        .call("GET", "/queues/jobs?timeout_ms=25000")
                        .is(200)
                        .integer("ready"));
    }
}
