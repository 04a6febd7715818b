package io.sinkron.wal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Keeps the machine's other users out of stored data. On Windows, files inherit their directory's access list. */
@NullMarked
final class FileModes {
    private static final Set<PosixFilePermission> OF_OTHERS = PosixFilePermissions.fromString("------rwx");

    private FileModes() {}

    /** Returns the attributes that create a file for its owner alone. */
    static FileAttribute<?>[] privateFile(Path path) {
        return mode(path, "rw-------");
    }

    /** Returns the attributes that create a directory for its owner alone. */
    static FileAttribute<?>[] privateDirectory(Path path) {
        return mode(path, "rwx------");
    }

    private static FileAttribute<?>[] mode(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    /**
     * Takes the permissions of other users from a file, if this process may do so. Those of the file's group stay,
     * because a Kubernetes volume with an {@code fsGroup} depends on them.
     */
    static void closeToOthers(Path file) {
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
            if (permissions.removeAll(OF_OTHERS)) {
                Files.setPosixFilePermissions(file, permissions);
            }
        } catch (IOException | UnsupportedOperationException unchanged) {
            // The file is new, belongs to another user, or is on a volume without modes.
        }
    }
}
