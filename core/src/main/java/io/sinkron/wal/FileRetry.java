package io.sinkron.wal;

import io.sinkron.logging.Log;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Opens, renames and deletes files, and retries while the operating system refuses for a reason that may be temporary.
 * This is safe, because a refused attempt changes nothing. Thread-safe.
 *
 * <p>Any system refuses to open a file while the process has too many open files. The JDK doesn't report the error's
 * number, and the text depends on the locale. Opening is therefore retried after every plain
 * {@link FileSystemException}, but not after its subclasses, such as those for a missing file or a missing permission.
 *
 * <p>Windows also refuses to rename, replace or delete a file while another program, such as a virus scanner, has it
 * open. Other systems never do, so these operations are retried only on Windows.
 */
@NullMarked
public final class FileRetry {
    /**
     * The default time limit for retries. It is long enough for some idle connections to time out, which frees their
     * file descriptors.
     */
    public static final Duration PATIENCE = Duration.ofSeconds(60);

    static final boolean IS_WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

    /** An instance that never retries. */
    static final FileRetry NONE = new FileRetry(Duration.ZERO, IS_WINDOWS);

    /** The logger's name differs from this class's name, because existing logging configurations refer to it. */
    private static final Log LOG = Log.of("io.sinkron.wal.FileDisk$OpenRetry");

    private static final long FIRST_PAUSE_MILLIS = 5;
    private static final long LONGEST_PAUSE_MILLIS = 500;

    private final Duration patience;
    private final boolean isWindows;
    private volatile boolean isAllowed;

    /** Creates an instance that doesn't retry until {@link #allow} is called. */
    FileRetry(Duration patience, boolean isWindows) {
        this.patience = patience;
        this.isWindows = isWindows;
    }

    /** Returns an instance that retries each operation for up to the given time. */
    public static FileRetry upTo(Duration patience) {
        FileRetry retry = new FileRetry(patience, IS_WINDOWS);
        retry.allow(true);
        return retry;
    }

    /** Allows or forbids retries. Once they are forbidden, a call that is waiting to retry throws its last failure. */
    void allow(boolean allowed) {
        isAllowed = allowed;
    }

    /** Renames a file or directory as {@link Files#move} does. */
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        change("rename", source, () -> Files.move(source, target, options));
    }

    /** Deletes a file or an empty directory, if it exists. */
    public void delete(Path path) throws IOException {
        change("delete", path, () -> Files.deleteIfExists(path));
    }

    /** Deletes a directory with everything in it. */
    public void deleteTree(Path directory) throws IOException {
        List<Path> contentsFirst;
        try (Stream<Path> paths = Files.walk(directory)) {
            contentsFirst = paths.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : contentsFirst) {
            delete(path);
        }
    }

    /** Runs an attempt to open a file, and retries it if the process may have too many open files. */
    <T> T open(Path path, Attempt<T> opening) throws IOException {
        return retry("open", path, opening, FileRetry::isUnclassified);
    }

    /** Runs an attempt to rename or delete a file, and retries it on Windows if the file may be in use. */
    void change(String verb, Path path, Attempt<?> change) throws IOException {
        retry(verb, path, change, failure -> isWindows && mayBeInUse(failure));
    }

    private static boolean isUnclassified(FileSystemException failure) {
        return failure.getClass() == FileSystemException.class;
    }

    /**
     * Whether a failure may mean that another program has the file open, which Windows reports in three ways. Renaming
     * or deleting the file is a sharing violation, which has no exception class of its own. Replacing the file, or
     * renaming its directory, fails with "access denied". And a deleted file may stay in its directory until it is
     * closed, so deleting the directory fails with "not empty".
     */
    private static boolean mayBeInUse(FileSystemException failure) {
        return isUnclassified(failure)
                || failure instanceof AccessDeniedException
                || failure instanceof DirectoryNotEmptyException;
    }

    /** Returns the result of the first attempt that succeeds, or throws the last failure. */
    private <T> T retry(String verb, Path path, Attempt<T> attempt, Predicate<FileSystemException> mayPass)
            throws IOException {
        FileSystemException last;
        try {
            return attempt.run();
        } catch (FileSystemException e) {
            if (!isAllowed || !mayPass.test(e)) {
                throw e;
            }
            last = e;
        }
        LOG.warn(
                "Cannot {} {}: {}; retrying for {} s. {}",
                verb,
                path,
                Objects.requireNonNullElse(last.getReason(), last.getClass().getSimpleName()),
                patience.toSeconds(),
                isWindows
                        ? "Another program may have the file open; exclude its directory from virus scans, backups"
                                + " and file synchronization"
                        : "If too many files are open, raise the limit (ulimit -n), or the node stops after that time");
        long beganNanos = System.nanoTime();
        long pause = FIRST_PAUSE_MILLIS;
        while (mayPass.test(last) && System.nanoTime() - beganNanos < patience.toNanos()) {
            sleep(pause, verb, path);
            pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS);
            if (!isAllowed) {
                break;
            }
            try {
                T result = attempt.run();
                LOG.info("Could {} {} after retrying", verb, path);
                return result;
            } catch (FileSystemException e) {
                last = e;
            }
        }
        throw last;
    }

    private static void sleep(long millis, String verb, Path path) throws InterruptedIOException {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting to " + verb + " " + path);
        }
    }

    /** One attempt at an operation. */
    @FunctionalInterface
    interface Attempt<T> {
        T run() throws IOException;
    }
}
