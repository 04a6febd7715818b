package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.NodeId;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.World;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Gray failures, in which a member stays alive but is slow or unreliable. A method that returns a {@code Runnable}
 * starts a fault, and running the result ends it.
 */
@NullMarked
final class GrayFaults {
    private static final long MILLI = 1_000_000;

    private final World world;

    GrayFaults(World world) {
        this.world = world;
    }

    /**
     * Chooses one random delay, and applies it to all messages to and from a member. The shortest delays are harmless.
     * With the longest, a round trip outlasts the default lease and election timeout.
     */
    Runnable slowMember(NodeId member, SeededRandom source) {
        mark("slow member");
        world.network().slow(member, source.nextLong(100, 700) * MILLI);
        return () -> world.network().slow(member, 0);
    }

    Runnable lossyMember(NodeId member, SeededRandom source) {
        mark("lossy member");
        world.network().lossy(member, source.nextInt(5, 26) / 100.0);
        return () -> world.network().lossy(member, 0);
    }

    Runnable brokenLink(NodeId from, NodeId to, SeededRandom source) {
        mark("broken link");
        world.network().cut(from, to, true);
        if (source.nextBoolean()) {
            world.network().cut(to, from, true);
        }
        return () -> {
            world.network().cut(from, to, false);
            world.network().cut(to, from, false);
        };
    }

    Runnable slowDisks(List<SimulatedNode> members, SeededRandom source) {
        mark(members.size() == 1 ? "slow disk" : "all disks slow");
        members.forEach(member -> member.disk().slowSyncs(source.nextLong(200, 1_800) * MILLI));
        return () -> members.forEach(member -> member.disk().slowSyncs(0));
    }

    /** Gives a member a slow disk, a lossy link or a slow link, which lasts until all faults are repaired. */
    void limp(SimulatedNode member, SeededRandom source) {
        mark("left outside: limping");
        switch (source.nextInt(4)) {
            case 0 -> slowDisks(List.of(member), source);
            case 1 -> lossyMember(member.id(), source);
            default -> slowMember(member.id(), source);
        }
    }

    private void mark(String situation) {
        world.recorder().marks().reached(situation);
        world.recorder().trace("", () -> "--- " + situation);
    }
}
