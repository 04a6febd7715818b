package io.sinkron.wal;

import static io.sinkron.spi.contract.LogStoreContract.entries;
import static io.sinkron.spi.contract.LogStoreContract.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Files that temporarily can't be opened, renamed or deleted. */
@Timeout(60)
class FileRetryTest {
    private static final Path FILE = Path.of("wal-0000000001.log");

    private int attempts;

    private static FileSystemException tooManyOpenFiles() {
        return new FileSystemException(FILE.toString(), null, "Too many open files");
    }

    private static FileRetry allowed(Duration patience) {
        return allowed(patience, false);
    }

    private static FileRetry allowed(Duration patience, boolean isWindows) {
        FileRetry retry = new FileRetry(patience, isWindows);
        retry.allow(true);
        return retry;
    }

    private String failFirst(int times, FileSystemException failure) throws FileSystemException {
        if (attempts++ < times) {
            throw failure;
        }
        return "opened";
    }

    @Test
    void openingAFileIsRetriedUntilItSucceeds() throws IOException {
        FileRetry retry = allowed(Duration.ofMinutes(1));
        assertEquals("opened", retry.open(FILE, () -> failFirst(4, tooManyOpenFiles())));
        assertEquals(5, attempts);
    }

    @Test
    void aLastingFailureIsThrown() {
        FileRetry retry = allowed(Duration.ofMillis(500));
        FileSystemException failure = tooManyOpenFiles();
        IOException thrown =
                assertThrows(IOException.class, () -> retry.open(FILE, () -> failFirst(Integer.MAX_VALUE, failure)));
        assertSame(failure, thrown);
        assertTrue(attempts > 1);
    }

    @Test
    void aMissingFileFailsAtOnce() {
        FileRetry retry = allowed(Duration.ofMinutes(1));
        assertThrows(
                NoSuchFileException.class,
                () -> retry.open(FILE, () -> failFirst(9, new NoSuchFileException(FILE.toString()))));
        assertEquals(1, attempts);
    }

    @Test
    void openingIsNotRetriedWhereRetriesAreOff() {
        FileRetry retry = new FileRetry(Duration.ofMinutes(1), false);
        assertThrows(IOException.class, () -> retry.open(FILE, () -> failFirst(9, tooManyOpenFiles())));
        assertEquals(1, attempts);
        retry.allow(true);
        assertThrows(
                IOException.class,
                () -> retry.open(FILE, () -> {
                    retry.allow(false);
                    return failFirst(9, tooManyOpenFiles());
                }));
        assertEquals(2, attempts);
    }

    @Test
    void anInterruptEndsTheWait() {
        FileRetry retry = allowed(Duration.ofMinutes(1));
        Thread.currentThread().interrupt();
        assertThrows(InterruptedIOException.class, () -> retry.open(FILE, () -> failFirst(9, tooManyOpenFiles())));
        assertTrue(Thread.interrupted());
    }

    /** The exceptions with which the JDK reports, on Windows, that another program has a file open. */
    static List<FileSystemException> refusalsOfWindows() {
        return List.of(
                new FileSystemException(FILE.toString(), null, "it is being used by another process"),
                new AccessDeniedException(FILE.toString()),
                new DirectoryNotEmptyException(FILE.toString()));
    }

    @ParameterizedTest
    @MethodSource("refusalsOfWindows")
    void aChangeIsRetriedOnWindows(FileSystemException refusal) throws IOException {
        allowed(Duration.ofMinutes(1), true).change("rename", FILE, () -> failFirst(3, refusal));
        assertEquals(4, attempts);
    }

    @ParameterizedTest
    @MethodSource("refusalsOfWindows")
    void aChangeFailsAtOnceOnOtherSystems(FileSystemException refusal) {
        FileRetry retry = allowed(Duration.ofMinutes(1), false);
        assertSame(
                refusal,
                assertThrows(IOException.class, () -> retry.change("rename", FILE, () -> failFirst(3, refusal))));
        assertEquals(1, attempts);
    }

    @Test
    void renamingAMissingFileFailsAtOnceOnWindows() {
        FileRetry retry = allowed(Duration.ofMinutes(1), true);
        assertThrows(
                NoSuchFileException.class,
                () -> retry.change("rename", FILE, () -> failFirst(3, new NoSuchFileException(FILE.toString()))));
        assertEquals(1, attempts);
    }

    @Test
    void aDiskRenamesReplacesAndDeletesFilesThatAnotherProgramReads(@TempDir Path directory) throws Exception {
        try (FileDisk disk = FileDisk.open(directory)) {
            disk.lock();
            whileReading(Files.writeString(directory.resolve("a"), "new"), () -> disk.rename("a", "b"));
            assertEquals(List.of("b"), disk.list());

            whileReading(Files.writeString(directory.resolve("c"), "old"), () -> disk.rename("b", "c"));
            assertEquals("new", Files.readString(directory.resolve("c")));

            whileReading(directory.resolve("c"), () -> disk.delete("c"));
            assertEquals(List.of(), disk.list());
        }
    }

    @Test
    void aDirectoryIsRenamedAndDeletedWhileAnotherProgramReadsAFileInIt(@TempDir Path directory) throws Exception {
        FileRetry retry = FileRetry.upTo(FileRetry.PATIENCE);
        Path before = Files.createDirectory(directory.resolve("before"));
        Path after = directory.resolve("after");
        whileReading(
                Files.writeString(before.resolve("file"), "text"),
                () -> retry.move(before, after, StandardCopyOption.ATOMIC_MOVE));
        whileReading(after.resolve("file"), () -> retry.deleteTree(after));
        assertFalse(Files.exists(before));
        assertFalse(Files.exists(after));
    }

    /**
     * Keeps a file open until a change has ended or waits for it. On Windows, a {@code FileInputStream} prevents
     * renaming and deletion, as a virus scanner does.
     */
    @SuppressWarnings("try") // The stream only has to be open.
    private static void whileReading(Path file, Change change) throws Exception {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            change.run();
            return true;
        });
        Thread thread = new Thread(task, "change");
        try (FileInputStream reader = new FileInputStream(file.toFile())) {
            thread.start();
            while (!task.isDone() && thread.getState() != Thread.State.TIMED_WAITING) {
                Thread.sleep(1);
            }
        }
        task.get();
    }

    private interface Change {
        void run() throws IOException;
    }

    /** Linux never refuses these calls, so no other test would notice there that one of them isn't retried. */
    @Test
    void allModulesRenameAndDeleteThroughFileRetry() throws IOException {
        Pattern direct =
                Pattern.compile("Files(\\.|::)(move|delete)|\\.renameTo\\(|File\\(\\)\\.delete\\(|File::delete");
        Set<String> found = new TreeSet<>();
        for (Path parent : List.of(Manual.ROOT, Manual.ROOT.resolve("examples"))) {
            try (DirectoryStream<Path> modules = Files.newDirectoryStream(parent)) {
                for (Path module : modules) {
                    for (Path source : sources(module.resolve("src/main/java"))) {
                        if (direct.matcher(Files.readString(source)).find()) {
                            found.add(String.valueOf(source.getFileName()));
                        }
                    }
                }
            }
        }
        // OrderService is an example of an application. If its handler fails, the queue delivers the order again.
        assertEquals(Set.of("FileRetry.java", "OrderService.java"), found);
    }

    private static List<Path> sources(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aLogSurvivesTooManyOpenFiles(@TempDir Path directory) throws Exception {
        Path said = directory.resolve("said");
        Process process = new ProcessBuilder(
                        "bash",
                        "-c",
                        "ulimit -n 200 && exec \"$@\"",
                        "-",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx64m",
                        "-XX:TieredStopAtLevel=1",
                        "-Dsinkron.test.log=WARN",
                        "-cp",
                        System.getProperty("java.class.path"),
                        WriterWithoutFiles.class.getName(),
                        directory.resolve("log").toString())
                .redirectErrorStream(true)
                .redirectOutput(said.toFile())
                .start();
        assertTrue(process.waitFor(50, TimeUnit.SECONDS));
        String output = Files.readString(said);
        assertEquals(0, process.exitValue(), output);
        assertTrue(output.contains("; retrying for 60 s"), output);
    }

    /**
     * Writes a log that needs new segments and a snapshot while no file descriptor is free. They are released later.
     */
    static final class WriterWithoutFiles {
        private static final int ENTRIES = 200;

        public static void main(String[] arguments) throws Exception {
            FileDisk disk = FileDisk.open(Path.of(arguments[0]));
            try (FileLogStore store = new FileLogStore(disk, FileLogOptions.ofSegmentBytes(8192))) {
                store.recover();
                // The first round loads the classes, which also needs files.
                write(store, 1);
                List<FileChannel> others = takeAllFiles();
                Thread writer = Thread.currentThread();
                Thread giver = new Thread(() -> giveBack(others, writer));
                giver.start();
                write(store, ENTRIES + 1);
                giver.join();
            }
        }

        private static void write(FileLogStore store, int from) throws IOException {
            for (int index = from; index < from + ENTRIES; index++) {
                store.append(entries(index, index, 1));
                if (index % 5 == 0) {
                    store.sync();
                }
            }
            int last = from + ENTRIES - 1;
            store.saveSnapshot(snapshot(last, 1), last);
        }

        private static List<FileChannel> takeAllFiles() throws IOException {
            List<FileChannel> taken = new ArrayList<>();
            while (true) {
                try {
                    taken.add(FileChannel.open(Path.of("/dev/null"), StandardOpenOption.READ));
                } catch (FileSystemException none) {
                    return taken;
                }
            }
        }

        /** Runs when the writer waits for a file. */
        private static void giveBack(List<FileChannel> files, Thread writer) {
            try {
                while (writer.getState() != Thread.State.TIMED_WAITING) {
                    Thread.sleep(1);
                }
                Thread.sleep(200);
                for (FileChannel file : files) {
                    file.close();
                }
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
