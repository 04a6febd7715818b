package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.FindingCode;
import io.sinkron.IndeterminateException;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.node.NodeOptions;
import io.sinkron.queue.Message;
import io.sinkron.runtime.Failures;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Offers a cluster on slow links two to ten times its capacity, and then half of it. The seed chooses the work, the
 * factor, the store and the callers.
 */
class SurgeSimulationTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final byte[] VALUE = new byte[2_000];
    private static final String LONG_NAME = "x".repeat(400);

    private enum Work {
        SEND,
        PUT,
        LOCK,
        UPDATE,
        REMOVE,
        MISS,
        SESSION
    }

    @Test
    void aSurgeIsServedAtTheCapacityAndTheClusterRecovers() {
        check(0);
    }

    @Test
    @Tag("slow")
    void everySeedRecovers() {
        SeedSweep.run(
                LongStream.range(0, Effort.scale(Work.values().length)).map(i -> Effort.firstSeed() + i),
                SurgeSimulationTest::check);
    }

    @Test
    @Tag("slow")
    void aFollowerKeepsUpAlthoughSomeAppendsOvertakeEachOther() {
        check(26_123_113_420_042L);
    }

    @Test
    @Tag("slow")
    void repeatedCacheMessagesDoNotSustainAnOverload() {
        check(26_123_116_350_061L);
    }

    @Test
    @Tag("slow")
    void twoClientsWhoseMessagesSaturateTheMembersLinksLoseNoConfirmedSend() {
        check(27_010_203_500_063L);
    }

    @Test
    @Tag("slow")
    void aClientWhoseAnswersStallBehindTheLeadersOwnSendsAdmitsFewMore() {
        check(27_010_517_040_024L);
    }

    @Test
    void burstsAfterAPauseReachADistantStoreInTime() {
        try (SimulatedNodes cluster =
                new SimulatedNodes(Memory.EXTERNAL, options -> options(options, Memory.EXTERNAL), 1)) {
            int client = cluster.addClient();
            Supplier<CompletableFuture<?>> send =
                    () -> cluster.node(client).queue("q", Codec.utf8()).sendAsync(Message.of("m"), CallOptions.DEFAULT);
            cluster.await(cluster.call(client, send::get));
            cluster.pass(Duration.ofSeconds(1));
            cluster.store().distance(Duration.ofMillis(400).toNanos());

            List<CompletableFuture<?>> sends = new ArrayList<>();
            for (int step = 0; step < 160; step++) {
                if (step == 40) {
                    cluster.machines()
                            .forEach(
                                    member -> member.pause(Duration.ofSeconds(2).toNanos()));
                }
                int due = 1 + (step == 70 ? 300 : 0) + (step == 100 ? 350 : 0);
                var _ = cluster.begin(
                        client,
                        () -> sends.addAll(Stream.generate(send).limit(due).toList()));
                cluster.pass(Duration.ofMillis(100));
            }
            cluster.until(() -> sends.stream().allMatch(CompletableFuture::isDone));
            assertEquals(
                    810,
                    sends.stream()
                            .filter(each -> !each.isCompletedExceptionally())
                            .count());
        }
    }

    private static void check(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Work work = Work.values()[Math.floorMod(seed, Work.values().length)];
        int factor = random.nextInt(2, 11);
        Memory memory = random.nextBoolean() ? Memory.EXTERNAL : Memory.REPLICATED;
        try (SimulatedNodes cluster = new SimulatedNodes(memory, options -> options(options, memory), seed)) {
            // A member reaches the external store without its slow link, so it could have no surge.
            boolean isMember = memory == Memory.REPLICATED && random.nextBoolean();
            List<Integer> callers = new ArrayList<>(List.of(isMember ? random.nextInt(3) : cluster.addClient()));
            if (random.nextBoolean()) {
                callers.add(cluster.addClient());
            }
            String story = "seed " + seed + ", " + factor + " times " + work + " at " + callers + ", " + memory;
            // These are the bounds under "Admission control" in architecture.md.
            int mostUnknownPercent = work == Work.SEND && memory == Memory.REPLICATED ? 20 : 10;
            new Surge(cluster, work, callers, story).check(factor, mostUnknownPercent);
        }
    }

    private static NodeOptions options(NodeOptions options, Memory memory) {
        NodeOptions roomy = options.withLimits(options.limits().withStateBudgetBytes(256 << 20));
        return memory == Memory.EXTERNAL ? SimulatedNodes.withExternalQueues(roomy) : roomy;
    }

    private static final class Surge {
        private final SimulatedNodes cluster;
        private final Work work;
        private final List<Integer> callers;
        private final String story;
        private final int bystander;
        private final List<CompletableFuture<?>> quiet = new ArrayList<>();
        private int made;
        private int good;
        private int failed;
        private int unknown;

        Surge(SimulatedNodes cluster, Work work, List<Integer> callers, String story) {
            this.cluster = cluster;
            this.work = work;
            this.callers = callers;
            this.story = story;
            this.bystander = cluster.addClient();
        }

        void check(int factor, int mostUnknownPercent) {
            int caller = callers.get(0);
            Sinkron node = cluster.node(caller);
            LockHandle held = cluster.call(caller, () -> node.locks().lock("held", LONG));
            cluster.machines().forEach(member -> member.rate(1));
            offer(2, 5, Integer.MAX_VALUE);
            offer(3, 2_000, 24);
            int capacity = offer(4, 2_000, 24) / 4;

            offer(12, factor * capacity, Integer.MAX_VALUE);
            int rate = offer(12, factor * capacity, Integer.MAX_VALUE) / 12;
            String seen = story + ": " + rate + " of " + capacity + " a second, " + failed + " failed, " + unknown
                    + " unknown";
            assertTrue(rate >= capacity / 2, seen);
            assertTrue(unknown <= made * mostUnknownPercent / 100, seen);
            assertEquals(node.metrics().overloaded() > 0, isOverloadFound(node), seen);
            assertTrue(factor < 4 || callers.stream().map(cluster::node).anyMatch(Surge::isOverloadFound), seen);

            offer(10, capacity / 2, Integer.MAX_VALUE);
            int failedBefore = failed;
            offer(3, capacity / 2, Integer.MAX_VALUE);
            cluster.pass(Duration.ofSeconds(61));
            assertEquals(failedBefore, failed, "calls fail ten seconds after the surge; " + seen);
            assertEquals(made, good + failed, seen);
            assertTrue(cluster.call(caller, held::isValid), seen);
            assertTrue(quiet.stream().allMatch(lock -> lock.isDone() && !lock.isCompletedExceptionally()), seen);
            assertFalse(isOverloadFound(node), seen);
            if (work == Work.SEND) {
                long stored = cluster.call(
                        caller, () -> node.queue("q", Codec.bytes()).stats().ready());
                assertTrue(good <= stored && stored <= good + unknown, stored + " stored, " + good + " sent; " + seen);
            }
        }

        private static boolean isOverloadFound(Sinkron node) {
            return node.cluster().findings().stream().anyMatch(FindingCode.OVERLOADED::matches);
        }

        /** Makes calls at a rate while fewer than so many are open, and returns how many succeed meanwhile. */
        private int offer(int seconds, int rate, int mostOpen) {
            int before = good;
            for (int step = 0; step < 20 * seconds; step++) {
                int due = Math.min((step + 1) * rate / 20 - step * rate / 20, mostOpen - (made - good - failed));
                int caller = callers.get(step % callers.size());
                var _ = cluster.begin(caller, () -> call(cluster.node(caller), due));
                if (step % 20 == 0) {
                    var unusedToo = cluster.begin(
                            bystander, () -> quiet.add(lock(cluster.node(bystander), "quiet" + quiet.size())));
                }
                cluster.pass(Duration.ofMillis(50));
            }
            return good - before;
        }

        private int call(Sinkron node, int count) {
            for (int i = 0; i < count; i++) {
                var _ = call(node, LONG_NAME + made++).whenComplete((result, failure) -> {
                    good += failure == null ? 1 : 0;
                    failed += failure == null ? 0 : 1;
                    unknown += failure != null && Failures.cause(failure) instanceof IndeterminateException ? 1 : 0;
                });
            }
            return count;
        }

        private CompletableFuture<?> call(Sinkron node, String key) {
            CoherentCache<String, byte[]> cache = node.cache("c", Codec.utf8(), Codec.bytes());
            return switch (work) {
                case SEND -> node.queue("q", Codec.bytes()).sendAsync(Message.of(VALUE), CallOptions.DEFAULT);
                case PUT -> cache.putAsync(key, VALUE, PutOptions.DEFAULT, CallOptions.DEFAULT);
                case LOCK -> lock(node, key);
                case UPDATE -> cache.computeAsync(key, (name, old) -> VALUE, PutOptions.DEFAULT, CallOptions.DEFAULT);
                case REMOVE -> cache.removeAsync(key, CallOptions.DEFAULT);
                case MISS -> cache.getAsync(key, CallOptions.DEFAULT);
                case SESSION ->
                    node.internals()
                            .clientSessions()
                            .openAsync(Duration.ofSeconds(5), "x".repeat(100), CallOptions.DEFAULT);
            };
        }

        private static CompletableFuture<?> lock(Sinkron node, String name) {
            return node.locks()
                    .lockAsync(LockRequest.exclusive(name).maxWait(Duration.ofSeconds(4)))
                    .thenAccept(lock -> {
                        var _ = lock.closeAsync();
                    });
        }
    }
}
