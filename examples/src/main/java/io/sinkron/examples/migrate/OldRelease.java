package io.sinkron.examples.migrate;

import java.io.Closeable;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the old release's jar in a class loader that sees only the JDK, to read old data directories and replay their
 * logs by the old rules. Each directory stays locked until this object is closed, so that no old node can start on it
 * meanwhile. Not thread-safe.
 */
@NullMarked
final class OldRelease implements Closeable {
    private static final int LOG_FORMAT = 2;

    /** The old classes require a size for new segments. Any value works, because nothing is written. */
    private static final int ANY_SEGMENT_BYTES = 64 << 20;

    private final URLClassLoader loader;
    private final List<OldValue> disks = new ArrayList<>();

    OldRelease(Path jar) throws IOException {
        if (!Files.isRegularFile(jar)) {
            throw new MigrationException("--old-jar: '" + jar + "' is not a file");
        }
        loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
    }

    /** Throws unless the old jar uses log format {@link #LOG_FORMAT}. */
    void checkFormat() {
        Object format = type("wal.RecordFormat").constant("FORMAT_VERSION").value();
        if (!format.equals(LOG_FORMAT)) {
            throw OldValue.wrongJar("it has log format " + format);
        }
    }

    /** Locks a directory and reads its log as a starting node would, but without changing any log file. */
    OldLog read(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new MigrationException("'" + directory + "' is not a directory");
        }
        try (Stream<Path> files = Files.list(directory)) {
            if (files.noneMatch(file -> String.valueOf(file.getFileName()).startsWith("wal-"))) {
                throw new MigrationException("'" + directory + "' holds no log; give an old node's data directory");
            }
        }
        OldValue disk = type("wal.FileDisk").call("open", directory);
        try {
            disks.add(disk.call("lock"));
        } catch (MigrationException e) {
            throw new MigrationException(e.getMessage() + ": stop all nodes first, and name each directory once", e);
        }
        OldValue files = type("wal.SegmentFiles").create(disk, ANY_SEGMENT_BYTES);
        OldValue recovery = type("wal.LogRecovery").create(disk, files, ANY_SEGMENT_BYTES);
        try {
            return contents(recovery.call("read"));
        } catch (MigrationException e) {
            throw new MigrationException(
                    "the old jar can't read '" + directory + "' (" + e.getMessage() + "). Name only directories of log"
                            + " format 2; leave a damaged one out if the others are a majority",
                    e);
        }
    }

    private static OldLog contents(OldValue log) {
        Optional<OldValue> snapshot = log.optional("snapshot");
        long covered = snapshot.map(stored -> stored.number("index")).orElse(0L);
        List<OldValue> entries = log.is("isResetDue") ? List.of() : log.list("entries");
        OldValue state = log.call("state");
        return new OldLog(
                state.number("incarnation"),
                state.call("hardState").number("identity"),
                snapshot,
                entries.stream()
                        .filter(entry -> entry.number("index") > covered)
                        .toList());
    }

    /**
     * Returns the replicated state after the last entry of a log.
     *
     * @param lockLimits the components of the old {@code LockLimits}; empty for the default
     */
    OldValue replay(OldLog log, List<Integer> lockLimits) {
        OldValue limits = lockLimits.isEmpty()
                ? type("lock.LockLimits").constant("DEFAULT")
                : type("lock.LockLimits").create(lockLimits.toArray());
        OldValue codec = type("node.StateCodec");
        OldValue nobody = type("node.StateSink").constant("NOBODY");
        OldValue state = log.snapshot()
                .map(stored -> codec.call("restore", stored.call("state"), stored.number("index"), limits))
                .orElseGet(() -> type("node.ReplicatedState").create(limits));
        for (OldValue entry : log.entries()) {
            OldValue command = codec.call("command", entry);
            if (entry.text("kind").equals("COMMAND") && command.value().equals(Optional.empty())) {
                throw OldValue.wrongJar("it can't read entry " + entry.number("index"));
            }
            state.call("apply", entry, command, nobody);
        }
        return state;
    }

    /** Returns the last membership in a log; empty if the log has neither a change of members nor a snapshot. */
    Optional<OldValue> membership(OldLog log) {
        Optional<OldValue> encoded = log.snapshot().map(stored -> stored.call("config"));
        for (OldValue entry : log.entries()) {
            if (entry.text("kind").equals("CONFIG")) {
                encoded = Optional.of(entry.call("payload"));
            }
        }
        return encoded.filter(bytes -> !bytes.is("isEmpty"))
                .map(bytes -> type("raft.ConfigurationFormat").call("decode", bytes));
    }

    private OldValue type(String name) {
        try {
            return new OldValue(loader.loadClass("io.sinkron." + name));
        } catch (ClassNotFoundException | LinkageError e) {
            throw OldValue.wrongJar("it has no class io.sinkron." + name);
        }
    }

    @Override
    public void close() throws IOException {
        try (loader) {
            disks.forEach(disk -> disk.call("close"));
        }
    }
}
