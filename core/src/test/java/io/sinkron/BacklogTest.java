package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cluster.BacklogUse;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.node.state.StateLoader;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.wal.BodyFiles;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.LogInspector;
import io.sinkron.wal.LogRepair;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backlog that is several times as large as the state's budget, on a real disk. */
@Timeout(60)
class BacklogTest {
    private static final int BUDGET = 1 << 20;
    private static final int BODY = 10_000;
    private static final int COUNT = 500;
    private static final Duration WAIT = Duration.ofSeconds(20);

    @TempDir
    private Path folder;

    private static Sinkron.Builder builder(Path directory) {
        return Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .logSegmentBytes(512 << 10)
                .stateBudget(BUDGET);
    }

    private static Sinkron start(Sinkron.Builder builder) throws Exception {
        Sinkron node = builder.start();
        node.awaitReady(WAIT);
        await(() -> node.cluster().status().state().budgetBytes() == BUDGET);
        return node;
    }

    private Sinkron start() throws Exception {
        return start(builder(folder));
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(20);
        }
    }

    private static MessageQueue<byte[]> queue(Sinkron node, String name) {
        return node.queue(name, Codec.bytes());
    }

    private static byte[] body(int number) {
        byte[] body = new byte[BODY];
        new SplittableRandom(number).nextBytes(body);
        return body;
    }

    private static void send(MessageQueue<byte[]> queue, int from, int to) {
        for (int first = from; first < to; first += 10) {
            queue.sendAll(IntStream.range(first, Math.min(to, first + 10))
                    .mapToObj(i -> Message.of(body(i)).header("number", "" + i).header("größe", "€"))
                    .toList());
        }
    }

    /** Receives and checks so many messages, settles each, and returns their numbers. */
    private static List<Integer> take(MessageQueue<byte[]> queue, int count, boolean rejects) {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < count) {
            List<CompletableFuture<?>> settled = new ArrayList<>();
            for (Delivery<byte[]> delivery : queue.receive(count - numbers.size(), WAIT)) {
                numbers.add(Integer.parseInt(delivery.headers().get("number")));
                assertArrayEquals(body(numbers.getLast()), delivery.value());
                assertEquals("€", delivery.headers().get("größe"));
                assertEquals(1, delivery.attempt());
                settled.add(rejects ? delivery.rejectAsync("no stock") : delivery.ackAsync());
            }
            settled.forEach(CompletableFuture::join);
        }
        return numbers;
    }

    private static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static void takeSnapshot(Sinkron node) throws IOException {
        try (var backup = node.cluster().openBackup()) {
            backup.transferTo(OutputStream.nullOutputStream());
        }
    }

    private long bytesOf(Predicate<String> names) {
        return Arrays.stream(folder.toFile().listFiles((_, name) -> names.test(name)))
                .mapToLong(File::length)
                .sum();
    }

    @Test
    void theBodiesSurviveARestartAndAreInNoSnapshot() throws Exception {
        try (Sinkron node = start()) {
            send(queue(node, "jobs"), 0, COUNT);
            takeSnapshot(node);
            takeSnapshot(node);
            assertEquals(1, bytesOf(BodyFiles::isBodyFile) / (double) (COUNT * BODY), 0.01, "each is written once");
            send(queue(node, "jobs"), COUNT, COUNT + 50);
            assertTrue(node.cluster().status().state().contents().messages() <= 200L * (COUNT + 50));
        }
        assertTrue(bytesOf(name -> name.endsWith(".snap")) < 200L * COUNT);
        try (Sinkron node = start()) {
            QueuedMessage<byte[]> first = queue(node, "jobs")
                    .peek(MessageState.READY, "", 5)
                    .messages()
                    .getFirst();
            assertArrayEquals(body(0), first.value());
            assertEquals(numbers(0, COUNT + 50), take(queue(node, "jobs"), COUNT + 50, false));
        }
    }

    @Test
    void deadLettersAndRedrivenMessagesKeepTheirBodiesAndHeaders() throws Exception {
        try (Sinkron node = start()) {
            send(queue(node, "jobs"), 0, COUNT);
            take(queue(node, "jobs"), COUNT, true);
            MessageQueue<byte[]> dead = queue(node, "sinkron:dead:jobs");
            await(() -> queue(node, "jobs").stats().leaving() == 0);
            assertEquals(
                    "no stock",
                    dead.peek(MessageState.READY, "", 1)
                            .messages()
                            .getFirst()
                            .headers()
                            .get(QueueTable.DEAD_REASON));
            node.queues().redrive("sinkron:dead:jobs", "again", 0);
            assertEquals(
                    numbers(0, COUNT),
                    take(queue(node, "again"), COUNT, false).stream().sorted().toList());
        }
    }

    @Test
    @Tag("slow")
    void spaceReturnsAfterAPurgeAlthoughEachFileKeepsAMessage() throws Exception {
        try (Sinkron node = start()) {
            for (int i = 0; i < 25; i++) {
                send(queue(node, "kept"), i, i + 1);
                send(queue(node, "jobs"), 0, 20);
            }
            takeSnapshot(node);
            node.queues().purge("jobs");
            await(() -> bytesOf(BodyFiles::isBodyFile) < 2 * 25 * BODY + 3 * (256 << 10));
        }
        try (Sinkron node = start()) {
            assertEquals(numbers(0, 25), take(queue(node, "kept"), 25, false));
        }
    }

    @Test
    void aBackupHasAllBodiesAndNoneThatWasConsumed() throws Exception {
        Path backup = folder.resolve("backup");
        try (Sinkron node = start(builder(folder.resolve("n1")))) {
            send(queue(node, "jobs"), 0, COUNT);
            take(queue(node, "jobs"), 100, false);
            try (var stream = node.cluster().openBackup()) {
                assertEquals(1, stream.readAllBytes().length / (double) ((COUNT - 100) * BODY), 0.05);
            }
            ClusterBackup.save(node.cluster(), backup);
        }
        ClusterBackup.restore(backup);
        try (Sinkron node = start(builder(backup).node(ClusterBackup.NODE))) {
            assertEquals(numbers(100, COUNT), take(queue(node, "jobs"), COUNT - 100, false));
        }
    }

    @Test
    void atTheLimitTheLargestQueueIsRefusedAndTheOthersWork() throws Exception {
        int limit = 4 << 20;
        try (Sinkron node = start(builder(folder).backlogLimit(limit))) {
            QueueFullException full =
                    assertThrows(QueueFullException.class, () -> send(queue(node, "exports"), 0, COUNT));
            assertTrue(full.getMessage().contains("backlog has reached its limit of 4 MiB"), full.getMessage());
            assertTrue(full.getMessage().contains("largest: queue 'exports' 3."), full.getMessage());
            BacklogUse backlog = node.cluster().status().state().backlog();
            assertEquals(limit, backlog.limitBytes());
            assertEquals(90, backlog.percent(), 2);
            assertTrue(node.cluster().findings().stream().anyMatch(FindingCode.BACKLOG_FILLING::matches));

            send(queue(node, "orders"), 0, 10);
            take(queue(node, "orders"), 10, false);
            node.cache("prices", Codec.utf8(), Codec.utf8()).put("tea", "3");
            for (int i = 0; node.cluster().status().state().backlog().bytes() < limit; i++) {
                send(queue(node, "rest-" + i), 0, 10);
            }
            assertThrows(QueueFullException.class, () -> send(queue(node, "orders"), 0, 1));

            int waiting = (int) queue(node, "exports").stats().ready();
            take(queue(node, "exports"), waiting, true);
            take(queue(node, "sinkron:dead:exports"), waiting, false);
            send(queue(node, "exports"), 0, 1);
            assertFalse(node.cluster().findings().stream().anyMatch(FindingCode.BACKLOG_FILLING::matches));
        }
    }

    @Test
    void aReceiveReadsNoMoreThanAMebibyte() throws Exception {
        try (Sinkron node = start()) {
            send(queue(node, "jobs"), 0, COUNT);
            assertEquals(1, queue(node, "jobs").receive(COUNT, WAIT).size() * BODY / (double) (1 << 20), 0.02);
        }
    }

    @Test
    void aReceiveReadsTheNextBodiesAhead() throws Exception {
        Path file = firstFileOfABacklog();
        try (Sinkron node = start()) {
            assertEquals(List.of(0), take(queue(node, "jobs"), 1, false));
            flipBit(file, BODY + BODY / 2);
            assertEquals(List.of(1), take(queue(node, "jobs"), 1, false));
        }
    }

    @Test
    void aLimitNeedsADataDirectory() {
        Sinkron.Builder builder = Sinkron.builder().node("n1").volatileLog().backlogLimit(1 << 30);
        String refusal =
                assertThrows(IllegalArgumentException.class, builder::start).getMessage();
        assertTrue(refusal.startsWith("backlogLimit needs a dataDirectory"), refusal);
    }

    private Path firstFileOfABacklog() throws Exception {
        try (Sinkron node = start()) {
            send(queue(node, "jobs"), 0, 100);
            takeSnapshot(node);
        }
        return folder.resolve("bodies-0000000001.dat");
    }

    private static void flipBit(Path file, long offset) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(offset);
            int old = open.read();
            open.seek(offset);
            open.write(old ^ 1);
        }
    }

    private static String reasonOfStop(Sinkron node) {
        return assertThrows(ExecutionException.class, () -> node.whenStopped().get(30, TimeUnit.SECONDS))
                .getMessage();
    }

    private List<String> repair() throws IOException {
        List<String> lost = new ArrayList<>();
        LogRepair.repair(FileDisk.open(folder), System.currentTimeMillis(), snapshot -> {
            StateLoader.restore(snapshot).queues().lost().values().forEach(lost::addAll);
            return lost;
        });
        assertTrue(LogInspector.inspect(FileDisk.open(folder)).isWhole());
        return lost;
    }

    @Test
    @Tag("slow")
    void aDamagedBodyStopsTheMemberCostsNoDeliveryAndIsAllThatARepairGivesUp() throws Exception {
        flipBit(firstFileOfABacklog(), BODY + BODY / 2);
        try (Sinkron node = start()) {
            var receive = queue(node, "jobs").receiveAsync(10, WAIT, CallOptions.DEFAULT);
            String reason = reasonOfStop(node);
            assertTrue(reason.contains("bodies-0000000001.dat at offset 100"), reason);
            assertThrows(ExecutionException.class, receive::get);
        }
        assertEquals(1, LogInspector.inspect(FileDisk.open(folder)).damages().size());
        assertEquals(1, repair().size());
        try (Sinkron node = start()) {
            await(() -> queue(node, "jobs").stats().ready() == 99);
            assertEquals(
                    numbers(0, 100).stream().filter(number -> number != 1).toList(),
                    take(queue(node, "jobs"), 99, false));
        }
    }

    @Test
    @Tag("slow")
    @Timeout(30)
    void theCopiesOfATopicAreReadFromFilesAndARepairGivesUpDamagedOnes() throws Exception {
        List<String> bound = List.of("billing", "mail");
        try (Sinkron node = start()) {
            for (String name : bound) {
                queue(node, name).reconfigure(settings -> settings.maxBytes(1));
                node.queues().bind("placed", name);
            }
            send(queue(node, "placed"), 0, 200);
            await(() -> queue(node, "placed").stats().leaving() == 200);
            takeSnapshot(node);
        }
        flipBit(folder.resolve("bodies-0000000001.dat"), 100);
        assertEquals(1, repair().size());
        try (Sinkron node = start()) {
            for (String name : bound) {
                queue(node, name).reconfigure(settings -> settings.maxBytes(0));
                assertEquals(numbers(1, 200), take(queue(node, name), 199, false));
            }
            await(() -> queue(node, "placed").stats().leaving() == 0);
        }
    }

    @Test
    @Tag("slow")
    void aBackupOfADamagedBodyFailsAndStopsTheMember() throws Exception {
        flipBit(firstFileOfABacklog(), 100);
        try (Sinkron node = start()) {
            assertThrows(IOException.class, () -> takeSnapshot(node));
            assertTrue(reasonOfStop(node).contains("bodies-0000000001.dat at offset 0"));
        }
    }

    @Test
    void aMissingFileRefusesTheStartUntilItsMessagesAreGivenUp() throws Exception {
        Path file = firstFileOfABacklog();
        int lost = (int) (Files.size(file) / BODY);
        Files.delete(file);
        String refusal = assertThrows(IOException.class, this::start).getMessage();
        assertTrue(refusal.contains("bodies-0000000001.dat at offset 0: the file is missing"), refusal);
        assertEquals(lost, repair().size());
        try (Sinkron node = start()) {
            assertEquals(numbers(lost, 100), take(queue(node, "jobs"), 100 - lost, false));
        }
    }
}
