package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.FindingCode;
import io.sinkron.common.FeatureLevel;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Several members fail together under {@link MirroredRows}. The seed chooses the failure, its victims, the store, the
 * size of the cluster, whether the values have a time to live, and whether the feature level is raised just before. No
 * loaded value may be outdated, and no put may be lost without the finding.
 */
class CorrelatedFailuresTest {
    private enum Failure {
        ALL_DIE,
        STOP_IN_TURN,
        SECOND_DIES_AT_TAKEOVER,
        ZONE_DIES,
        ZONE_IS_CUT_OFF,
        STOP_TOGETHER,
        STOP_OR_DIE,
        ALL_DIE_TWICE
    }

    private static final int KINDS = Failure.values().length;

    @Test
    void noOldRowReturns() {
        sweep(0, 4);
    }

    @Test
    @Tag("slow")
    void noOldRowReturnsWithManySeeds() {
        sweep(4, Effort.scale(5 * KINDS));
    }

    private static void sweep(int from, int count) {
        SeedSweep.run(LongStream.range(from, from + count).map(i -> Effort.firstSeed() + i), seed -> {
            Run run = new Run(seed);
            try (run.nodes) {
                run.check();
            }
        });
    }

    private static final class Run {
        private final Failure failure;
        private final Random random;
        private final boolean isUpgraded;
        private final SimulatedNodes nodes;
        private final List<SimulatedNode> members;
        private boolean hasWarned;

        Run(long seed) {
            failure = List.of(Failure.values()).get(Math.floorMod(seed, KINDS));
            random = new Random(new SeededRandom(seed).nextLong());
            isUpgraded = random.nextInt(3) == 0;
            int level = isUpgraded ? FeatureLevel.LOWEST_SERVED : FeatureLevel.HIGHEST;
            nodes = new SimulatedNodes(
                    random.nextInt(4) == 0 ? 3 : 5,
                    seed,
                    random.nextBoolean() ? Memory.EXTERNAL : Memory.REPLICATED,
                    options -> options.withLevel(level));
            members = new ArrayList<>(nodes.machines());
            Collections.shuffle(members, random);
        }

        void check() {
            MirroredRows rows = new MirroredRows(nodes, random, random.nextBoolean());
            int client = nodes.addClient();
            rows.readAll(client);
            rows.start(client);
            rows.start(nodes.addClient());
            if (isUpgraded) {
                rollOut();
            }
            members.subList(0, 2).forEach(member -> rows.start(nodes.index(member.id())));
            pass(1_500 + random.nextInt(1_000));
            nodes.run(0, () -> nodes.node(0).cluster().upgrade());
            assertTrue(rows.changes > 20);
            assertFalse(hasWarned, "a false alarm");

            fail();
            pass(random.nextInt(500));
            rows.stop();
            pass(random.nextInt(6_000));
            nodes.heal();
            members.forEach(SimulatedNode::start);
            nodes.awaitReady();
            pass(5_000);

            List<Integer> lostPuts = rows.readAll(client);
            rows.readAll(0);
            assertEquals(List.of(), rows.outdatedLoads, failure.name());
            boolean isGraceful = failure == Failure.STOP_IN_TURN || failure == Failure.STOP_TOGETHER;
            assertTrue(lostPuts.isEmpty() || (hasWarned && !isGraceful), failure + " has lost " + lostPuts);
            assertFalse(hasWarned && isGraceful && members.size() == 3, failure + " has caused a false alarm");
        }

        private void rollOut() {
            for (SimulatedNode member : members) {
                stop(member);
                nodes.until(() -> !member.isUp());
                member.reconfigure(member.options().withLevel(FeatureLevel.HIGHEST));
                member.start();
                nodes.awaitReady();
            }
        }

        private void fail() {
            List<SimulatedNode> zone = members.subList(0, 2);
            List<SimulatedNode> others = members.subList(2, members.size());
            switch (failure) {
                case ZONE_DIES -> zone.forEach(this::kill);
                case ALL_DIE -> members.forEach(this::kill);
                case ALL_DIE_TWICE -> {
                    members.forEach(this::kill);
                    members.forEach(SimulatedNode::start);
                    pass(random.nextInt(5_000));
                    members.forEach(this::kill);
                }
                case ZONE_IS_CUT_OFF -> {
                    for (SimulatedNode inside : zone) {
                        for (SimulatedNode outside : others) {
                            nodes.network().cut(inside.id(), outside.id(), true);
                            nodes.network().cut(outside.id(), inside.id(), true);
                        }
                    }
                    pass(1_000);
                }
                case SECOND_DIES_AT_TAKEOVER -> {
                    kill(zone.get(0));
                    nodes.until(() -> others.stream()
                            .anyMatch(other -> other.status().active().members().size() < members.size()));
                    kill(zone.get(1));
                }
                case STOP_IN_TURN ->
                    members.forEach(member -> {
                        stop(member);
                        nodes.until(() -> !member.isUp());
                        pass(random.nextInt(700));
                    });
                case STOP_TOGETHER, STOP_OR_DIE -> {
                    for (SimulatedNode member : members) {
                        if (failure == Failure.STOP_OR_DIE && random.nextBoolean()) {
                            kill(member);
                        } else {
                            stop(member);
                        }
                        pass(random.nextInt(1 << random.nextInt(9)));
                    }
                    nodes.until(() -> members.stream().noneMatch(SimulatedNode::isUp));
                }
            }
        }

        private void kill(SimulatedNode member) {
            member.crash(random.nextBoolean());
        }

        private static void stop(SimulatedNode member) {
            member.stop(ofSeconds(5).toNanos(), report -> {});
        }

        private void pass(int millis) {
            nodes.pass(ofMillis(millis));
            hasWarned |= members.stream()
                    .filter(SimulatedNode::isUp)
                    .flatMap(member -> member.findings().stream())
                    .anyMatch(FindingCode.CACHE_LOST_WRITES::matches);
        }
    }
}
