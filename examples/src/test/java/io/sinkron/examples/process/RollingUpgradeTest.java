package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/**
 * Three servers of a release get the present code one by one under load, return to the release, and get the
 * present code for good. Java clients of both releases work meanwhile.
 * Those of the latest release are an open cluster, with {@code SINKRON_INSECURE=true}.
 */
@Tag("slow")
@Tag("compatibility")
class RollingUpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String CLASSES = System.getProperty("java.class.path");

    @TempDir
    private Path directory;

    private ServerProcesses servers;
    private LoadWorkers load;
    private List<ClientLoad> clients;

    @Test
    void nothingIsLostInTheClustersOwnStores() throws Exception {
        rollOutTwice(Release.LATEST, List.of());
    }

    @Test
    @Tag("long")
    void nothingIsLostFromTheOldestRelease() throws Exception {
        rollOutTwice(Release.V0_9_0, List.of());
    }

    @ParameterizedTest
    @EnumSource(names = {"V0_9_0", "V2_0_0"})
    @Tag("long")
    void nothingIsLostInRedis(Release release) throws Exception {
        try (LocalRedis redis = LocalRedis.start()) {
            rollOutTwice(release, List.of("--redis", redis.uri()));
        }
    }

    private void rollOutTwice(Release release, List<String> options) throws Exception {
        try (ServerProcesses started = release == Release.LATEST
                        ? ServerProcesses.open(directory, release.code(), options)
                        : new ServerProcesses(directory, release.code(), options);
                ClientLoad released =
                        new ClientLoad(release.jar() + File.pathSeparator + CLASSES, started.addresses());
                // The members of older releases refuse a present client.
                ClientLoad present = release == Release.LATEST ? new ClientLoad(CLASSES, started.addresses()) : null) {
            servers = started;
            clients = present == null ? List.of(released) : List.of(released, present);
            List<ApiCaller> nodes = IntStream.range(0, ServerProcesses.COUNT)
                    .mapToObj(servers::node)
                    .toList();
            String session = nodes.get(0)
                    .call("POST", "/sessions", "{'ttl_ms':3600000}")
                    .is(201)
                    .text("session");
            long token = nodes.get(0)
                    .call("POST", "/locks/held/acquire", "{'session':'" + session + "','mode':'exclusive'}")
                    .is(200)
                    .integer("token");
            load = new LoadWorkers(nodes).failingOver();
            load.start();
            try {
                replace(0, Program.PRESENT);
                assertTheLevelCannotRise(release);
                replace(1, Program.PRESENT);
                replace(2, Program.PRESENT);
                if (options.isEmpty()) {
                    causeSnapshots();
                }
                assertEquals(
                        release.level(),
                        nodes.get(2).call("GET", "/cluster").is(200).integer("feature_level"));
                for (List<String> code : List.of(release.code(), Program.PRESENT)) {
                    for (int i = 0; i < ServerProcesses.COUNT; i++) {
                        replace(i, code);
                    }
                }
                try (Program upgrade = Program.start(
                        "cluster", "upgrade", "--url", nodes.get(1).url())) {
                    assertEquals(0, upgrade.await(PATIENCE), upgrade.err()::toString);
                    assertEquals(List.of("level=" + FeatureLevel.HIGHEST), upgrade.out());
                }
                awaitProgress();
            } finally {
                load.stop();
            }
            load.assertLocksExcludedAndTokensGrew();
            load.assertNoWriteWasLost(nodes);
            assertEquals(Set.of(), undelivered(nodes.get(0)), "acknowledged messages that never came out");
            assertEquals(
                    token,
                    nodes.get(0)
                            .call("GET", "/locks/held")
                            .is(200)
                            .body()
                            .at("/holders/0/token")
                            .asLong());
            assertTheReleaseCannotReturn(release);
        }
    }

    private void assertTheLevelCannotRise(Release release) {
        String refusal = servers.node(0)
                .call("POST", "/cluster/upgrade")
                .is(400, "bad-request")
                .text("detail");
        assertTrue(refusal.contains("member n2 knows feature levels up to " + release.level()), refusal);
    }

    /** Starts a server again with other code, and has it lead while every kind of call succeeds. */
    private void replace(int index, List<String> code) throws Exception {
        servers.stop(index);
        servers.restart(index, code);
        servers.node(index)
                .call("POST", "/cluster/leader?timeout_ms=25000", "{'to':'" + ServerProcesses.id(index) + "'}")
                .is(200);
        awaitProgress();
    }

    private void awaitProgress() throws Exception {
        load.awaitProgress();
        for (ClientLoad client : clients) {
            client.awaitProgress();
        }
    }

    /** Lets the logs grow until every node has written a snapshot, which the release must read. */
    private void causeSnapshots() throws Exception {
        String body = "{'messages':[{'body':'" + "x".repeat(1_000_000) + "'}]}";
        for (int i = 0; i < ServerProcesses.COUNT; i++) {
            for (int sent = 0; !hasSnapshot(i); sent++) {
                assertTrue(sent < 200, "no snapshot after 200 MB");
                servers.node(0)
                        .call("POST", "/queues/filler/enqueue?timeout_ms=25000", body)
                        .is(201);
                servers.node(0)
                        .call("DELETE", "/queues/filler/messages?timeout_ms=25000")
                        .is(200);
            }
        }
    }

    private boolean hasSnapshot(int index) throws Exception {
        try (Stream<Path> files = Files.list(directory.resolve(ServerProcesses.id(index)))) {
            return files.anyMatch(file -> file.getFileName().toString().matches("snap.*(?<!tmp)"));
        }
    }

    private Set<String> undelivered(ApiCaller node) {
        Set<String> missing = new HashSet<>(load.enqueued());
        missing.removeAll(load.consumed());
        for (int empty = 0; empty < 5 && !missing.isEmpty(); ) {
            JsonNode messages = node.call("POST", "/queues/load/dequeue", "{'max':1000,'wait_ms':1500}")
                    .is(200)
                    .body()
                    .path("messages");
            messages.forEach(message -> missing.remove(message.path("body").asString()));
            empty += messages.isEmpty() ? 1 : 0;
        }
        return missing;
    }

    private void assertTheReleaseCannotReturn(Release release) throws Exception {
        servers.stop(2);
        try (Program old = servers.start(2, release.code())) {
            old.awaitLine(line -> line.contains("level " + FeatureLevel.HIGHEST), PATIENCE);
        }
        servers.node(0)
                .call("POST", "/queues/load/enqueue?timeout_ms=25000", "{'messages':[{'body':'m'}]}")
                .is(201);
    }
}
