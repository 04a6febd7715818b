package io.sinkron.examples.credentials;

import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;

/** Writes a set of files that only their owner can read. The JDK creates temporary files and directories that way. */
final class PrivateFiles {
    static final FileRetry RETRY = FileRetry.upTo(FileRetry.PATIENCE);

    private PrivateFiles() {}

    /**
     * Writes the files to a temporary directory, and then renames them, so that a full disk changes nothing. A missing
     * directory appears in one step, with all its files.
     */
    static void write(Path directory, Map<String, String> files) throws IOException {
        for (String name : files.keySet()) {
            if (Files.isDirectory(directory.resolve(name))) {
                throw new IOException("'" + directory.resolve(name) + "' is a directory; move it away");
            }
        }
        boolean isNew = !Files.exists(directory);
        Path parent = isNew
                ? Files.createDirectories(
                        directory.toAbsolutePath().resolve("..").normalize())
                : directory;
        Path staging = Files.createTempDirectory(parent, ".credentials");
        try {
            for (Map.Entry<String, String> file : files.entrySet()) {
                Path written = Files.createTempFile(staging, null, null);
                Files.writeString(written, file.getValue(), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
                RETRY.move(written, staging.resolve(file.getKey()));
            }
            if (isNew) {
                RETRY.move(staging, directory);
                return;
            }
            for (String name : files.keySet()) {
                if (name.equals("ca.key")) {
                    // This move replaces nothing, so it fails if another run has created a CA in the meantime.
                    RETRY.move(staging.resolve(name), directory.resolve(name));
                } else {
                    RETRY.move(staging.resolve(name), directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
                }
            }
        } finally {
            if (Files.exists(staging)) {
                RETRY.deleteTree(staging);
            }
        }
    }
}
