package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.enqueue;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.StoreException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which acknowledged messages are lost, for each way to acknowledge and each fault: the table under "Durability" in {@code docs/redis.md}, a test a cell. */
@Tag("slow")
class LostWritesTest {
    private static final int MESSAGES = 30;
    private static final int SLOW_DISK_MILLIS = 1_500;
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private enum Fault {
        REDIS_CRASHES,
        MACHINE_FAILS,
        REPLICA_TAKES_OVER
    }

    private enum Lost {
        NOTHING,
        THE_LAST,
        ALL
    }

    /** @param forceMillis how long the disk takes to force a file */
    private record Cell(
            String acknowledge, List<String> settings, int forceMillis, boolean needsWaitAof, Fault fault, Lost lost) {
        /** Redis holds back what comes during a force, however short it is. So the last message must not meet one. */
        boolean endsBetweenForces() {
            return acknowledge.equals("persisted") && settings.contains("everysec") && lost == Lost.NOTHING;
        }

        @Override
        public String toString() {
            return acknowledge + " " + settings + (forceMillis > 0 ? " on a slow disk" : "") + ", " + fault;
        }
    }

    @TempDir
    private static Path directory;

    private static Path library;

    /** Only Linux' loader can put a library between a program and the C library. */
    @BeforeAll
    static void compile() throws Exception {
        library = directory.resolve("forced.so");
        Path source = directory.resolve("forced.c");
        try (InputStream text = LostWritesTest.class.getResourceAsStream("forced.c")) {
            Files.write(source, text.readAllBytes());
        }
        try {
            int status = new ProcessBuilder(
                            "cc", "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl")
                    .inheritIO()
                    .start()
                    .waitFor();
            Assumptions.assumeTrue(
                    status == 0 && Files.exists(Path.of("/proc/self/fd")), "a failing machine needs Linux");
        } catch (IOException e) {
            Assumptions.abort("a failing machine needs a C compiler (cc): " + e.getMessage());
        }
    }

    static Stream<Cell> table() {
        List<String> noFile = List.of("appendonly", "no");
        List<String> everySecond = List.of("appendonly", "yes", "appendfsync", "everysec");
        List<String> always = List.of("appendonly", "yes", "appendfsync", "always");
        List<Cell> cells = new ArrayList<>();
        cells.addAll(row("memory", noFile, 0, false, Lost.ALL, Lost.ALL, Lost.THE_LAST));
        cells.addAll(row("persisted", everySecond, 0, false, Lost.NOTHING, null, Lost.THE_LAST));
        cells.addAll(row("persisted", everySecond, SLOW_DISK_MILLIS, false, Lost.THE_LAST, Lost.THE_LAST, null));
        cells.addAll(row("persisted", always, 0, false, Lost.NOTHING, Lost.NOTHING, Lost.THE_LAST));
        cells.addAll(row("replicated(1)", noFile, 0, false, null, null, Lost.NOTHING));
        cells.addAll(row("fsynced", always, 0, false, Lost.NOTHING, Lost.NOTHING, Lost.THE_LAST));
        cells.addAll(row("fsynced", everySecond, 0, true, Lost.NOTHING, Lost.NOTHING, Lost.THE_LAST));
        return cells.stream();
    }

    /** Cells in the order of {@link Fault}; null for one that another row has. */
    private static List<Cell> row(
            String acknowledge, List<String> settings, int forceMillis, boolean needsWaitAof, Lost... losses) {
        List<Cell> cells = new ArrayList<>();
        for (Fault fault : Fault.values()) {
            if (losses[fault.ordinal()] != null) {
                cells.add(new Cell(acknowledge, settings, forceMillis, needsWaitAof, fault, losses[fault.ordinal()]));
            }
        }
        return cells;
    }

    @ParameterizedTest
    @MethodSource("table")
    void onlyWhatTheTableSaysIsLost(Cell cell) throws Exception {
        String binary = cell.needsWaitAof()
                ? RedisProcess.withWaitAof()
                : RedisProcess.installed()
                        .orElseGet(() -> Assumptions.abort("this needs redis-server 7 or valkey-server on the path"));
        Path notes = Files.createTempFile(directory, "forced", "");
        Map<String, String> environment = Map.of(
                "LD_PRELOAD",
                library.toString(),
                "FORCED",
                notes.toString(),
                "FORCE_MILLIS",
                Integer.toString(cell.forceMillis()));
        RedisOptions options = RedisProcess.OPTIONS.withTimeouts(PATIENCE, PATIENCE);
        int messages = cell.needsWaitAof() ? 3 : MESSAGES; // each of them takes a second
        try (RedisProcess redis = RedisProcess.startWith(
                        environment, binary, cell.settings().toArray(String[]::new));
                RedisProcess replica = RedisProcess.startBinary(binary)) {
            if (cell.fault() == Fault.REPLICA_TAKES_OVER) {
                replica.command("REPLICAOF", "127.0.0.1", redis.port());
                replica.awaitPrimary();
            }
            int acknowledged;
            try (RedisStores stores =
                    RedisStores.connect(redis.uri() + "?acknowledge=" + cell.acknowledge(), options)) {
                QueueStore store = stores.queueStore();
                await(store.execute("q", EPOCH, List.of(new QueueOp.Claim())));
                acknowledged = send(store, messages);
                if (cell.fault() == Fault.REPLICA_TAKES_OVER) {
                    replica.awaitReply(":" + acknowledged + "\r\n", "HLEN", "sinkron:{q}:body");
                    replica.command("REPLICAOF", "127.0.0.1", "1"); // it hears of nothing more
                }
                if (cell.forceMillis() > 0 || cell.endsBetweenForces()) {
                    awaitForce(redis, notes);
                }
                acknowledged += send(store, cell.endsBetweenForces() ? 1 : messages);
                redis.kill();
            }
            if (cell.fault() == Fault.MACHINE_FAILS) {
                cutOffWhatWasNotForced(redis, notes);
            }
            assertLost(cell, acknowledged, acknowledged - kept(cell.fault(), redis, replica));
        }
    }

    /** Sends messages one after the other; how many were acknowledged. */
    private static int send(QueueStore store, int messages) throws Exception {
        int acknowledged = 0;
        for (int i = 0; i < messages; i++) {
            try {
                await(store.execute("q", EPOCH, List.of(enqueue("m"))));
                acknowledged++;
            } catch (ExecutionException e) {
                assertTrue(e.getCause() instanceof StoreException, e.toString());
                return acknowledged;
            }
        }
        return acknowledged;
    }

    /** Waits until all is forced, and for a second more: then the next write begins a force, and what is written meanwhile isn't in it. */
    private static void awaitForce(RedisProcess redis, Path notes) throws IOException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        Path file = appendOnlyFile(redis);
        long size;
        do {
            size = Files.size(file);
            while (forced(notes, file) < size) {
                assertTrue(System.nanoTime() < end, "Redis has not forced its file");
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1_100));
        } while (Files.size(file) > size); // what came during a force is written after it
    }

    private static void cutOffWhatWasNotForced(RedisProcess redis, Path notes) throws IOException {
        if (Files.exists(redis.directory().resolve("appendonlydir"))) {
            Path file = appendOnlyFile(redis);
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(forced(notes, file));
            }
        }
    }

    private static Path appendOnlyFile(RedisProcess redis) throws IOException {
        try (Stream<Path> files = Files.list(redis.directory().resolve("appendonlydir"))) {
            return files.filter(path -> path.toString().endsWith(".incr.aof"))
                    .findFirst()
                    .orElseThrow()
                    .toRealPath();
        }
    }

    /** How many bytes of a file are on the disk for sure. */
    private static long forced(Path notes, Path file) throws IOException {
        return Files.readAllLines(notes).stream()
                .filter(line -> line.endsWith(" " + file))
                .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(' '))))
                .max()
                .orElse(0);
    }

    /** How many messages there are afterwards. */
    private static int kept(Fault fault, RedisProcess redis, RedisProcess replica) {
        RedisProcess next = fault == Fault.REPLICA_TAKES_OVER ? replica : redis;
        if (next == redis) {
            redis.restart();
        } else {
            replica.command("REPLICAOF", "NO", "ONE");
        }
        return Integer.parseInt(
                next.command("HLEN", "sinkron:{q}:body").substring(1).trim());
    }

    private static void assertLost(Cell cell, int acknowledged, int lost) {
        switch (cell.lost()) {
            case NOTHING -> assertEquals(0, lost, () -> "of " + acknowledged + " messages");
            case ALL -> assertEquals(acknowledged, lost);
            case THE_LAST ->
                assertTrue(lost > 0 && lost <= MESSAGES, () -> lost + " of " + acknowledged + " messages are lost");
            default -> throw new AssertionError(cell.lost());
        }
    }
}
