package io.sinkron.examples.migrate;

import io.lettuce.core.RedisException;
import io.sinkron.cluster.Setting;
import io.sinkron.examples.migrate.MigrationPlan.External;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code sinkron migrate}. The old directories and keys are only read.
 *
 * <p>The new directories are written to a temporary directory next to the target. That directory is renamed to the
 * target in the last step, after the keys in Redis have been copied. The target therefore has content only if the whole
 * migration is done. A run after an interruption discards the unfinished output and begins again, with a new cluster
 * id, so that the results of two runs can't be mixed.
 */
@NullMarked
public final class Migration {
    /** The name of the report file in the target directory. */
    private static final String REPORT = "migration.txt";

    private static final String CLUSTER_ID = "new cluster: ";

    /**
     * The settings that correspond to the first six of the old lock limits, in the same order. An empty name marks a
     * limit that is a constant in this release.
     */
    private static final List<String> LOCK_SETTINGS =
            List.of("maxSessions", "maxLocks", "maxHolds", "", "maxWaitersPerLock", "maxWaits");

    private static final FileRetry RETRY = FileRetry.upTo(FileRetry.PATIENCE);

    private final MigrationPlan plan;
    private final OldCluster old;
    private final @Nullable OldKeys keys;
    private final Path target;

    private Migration(MigrationPlan plan, OldCluster old, @Nullable OldKeys keys) {
        this.plan = plan;
        this.old = old;
        this.keys = keys;
        this.target = plan.target().toAbsolutePath().normalize();
    }

    /**
     * Migrates, unless an earlier run has done it.
     *
     * @return the report, line by line
     * @throws MigrationException if the arguments don't fit the data, or Redis fails
     * @throws IOException if a file can't be read or written
     */
    public static List<String> run(MigrationPlan plan) throws IOException {
        try (OldRelease release = new OldRelease(plan.oldJar())) {
            release.checkFormat();
            OldCluster old = OldCluster.read(release, plan);
            try (OldKeys keys = plan.redis().map(OldKeys::new).orElse(null)) {
                return new Migration(plan, old, keys).run();
            }
        } catch (RedisException e) {
            throw new MigrationException("--redis: " + e.getMessage() + "; the command can be repeated", e);
        } catch (OutOfMemoryError e) {
            throw new MigrationException(
                    "the heap is too small for the old and the new state: repeat the command with a greater -Xmx", e);
        }
    }

    private List<String> run() throws IOException {
        External external = plan.external().orElseGet(this::inferExternal);
        List<String> report = describeSource(external);
        if (!filesIn(target).isEmpty() || Files.isRegularFile(target)) {
            return earlierReport(report);
        }
        Path unfinished = begin();
        long id = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        report.add(CLUSTER_ID + Long.toHexString(id));
        FirstLevelImage image = new FirstLevelImage(old.state(), settings(external));
        Counts counts = external.hasQueues() ? Counts.NONE : image.addQueues();
        counts = counts.plus(external.hasCache() ? Counts.NONE : image.addMemory());
        new NewCluster(old, image, id).write(unfinished, plan.cluster());
        counts = counts.plus(keys == null ? Counts.NONE : keys.copy(id, old.epoch()));
        if (external != External.NONE && hasDataInLog()) {
            report.add("warning: the old log has queues or cache keys too; those that --external names are left out");
        }
        describeResult(counts, report);
        Files.write(unfinished.resolve(REPORT), report, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        RETRY.delete(target);
        RETRY.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
        FileDisk.open(target.resolve("..")).forceDirectory();
        return report;
    }

    /**
     * Infers which data the old cluster kept in Redis. Its log doesn't record that, but a cluster that always used
     * Redis has no queues or cache keys in its log.
     */
    private External inferExternal() {
        boolean isInLog = hasDataInLog();
        if (keys == null && !isInLog) {
            throw new MigrationException("the old log has no queue and no cache key. If the cluster kept them in Redis,"
                    + " add --redis and --redis-prefix; if it had none, add --external none");
        } else if (keys != null && isInLog) {
            throw new MigrationException("the old log has queues or cache keys, so the cluster ran without Redis: leave"
                    + " out --redis, or, if it moved to Redis later, add --external queues, cache or both"
                    + " to say what it kept there");
        } else if (keys != null && !keys.exist()) {
            throw new MigrationException("Redis has no old queue or cache key with the prefix '"
                    + plan.redis().orElseThrow().oldPrefix() + "': check --redis and --old-redis-prefix; if the cluster"
                    + " had none, add --external both");
        }
        return isInLog ? External.NONE : External.BOTH;
    }

    private boolean hasDataInLog() {
        return !old.state().call("queues").list("names").isEmpty()
                || old.state().call("memory").number("size") > 0;
    }

    private Map<String, Long> settings(External external) {
        Map<String, Long> settings = new TreeMap<>();
        settings.put(Setting.EXTERNAL_QUEUES.label(), external.hasQueues() ? 1L : 0L);
        settings.put(Setting.EXTERNAL_MEMORY.label(), external.hasCache() ? 1L : 0L);
        for (int i = 0; i < LOCK_SETTINGS.size() && !plan.lockLimits().isEmpty(); i++) {
            settings.put(LOCK_SETTINGS.get(i), plan.lockLimits().get(i).longValue());
        }
        settings.remove("");
        return settings;
    }

    /**
     * Creates or empties the working directory, which is later renamed to the target. An empty report file is written
     * first, so that a later run can recognize the directory as safe to clear.
     */
    private Path begin() throws IOException {
        Path unfinished = target.resolveSibling(target.getFileName() + ".unfinished");
        Path mark = unfinished.resolve(REPORT);
        for (Path directory : plan.directories().values()) {
            if (target.startsWith(directory.toAbsolutePath().normalize())) {
                throw new MigrationException("--to is inside the old directory '" + directory + "'");
            }
        }
        if (!filesIn(unfinished).isEmpty() && !Files.exists(mark)) {
            throw new MigrationException("'" + unfinished + "' is in the way: the migration needs it as its"
                    + " working directory. Move it away, or give another --to");
        }
        FileDisk.open(unfinished).close();
        Files.write(mark, List.of());
        try (Stream<Path> files = Files.walk(unfinished)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                if (!file.equals(mark) && !file.equals(unfinished)) {
                    RETRY.delete(file);
                }
            }
        }
        return unfinished;
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
            return files.toList();
        }
    }

    /**
     * Returns the report of the earlier run that created the target directory. Throws if there is no report, if that
     * run migrated other data, or if Redis lacks the keys that it copied.
     */
    private List<String> earlierReport(List<String> source) throws IOException {
        Path file = target.resolve(REPORT);
        if (!Files.isRegularFile(file)) {
            throw new MigrationException("--to: '" + target + "' exists and is not an empty directory");
        }
        List<String> report = new ArrayList<>(Files.readAllLines(file));
        if (report.size() <= source.size() || !report.subList(0, source.size()).equals(source)) {
            throw new MigrationException("'" + target + "' was migrated from other data, or an old node has run since:"
                    + " to migrate the current data, give another --to");
        }
        long id = Long.parseLong(report.get(source.size()).substring(CLUSTER_ID.length()), 16);
        if (keys != null && !keys.isCopiedFor(id)) {
            throw new MigrationException(
                    "'" + target + "' holds an earlier migration, but Redis doesn't have the keys that it copied:"
                            + " check --redis and --redis-prefix, or give another --to to migrate again");
        }
        report.add(0, "already migrated; nothing was changed");
        return report;
    }

    /**
     * Describes the old logs, the members and the external store, so that a later run can tell whether they have
     * changed. Each old node's line includes the number of its last start, so restarting an old node counts as a
     * change.
     */
    private List<String> describeSource(External external) {
        List<String> lines = new ArrayList<>();
        old.disks()
                .forEach((node, disk) -> lines.add("old log of " + node + ": start " + disk.incarnation()
                        + ", last entry " + disk.lastIndex() + " of term " + disk.lastTerm()
                        + (node.equals(old.newest()) ? " (the newest)" : "")));
        lines.add("cluster '" + plan.cluster() + "': voters " + old.voters() + ", learners " + old.learners());
        lines.add("in an external store: " + external.name().toLowerCase(Locale.ROOT)
                + plan.redis().map(redis -> "; keys in Redis from " + redis).orElse(""));
        return lines;
    }

    private void describeResult(Counts counts, List<String> report) {
        OldValue locks = old.state().call("locks").call("snapshot");
        report.add("migrated: " + counts.queues() + " queues with " + counts.messages() + " messages, "
                + counts.cacheKeys() + " cache keys, " + locks.list("locks").size() + " locks, "
                + locks.list("sessions").size() + " sessions");
        report.add("next: give each node its directory in " + target + " as --data-dir"
                + plan.redis()
                        .map(redis -> ", and add --redis-prefix " + redis.newPrefix())
                        .orElse("")
                + "; never run old and new nodes at the same time");
    }
}
