package io.sinkron.examples.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cluster.Setting;
import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Release;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens what each release stored, and finds everything: half of it at the lowest feature level that is served, and
 * half after the level was raised. The tests differ in which half comes first. Waits end with the process that made them, so
 * {@code ReleasedLogTest} of the core looks for those.
 */
@Tag("compatibility")
class ReleasedDataTest {
    @TempDir
    private Path folder;

    @Test
    void theDirectoriesOfTheLatestRelease() throws Exception {
        checkDirectories(Release.LATEST);
    }

    static Set<Release> earlierReleases() {
        return EnumSet.complementOf(EnumSet.of(Release.LATEST));
    }

    /** In the first tier, {@code ReleasedLogTest} replays these directories without waiting for elections and leases. */
    @Tag("slow")
    @ParameterizedTest
    @MethodSource("earlierReleases")
    void theDirectoriesOfThreeNodes(Release release) throws Exception {
        checkDirectories(release);
    }

    private void checkDirectories(Release release) throws Exception {
        try (StoredCluster cluster = StoredCluster.unpack(release, "directories.zip", folder)) {
            cluster.start(List.of("n1", "n2", "n3"), Optional.empty(), UnaryOperator.identity());
            check(release, cluster, "snapshot", "log", release.level() < FeatureLevel.V7);
            if (release == Release.V0_1_0) {
                // Its leader committed a header name that is cut inside a character, which stopped all its nodes.
                var unreadable = cluster.nodes.get(1).queue(cluster.facts.getProperty("unreadable"), Codec.utf8());
                assertEquals(
                        Map.of("tag-?", "1", "tag-red", "2"),
                        unreadable.receive(1, Duration.ofSeconds(30)).get(0).headers());
            }
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void aBackup(Release release) throws Exception {
        try (StoredCluster cluster = StoredCluster.unpack(release, "backup.zip", folder)) {
            String[] restore = {"cluster", "restore", folder.resolve("backup").toString()};
            assertEquals(0, Cli.run(restore, Map.of(), System.out, System.err));
            cluster.start(List.of("backup"), Optional.empty(), UnaryOperator.identity());
            check(release, cluster, "log", "snapshot", release.level() < FeatureLevel.V7);
        }
    }

    @Test
    @Tag("slow")
    void aCallBeforeTheNodeIsReadyWaitsUntilTheLevelIsRaised() throws Exception {
        StoredCluster.unpack(Release.V0_1_0, "backup.zip", folder).close();
        Path backup = folder.resolve("backup");
        assertEquals(
                0, Cli.run(new String[] {"cluster", "restore", backup.toString()}, Map.of(), System.out, System.err));
        try (Sinkron node =
                Sinkron.builder().node("backup").dataDirectory(backup).start()) {
            assertTrue(node.locks().runOnce("report", 1, lock -> {}));
        }
    }

    @Test
    @Tag("slow")
    void aMemberThatMissedTheRaiseFormsAMajorityWithOneThatSawIt() throws Exception {
        List<String> members = List.of("n1", "n2", "n3");
        try (StoredCluster cluster = StoredCluster.unpack(Release.V0_1_0, "directories.zip", folder)) {
            cluster.start(List.of("n1", "n2"), members, Optional.empty(), UnaryOperator.identity());
            cluster.halt();
            cluster.start(List.of("n2", "n3"), members, Optional.empty(), UnaryOperator.identity());
            for (String half : List.of("snapshot", "log")) {
                new Contents(cluster.nodes.get(1), half, cluster.facts).check(false);
            }
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void theKeysInRedis(Release release) throws Exception {
        try (LocalRedis redis = LocalRedis.start();
                StoredCluster cluster = StoredCluster.unpack(release, "redis.zip", folder)) {
            cluster.restoreKeys(redis.uri());
            cluster.start(List.of("n1"), Optional.of(redis.uri()), UnaryOperator.identity());
            check(release, cluster, "snapshot", "log", true);
        }
    }

    /**
     * Checks both halves of the contents.
     *
     * @param isWarm whether loaded values have survived. From feature level 7 on, they survive neither a restore nor a
     *     crash of several members.
     */
    private static void check(
            Release release, StoredCluster cluster, String atOldLevel, String atNewLevel, boolean isWarm)
            throws Exception {
        Sinkron node = cluster.nodes.get(cluster.nodes.size() - 1);
        Contents.await(() -> node.cluster().members().stream().allMatch(member -> member.live()));
        assertEquals(12_345, node.cluster().settings().get(Setting.MAX_HOLDS));
        if (release.level() >= FeatureLevel.V7) {
            new Contents(node, "snapshot", cluster.facts).checkOutdated();
        }
        new Contents(node, atOldLevel, cluster.facts).check(isWarm);
        assertEquals(
                Math.max(release.level(), FeatureLevel.LOWEST_SERVED),
                node.cluster().status().level());
        assertEquals(FeatureLevel.HIGHEST, node.cluster().upgrade());
        new Contents(node, atNewLevel, cluster.facts).check(isWarm);
    }
}
