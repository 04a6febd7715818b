package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.nonce;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Long queues cost Redis no more than short ones. No script holds it for more than 5 ms, on a queue of 200 000 messages in all states. The test measures the processor time of the thread that runs the scripts. Each operation is repeated, and
 * the median of its slowest script counts: other work on the machine can make any one of them several times longer. {@link LongOperationsTest} counts the commands of a script. With
 * {@code -Dsinkron.redis.messages=N} the queue has N messages, and all times are printed.
 */
@Tag("slow")
class RedisCostsTest {
    private static final String SIZE_PROPERTY = "sinkron.redis.messages";
    private static final int SIZE = Integer.getInteger(SIZE_PROPERTY, 200_000);
    private static final long MOST_NANOS = 5_000_000;
    private static final int BATCH = 1_000;
    private static final int REPEATS = 10;
    private static final String QUEUE = "q";
    private static final QueueSettings SETTINGS =
            new QueueSettings(30_000, 16, Optional.of("dead"), 0, 0, 86_400_000, 0);
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final Meter meter = new Meter();
    private final List<String> report = new ArrayList<>();
    private final List<String> tooLong = new ArrayList<>();
    private QueueStore store;
    private int serial;

    /** The store's clock. The store asks for the time before it sends a script, so what Redis has computed since the last time is the script before. */
    private static final class Meter implements Supplier<String> {
        private final List<Long> scriptNanos = new ArrayList<>();
        private long millis = 1_000_000;
        private Path schedule;
        private long before;

        /** @param redis its main thread is measured, which runs all scripts */
        void begin(RedisProcess redis) {
            schedule = Path.of("/proc", redis.pid(), "task", redis.pid(), "schedstat");
            Assumptions.assumeTrue(Files.exists(schedule), "processor times of a thread are only known on Linux");
        }

        private void next() {
            try {
                long now = Long.parseLong(Files.readString(schedule).split(" ")[0]);
                scriptNanos.add(now - before);
                before = now;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public synchronized String get() {
            if (schedule != null) {
                next();
            }
            return Long.toString(millis);
        }

        synchronized void advance(long more) {
            millis += more;
        }

        synchronized void reset() {
            next();
            scriptNanos.clear();
        }

        synchronized List<Long> sorted() {
            next();
            return scriptNanos.stream().skip(1).sorted().toList(); // the first one is from before the first script
        }
    }

    private interface Work {
        void run() throws Exception;
    }

    @Test
    @Tag("long")
    void noScriptHoldsRedisForLong() throws Exception {
        RedisOptions options = RedisProcess.OPTIONS.withTimeouts(PATIENCE, PATIENCE);
        try (RedisProcess redis =
                        RedisProcess.installed().map(RedisProcess::startBinary).orElseGet(RedisProcess::start);
                RedisStores stores = RedisStores.connect(
                        redis.uri(), options, RedisStores.Parts.real().withClock(meter))) {
            store = stores.queueStore();
            run(new QueueOp.Claim());
            run(new QueueOp.Configure(SETTINGS));
            meter.begin(redis);
            plain();
            longMessages(4_000);
            longMessages(32_000);
            measure("enqueue of 1 000", SIZE / BATCH, this::enqueue);
            look();
            deliver();
            due();
            leave();
        }
        if (System.getProperty(SIZE_PROPERTY) != null) {
            System.out.println(String.join("\n", report));
        }
        assertEquals(List.of(), tooLong, () -> String.join("\n", report));
    }

    static List<String> binaries() {
        return RedisProcess.binaries();
    }

    @ParameterizedTest
    @MethodSource("binaries")
    void aMessageTakesAtMost250BytesBesideItsBody(String binary) throws Exception {
        int batches = 100;
        List<NewMessage> messages = Collections.nCopies(BATCH, NewMessage.of(Bytes.wrap(new byte[100])));
        try (RedisProcess redis = RedisProcess.startBinary(binary);
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS)) {
            store = stores.queueStore();
            run(new QueueOp.Claim());
            long before = usedMemory(redis);
            for (int i = 0; i < batches; i++) {
                run(new QueueOp.Enqueue(messages, Optional.empty(), nonce()));
            }
            long each = (usedMemory(redis) - before) / (batches * BATCH) - 100;
            assertTrue(each <= 250, () -> "a message takes " + each + " bytes beside its body");
        }
    }

    private static long usedMemory(RedisProcess redis) {
        return Long.parseLong(redis.command("INFO", "memory").replaceAll("(?s).*used_memory:([0-9]+).*", "$1"));
    }

    private void plain() throws Exception {
        List<NewMessage> messages = Collections.nCopies(BATCH, NewMessage.of(Bytes.wrap(new byte[100])));
        List<QueueAnswer> sent = new ArrayList<>();
        measure(
                "enqueue of 1 000 plain ones",
                2 * REPEATS,
                () -> sent.add(run(new QueueOp.Enqueue(messages, Optional.empty(), nonce()))));
        measure("receive of 128 plain ones, and a sweep", REPEATS, () -> {
            run(new QueueOp.Receive(128, 0, "consumer", nonce(), QueueOp.Receive.Kind.PLAIN));
            run(new QueueOp.Sweep(1));
        });
        String last = ((QueueAnswer.Enqueued) sent.get(sent.size() - 1))
                .items()
                .get(0)
                .id();
        measure("cancel of a late plain one", 1, () -> run(new QueueOp.Reschedule(last, -1)));
        run(new QueueOp.Purge());
    }

    /** A request has about 4 MB. */
    private void longMessages(int bytes) throws Exception {
        int count = 4_000_000 / bytes;
        String what = String.format(Locale.ROOT, " %,d with %,d bytes each", count, bytes);
        List<NewMessage> messages = Collections.nCopies(count, NewMessage.of(Bytes.wrap(new byte[bytes])));
        measure("cycle of up to 128, out of" + what, REPEATS, () -> {
            run(new QueueOp.Enqueue(messages.subList(0, Math.min(128, count)), Optional.empty(), nonce()));
            run(new QueueOp.Ack(receipts(
                    (QueueAnswer.Received) run(new QueueOp.Receive(128, 0, "", nonce(), QueueOp.Receive.Kind.PLAIN)))));
        });
        measure("enqueue of" + what, 2 * REPEATS, () -> run(new QueueOp.Enqueue(messages, Optional.empty(), nonce())));
        List<QueueAnswer.Received> received = new ArrayList<>();
        measure(
                "receive of" + what,
                REPEATS,
                () -> received.add((QueueAnswer.Received)
                        run(new QueueOp.Receive(count, 0, "", nonce(), QueueOp.Receive.Kind.PLAIN))));
        measure("peek at" + what, REPEATS, () -> run(new QueueOp.Peek(MessageState.READY, Optional.empty(), count)));
        measure("ack of" + what, REPEATS / 2, () -> run(new QueueOp.Ack(receipts(received.remove(0)))));
        measure("death of" + what, REPEATS / 2, () -> run(new QueueOp.Nack(receipts(received.remove(0)), 0, true, "")));
        measure("look at moves of" + what, REPEATS, () -> run(new QueueOp.TakeMoves("", count)));
        measure("redrive of" + what, 3, () -> run(new QueueOp.Redrive("other", QueueOp.Redrive.MAX_STEP)));
        measure("drop of" + what, 1, () -> run(new QueueOp.Drop()));
        run(new QueueOp.Configure(SETTINGS));
    }

    private void look() throws Exception {
        measure("stats", REPEATS, () -> run(new QueueOp.Stats()));
        measure("list", REPEATS, () -> store.list("", 10).toCompletableFuture().get(10, TimeUnit.SECONDS));
        measure(
                "peek at 1 000 ready",
                REPEATS,
                () -> run(new QueueOp.Peek(MessageState.READY, Optional.empty(), BATCH)));
        measure(
                "peek at 1 000 delayed",
                REPEATS,
                () -> run(new QueueOp.Peek(MessageState.DELAYED, Optional.empty(), BATCH)));
    }

    private void deliver() throws Exception {
        List<QueueAnswer.Received> received = new ArrayList<>();
        measure("receive of 1 000", SIZE / BATCH / 4, () -> received.add(receive("")));
        measure(
                "peek at 1 000 in flight",
                REPEATS,
                () -> run(new QueueOp.Peek(MessageState.IN_FLIGHT, Optional.empty(), BATCH)));
        measure("extend 1 000", REPEATS, () -> run(new QueueOp.Extend(receipts(received.get(0)), 60_000)));
        measure("ack of 1 000", REPEATS, () -> run(new QueueOp.Ack(receipts(received.remove(0)))));
        measure("nack of 1 000", REPEATS, () -> run(new QueueOp.Nack(receipts(received.remove(0)), 0, false, "")));
        measure("death of 1 000", REPEATS, () -> run(new QueueOp.Nack(receipts(received.remove(0)), 0, true, "")));
        measure("claim by the next owner", 1, () -> run(new QueueOp.Claim()));
        measure("receive of 1 000 by a consumer", REPEATS, () -> receive("gone"));
        measure("end of that consumer", 1, () -> run(new QueueOp.ReturnConsumer("gone")));
    }

    private void due() throws Exception {
        meter.advance(60_000);
        measure("receive while very many are due", REPEATS, () -> receive(""));
        measure("sweep of due ones", 5 * REPEATS, () -> run(new QueueOp.Sweep(256)));
        meter.advance(1_000_000);
        measure("receive while very many have expired", REPEATS, () -> receive(""));
        measure("sweep of expired ones", 5 * REPEATS, () -> run(new QueueOp.Sweep(256)));
    }

    private void leave() throws Exception {
        measure("redrive of 500", 5 * REPEATS, () -> run(new QueueOp.Redrive("other", QueueOp.Redrive.MAX_STEP)));
        List<String> ids = new ArrayList<>();
        measure("look at 1 000 moves", REPEATS, () -> {
            ids.clear();
            ((QueueAnswer.Moves) run(new QueueOp.TakeMoves("", BATCH))).moves().forEach(move -> ids.add(move.id()));
        });
        measure("end of 1 000 moves", 1, () -> run(new QueueOp.ForgetMoves(ids)));
        measure("purge", 1, () -> run(new QueueOp.Purge()));
        measure("enqueue again", SIZE / BATCH / 4, this::enqueue);
        measure("drop", 1, () -> run(new QueueOp.Drop()));
    }

    private void measure(String what, int times, Work work) throws Exception {
        List<Long> slowest = new ArrayList<>();
        int scripts = 0;
        for (int i = 0; i < times; i++) {
            meter.reset();
            work.run();
            List<Long> each = meter.sorted();
            scripts += each.size();
            // An operation that can't be repeated does the same work in each script.
            slowest.addAll(times > 1 ? each.subList(each.size() - 1, each.size()) : each);
        }
        Collections.sort(slowest);
        long median = slowest.get(slowest.size() / 2);
        report.add(String.format(
                Locale.ROOT,
                "| %s | %,d | %.1f ms | %.1f ms |",
                what,
                scripts,
                median / 1e6,
                slowest.get(slowest.size() - 1) / 1e6));
        if (median > MOST_NANOS) {
            tooLong.add(what);
        }
    }

    private QueueAnswer run(QueueOp operation) throws Exception {
        return store.execute(QUEUE, EPOCH, List.of(operation))
                .toCompletableFuture()
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .get(0);
    }

    private QueueAnswer.Received receive(String consumer) throws Exception {
        return (QueueAnswer.Received) run(new QueueOp.Receive(BATCH, 0, consumer, nonce(), QueueOp.Receive.Kind.PLAIN));
    }

    private static List<String> receipts(QueueAnswer.Received received) {
        assertTrue(!received.deliveries().isEmpty(), "there was nothing to receive");
        return received.deliveries().stream().map(QueueAnswer.Delivery::receipt).toList();
    }

    /** A quarter of the messages is plain, one is delayed, one expires, and one has a priority, a group and a dedup id. */
    private void enqueue() throws Exception {
        List<NewMessage> messages = new ArrayList<>(BATCH);
        for (int i = 0; i < BATCH; i++) {
            int kind = serial++ % 4;
            boolean isRich = kind == 3;
            messages.add(new NewMessage(
                    Bytes.utf8("x".repeat(100)),
                    isRich ? Map.of("trace", "0123456789") : Map.of(),
                    isRich ? serial / 4 % 10 : 4,
                    kind == 1 ? 50_000 : 0,
                    kind == 2 ? 500_000 : 0,
                    isRich ? Optional.of("dedup-" + serial) : Optional.empty(),
                    isRich ? Optional.of("group-" + serial % 5_000) : Optional.empty()));
        }
        run(new QueueOp.Enqueue(messages, Optional.empty(), nonce()));
    }
}
