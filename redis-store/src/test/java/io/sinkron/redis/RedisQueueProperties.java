package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.queue.QueueTables;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/** Redis and the reference model are given the same operations at the same times; every field of every answer is the same. */
@Tag("slow")
class RedisQueueProperties {
    private static final ManualClock CLOCK = new ManualClock(1_000_000);
    private static RedisStores whole;
    private static RedisStores cut;
    private static RedisStores parts;

    /** Grows from run to run, because from feature level 2 on the queues that don't exist share their epoch. */
    private static long firstEpoch = 7;

    @BeforeContainer
    static void connect() throws IOException {
        whole = RedisStores.connect(
                SharedRedis.newestUri(),
                RedisProcess.OPTIONS.withPrefix("whole"),
                RedisStores.Parts.real().withClock(CLOCK));
        cut = RedisStores.connect(
                SharedRedis.uri(),
                RedisProcess.OPTIONS.withBounds(100, 2, 1_024),
                RedisStores.Parts.real().withClock(CLOCK));
        parts = RedisStores.connect(
                SharedRedis.newestUri(),
                RedisProcess.OPTIONS.withPrefix("parts"),
                RedisStores.Parts.real().withClock(CLOCK).withBudget(1));
    }

    @AfterContainer
    static void close() {
        whole.close();
        cut.close();
        parts.close();
    }

    /** Evenly: the default prefers few small numbers, which are always the same operations. */
    @Provide
    static Arbitrary<List<Integer>> numbers() {
        return Arbitraries.integers()
                .between(0, 1_000_000)
                .withDistribution(RandomDistribution.uniform())
                .list()
                .ofMaxSize(120)
                .withSizeDistribution(RandomDistribution.uniform());
    }

    @Property(tries = 400, seed = "-1852616774738717239")
    void redisAnswersAsTheReferenceDoes(
            @ForAll("numbers") List<Integer> numbers,
            @ForAll @IntRange(min = 1, max = 12) int batchSize,
            @ForAll boolean isMostlyPlain)
            throws Exception {
        compare(whole, FeatureLevel.HIGHEST, numbers, batchSize, new RandomOperations(isMostlyPlain));
    }

    @Property(tries = 80, seed = "1")
    void howOperationsArePutIntoScriptCallsMakesNoDifference(
            @ForAll("numbers") List<Integer> numbers,
            @ForAll @IntRange(min = 1, max = 12) int batchSize,
            @ForAll boolean isMostlyPlain)
            throws Exception {
        compare(cut, FeatureLevel.V1, numbers, batchSize, new RandomOperations(isMostlyPlain));
    }

    @Property(tries = 100, seed = "1")
    void operationsThatAreDoneInPartsAreAnsweredAsAWhole(
            @ForAll("numbers") List<Integer> numbers,
            @ForAll @IntRange(min = 1, max = 12) int batchSize,
            @ForAll boolean isMostlyPlain)
            throws Exception {
        compare(parts, FeatureLevel.HIGHEST, numbers, batchSize, new RandomOperations(isMostlyPlain));
    }

    /** Long groups with all priorities and states are rare among the other operations. The level rises on the way. */
    @Property(tries = 100, seed = "1")
    void versionsAndRedrivesOfLongGroupsAreOrderedAsInTheReference(
            @ForAll("numbers") List<Integer> numbers, @ForAll boolean isInParts) throws Exception {
        RedisStores redis = isInParts ? parts : whole;
        String queue = "groups-" + UUID.randomUUID();
        QueueTables reference = new QueueTables();
        long epoch = firstEpoch++;
        List<String> receipts = List.of();
        for (int i = 0; i < numbers.size(); i++) {
            int level = Math.min(FeatureLevel.V5, FeatureLevel.V3 + i / 10);
            reference.raiseLevel(level);
            redis.queueStore().featureLevel(level);
            CLOCK.advance(10);
            QueueOp next = ofGroups(new SplittableRandom(numbers.get(i)), 1 + numbers.size() % 3, level, receipts);
            List<QueueOp> operations =
                    List.of(new QueueOp.Claim(), next, new QueueOp.Peek(MessageState.READY, Optional.empty(), 1_000));
            if (both(redis, reference, queue, epoch, operations).get(1) instanceof QueueAnswer.Received received
                    && !received.deliveries().isEmpty()) {
                receipts = List.of(received.deliveries().get(0).receipt());
            }
        }
    }

    private static QueueOp ofGroups(SplittableRandom random, int priorities, int level, List<String> receipts) {
        Bytes nonce = Bytes.utf8("%016x".formatted(random.nextLong()));
        Stream<NewMessage> messages = Stream.generate(() -> new NewMessage(
                Bytes.EMPTY,
                Map.of(),
                4 * random.nextInt(priorities),
                random.nextInt(4) == 0 ? 300 : 0,
                0,
                Optional.empty(),
                Optional.of("g" + random.nextInt(3))));
        QueueOp.Enqueue.Kind kind = level < FeatureLevel.V4 ? QueueOp.Enqueue.Kind.PLAIN : QueueOp.Enqueue.Kind.LATEST;
        return switch (random.nextInt(6)) {
            case 0 -> new QueueOp.Enqueue(messages.limit(6).toList(), Optional.empty(), nonce);
            case 1, 2 -> new QueueOp.Enqueue(messages.limit(1).toList(), Optional.empty(), nonce, kind);
            case 3 -> new QueueOp.Receive(1, 200, "", nonce, QueueOp.Receive.Kind.PLAIN);
            case 4 -> new QueueOp.Nack(receipts, 50L * random.nextInt(2), false, "", random.nextBoolean());
            default -> new QueueOp.Redrive("other", 1 + random.nextInt(12));
        };
    }

    /** Two thirds of the runs that end at a level above 3 begin at level 3, and rise on their way. */
    private static void compare(
            RedisStores redis, int lastLevel, List<Integer> numbers, int batchSize, RandomOperations random)
            throws Exception {
        String queue = "property-" + UUID.randomUUID();
        QueueTables reference = new QueueTables();
        int rise = numbers.size() * (numbers.size() % 3) / 3;
        int level = rise > 0 ? Math.min(lastLevel, FeatureLevel.V3) : lastLevel;
        reference.raiseLevel(level);
        redis.queueStore().featureLevel(level);
        long epoch = firstEpoch;
        firstEpoch += numbers.size() + 2;
        both(redis, reference, queue, epoch, List.of(new QueueOp.Claim()));
        for (int from = 0; from < numbers.size(); from += batchSize) {
            List<Integer> batch = numbers.subList(from, Math.min(from + batchSize, numbers.size()));
            List<QueueOp> operations = new ArrayList<>();
            if (from >= rise) {
                level = lastLevel;
                reference.raiseLevel(level);
                redis.queueStore().featureLevel(level);
            }
            for (int number : batch) {
                operations.add(random.operation(number, level));
            }
            CLOCK.advance(RandomOperations.pause(batch.get(0)));
            if (operations.get(0) instanceof QueueOp.Claim) {
                epoch++;
            }
            both(redis, reference, queue, epoch, operations).forEach(random::learn);
        }
        both(redis, reference, queue, epoch, last(1_000));
        both(redis, reference, queue, epoch + 1, List.of(new QueueOp.Claim(), new QueueOp.Drop(), new QueueOp.Stats()));
    }

    private static List<QueueOp> last(int limit) {
        return List.of(
                new QueueOp.Stats(),
                new QueueOp.Peek(MessageState.READY, Optional.empty(), limit),
                new QueueOp.Peek(MessageState.DELAYED, Optional.empty(), limit),
                new QueueOp.Peek(MessageState.IN_FLIGHT, Optional.empty(), limit),
                new QueueOp.TakeMoves("", limit),
                new QueueOp.TakeMoves("ä", limit),
                new QueueOp.TakeMoves("elsewhere", limit),
                new QueueOp.Sweep(limit),
                new QueueOp.Stats());
    }

    private static List<QueueAnswer> both(
            RedisStores redis, QueueTables reference, String queue, long epoch, List<QueueOp> operations)
            throws Exception {
        List<QueueAnswer> expected = reference.execute(queue, epoch, operations, CLOCK.millis());
        List<QueueAnswer> answers = redis.queueStore()
                .execute(queue, epoch, operations)
                .toCompletableFuture()
                .get(10, TimeUnit.SECONDS);
        for (int i = 0; i < operations.size(); i++) {
            assertEquals(allowed(expected.get(i), answers.get(i)), answers.get(i), operations.get(i)::toString);
        }
        return answers;
    }

    /** A receive may name an earlier time than the next due one, but none that has come. */
    private static QueueAnswer allowed(QueueAnswer expected, QueueAnswer given) {
        return expected instanceof QueueAnswer.Received exact
                        && given instanceof QueueAnswer.Received received
                        && received.nextDueMillis() > 0
                        && received.nextDueMillis() < exact.nextDueMillis()
                ? new QueueAnswer.Received(exact.deliveries(), received.nextDueMillis(), exact.movesPending())
                : expected;
    }
}
