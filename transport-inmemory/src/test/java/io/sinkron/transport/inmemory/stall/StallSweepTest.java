package io.sinkron.transport.inmemory.stall;

import io.sinkron.transport.inmemory.stall.Race.Story;
import io.sinkron.transport.inmemory.stall.Sweep.Place;
import io.sinkron.transport.inmemory.stall.Sweep.Setup;
import io.sinkron.transport.inmemory.stall.Sweep.Stall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Runs all races. {@code -Dsinkron.stalls.only=REGEX} selects those in whose title and setup the expression is found. */
class StallSweepTest {
    private static final Pattern ONLY = Pattern.compile(System.getProperty("sinkron.stalls.only", ""));

    private static List<Story> stories() {
        return Stream.of(LockRaces.all(), QueueRaces.all(), CacheRaces.all())
                .flatMap(List::stream)
                .toList();
    }

    /** Each setup gets one cluster, which ends when its tests have been taken. */
    private static Stream<DynamicNode> sweeps(List<Setup> setups, BiConsumer<Sweep, Story> run) {
        return setups.stream().map(setup -> {
            List<Story> stories = stories().stream()
                    .filter(story -> ONLY.matcher(story + ", " + setup).find())
                    .toList();
            Sweep sweep = new Sweep(setup);
            return DynamicContainer.dynamicContainer(
                    setup.toString(),
                    stories.stream()
                            .map(story -> DynamicTest.dynamicTest(story.title(), () -> run.accept(sweep, story)))
                            .onClose(sweep::close));
        });
    }

    /** The two setups differ in everything. */
    @TestFactory
    @Tag("slow")
    Stream<DynamicNode> everyCallKeepsItsPromiseAfterAStallAtAnyStep() {
        return sweeps(
                List.of(
                        new Setup(Place.FOLLOWER, Stall.CALL_BRIEFLY, false),
                        new Setup(Place.CLIENT, Stall.PROCESS_BEYOND_ITS_SESSION, true)),
                Sweep::betweenSteps);
    }

    @TestFactory
    @Tag("long")
    Stream<DynamicNode> everyCallKeepsItsPromiseInEverySetup() {
        List<Setup> setups = new ArrayList<>();
        for (Place place : Place.values()) {
            for (Stall stall : Stall.values()) {
                setups.add(new Setup(place, stall, false));
                setups.add(new Setup(place, stall, true));
            }
        }
        return sweeps(setups, Sweep::betweenSteps);
    }

    @TestFactory
    @Tag("long")
    Stream<DynamicNode> everyCallKeepsItsPromiseAfterAStallInsideItsNode() {
        return sweeps(
                List.of(
                        new Setup(Place.FOLLOWER, Stall.PROCESS_BEYOND_ITS_LEASE, true),
                        new Setup(Place.LEADER, Stall.PROCESS_BEYOND_ITS_SESSION, false)),
                Sweep::insideNode);
    }
}
