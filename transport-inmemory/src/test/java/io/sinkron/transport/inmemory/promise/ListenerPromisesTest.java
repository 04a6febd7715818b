package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.cache.CacheEvent.Changed;
import io.sinkron.cache.CoherentCache;
import io.sinkron.common.FeatureLevel;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A listener gets each change or {@link CacheEvent.Missed}, and no more than that. */
@Tag("slow")
class ListenerPromisesTest {
    private static final Duration SETTLING = Duration.ofSeconds(8);

    private final List<CacheEvent<String>> heard = new ArrayList<>();
    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, String> open(int node, CacheConfig.Builder<String, String> config) {
        return three.call(node, () -> {
            CoherentCache<String, String> cache = three.node(node).cache(config.build());
            cache.whenOpen().get();
            return cache;
        });
    }

    private CoherentCache<String, String> open(int node) {
        return open(node, CacheConfig.builder("pages"));
    }

    private void listen(int node) {
        CoherentCache<String, String> pages = open(node);
        three.run(node, () -> pages.listen(heard::add));
    }

    private boolean hasMissed() {
        return heard.stream().anyMatch(CacheEvent.Missed.class::isInstance);
    }

    private void cut(int from, int to) {
        three.network().cut(three.host(from).id(), three.host(to).id(), true);
    }

    /** Returns a member that neither leads nor is this one, so that a cut between the two changes no view. */
    private int followerBeside(int member) {
        return IntStream.range(0, 3)
                .filter(other -> other != member && other != three.leader())
                .findFirst()
                .orElseThrow();
    }

    /** Returns a key whose home and backup are at the leader, so that one follower can write it without the other. */
    private String keyOfLeader(int node, CoherentCache<String, String> pages) {
        int leader = three.leader();
        return three.call(
                node,
                () -> IntStream.range(0, 1_000)
                        .mapToObj(i -> "key-" + i)
                        .filter(key -> three.index(three.node(node)
                                        .internals()
                                        .lineStates(pages, key)
                                        .home())
                                == leader)
                        .findFirst()
                        .orElseThrow());
    }

    /** No later event shows the gap. The listener has been there since before the feature level rose, and was idle. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLossOfTheLastEventIsReported(boolean isClient) {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options.withLevel(FeatureLevel.LOWEST_SERVED));
        for (SimulatedNode member : three.machines()) {
            member.crash(false);
            member.start(member.options().withLevel(FeatureLevel.HIGHEST));
            three.awaitReady();
        }
        int member = followerBeside(-1);
        int writer = followerBeside(member);
        // The client must not move to a member that it prefers.
        for (int other : List.of(writer, three.leader())) {
            three.network().connections().route(three.host(other).id().value(), Optional::empty);
        }
        listen(isClient ? three.addClient(List.of(three.host(member).id().value())) : member);
        CoherentCache<String, String> pages = open(writer);
        three.pass(SETTLING);
        String key = keyOfLeader(writer, pages);
        three.run(writer, () -> pages.put(key, "first"));
        three.run(writer, () -> three.node(writer).cluster().upgrade());
        three.pass(SETTLING);
        assertEquals(1, heard.size(), heard::toString);

        cut(writer, member);
        var write = three.begin(writer, () -> pages.put(key, "second"));
        three.pass(Duration.ofMillis(500));
        assertTrue(write.isDone(), "the write must end while the link is cut");
        assertEquals(1, heard.size(), heard::toString);
        three.heal();
        three.pass(SETTLING);
        assertEquals(List.of(new CacheEvent.Missed<>(1)), heard.subList(1, heard.size()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostAnnouncementIsReportedIfTheMemberHasWrittenMeanwhile(boolean writes) {
        three = new SimulatedNodes(Memory.REPLICATED);
        int member = followerBeside(-1);
        int writer = followerBeside(member);
        CoherentCache<String, String> pages = open(writer);
        open(member);
        String key = keyOfLeader(writer, pages);
        three.run(writer, () -> pages.put(key, "first"));
        three.pass(SETTLING);
        cut(member, writer);
        listen(member);
        if (writes) {
            var _ = three.begin(writer, () -> pages.put(key, "second"));
        }
        three.pass(Duration.ofMillis(500));
        three.heal();
        three.pass(SETTLING);
        assertEquals(writes ? List.of(new CacheEvent.Missed<>(1)) : List.of(), heard);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0.1, true"})
    void onlyLostMessagesAreReportedAndNotLateOrDoubledOnes(double loss, boolean isMissed) {
        three = new SimulatedNodes(Memory.REPLICATED);
        listen(0);
        List<CoherentCache<String, String>> writers = List.of(open(0), open(1), open(2));
        three.pass(SETTLING);
        three.network().quality(new LinkQuality(200_000, 5_000_000, 0.05, 100_000_000, loss, 0.1, 0));
        for (int node = 0; node < 3; node++) {
            int writer = node;
            three.run(
                    writer,
                    () -> IntStream.range(0, 50)
                            .forEach(i -> writers.get(writer).put(writer + "-" + i, "v")));
        }
        three.network().quality(LinkQuality.PERFECT);
        three.pass(SETTLING);
        long changes = heard.stream().filter(Changed.class::isInstance).count();
        assertEquals(List.of(isMissed, isMissed), List.of(changes < 150, hasMissed()));
    }

    @ParameterizedTest
    @CsvSource({"REPLICATED, true", "EXTERNAL, false"})
    void anEvictionIsARemovalThatSaysSo(Memory memory, boolean isClient) {
        three = new SimulatedNodes(memory);
        listen(isClient ? three.addClient() : 0);
        three.pass(Duration.ofSeconds(1));
        CoherentCache<String, String> pages =
                open(1, CacheConfig.builder("pages").maxStoredBytes(25_000));
        three.run(1, () -> {
            pages.put("removed", "v");
            pages.remove("removed");
            IntStream.range(0, 4).forEach(i -> pages.put("page-" + i, "x".repeat(10_000)));
        });
        three.pass(SETTLING);
        assertFalse(heard.contains(new CacheEvent.Emptied<String>()), "a new bound doesn't empty the cache");
        List<String> removals = new ArrayList<>();
        for (CacheEvent<String> event : heard) {
            if (event instanceof Changed<String> change && (change.kind() == ChangeKind.REMOVED || change.evicted())) {
                removals.add(change.kind() + " " + change.key().replaceAll("-.", "") + " " + change.evicted());
            }
        }
        assertEquals(List.of("REMOVED removed false", "REMOVED page true", "REMOVED page true"), removals);
    }

    /** The key always has a change that isn't safe yet, and its first one is from before the second listener. */
    @Test
    void aNewListenerHearsOfAKeyThatIsWrittenWithoutPause() {
        three = new SimulatedNodes(Memory.REPLICATED);
        CoherentCache<String, String> first = open(0);
        three.run(0, () -> first.listen(event -> {}));
        CoherentCache<String, String> pages = open(1);
        open(2);
        three.pass(Duration.ofSeconds(1));
        for (int thread = 0; thread < 4; thread++) {
            var _ = three.begin(
                    1,
                    () -> IntStream.range(0, 100)
                            .mapToLong(i -> pages.put("hot", "v"))
                            .sum());
        }
        three.pass(Duration.ofMillis(20));
        listen(2);
        three.pass(Duration.ofSeconds(2));
        long last = three.call(1, () -> pages.getEntry("hot").orElseThrow().version());
        assertTrue(heard.contains(new Changed<>("hot", last, ChangeKind.UPDATED, false)), heard::toString);
    }
}
