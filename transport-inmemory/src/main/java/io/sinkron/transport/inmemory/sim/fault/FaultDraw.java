package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Draws the list of a run's faults from its seed, with a separate generator for each kind. */
public final class FaultDraw {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int CHOICES = 1_000_000;
    /**
     * The time after which a returned node has its lease again, the view has changed twice, and backups are restored.
     */
    public static final long RECOVERY_MILLIS = 8_000;

    private static final Set<FaultKind> OF_CLIENTS = EnumSet.of(
            FaultKind.CRASH,
            FaultKind.STOP,
            FaultKind.PARTITION,
            FaultKind.CLOG,
            FaultKind.SLOW_LINK,
            FaultKind.SLOW_NODE,
            FaultKind.PAUSE,
            FaultKind.STALL,
            FaultKind.LATE,
            FaultKind.STEP_PAUSE,
            FaultKind.SUSPEND,
            FaultKind.RESET);

    private final int nodes;
    private final SeededRandom random;

    /**
     * @param nodes how many nodes there are
     * @param random is only split
     */
    public FaultDraw(int nodes, SeededRandom random) {
        this.nodes = nodes;
        this.random = random;
    }

    /** Returns the faults that begin within this time, in order of their beginning. */
    public List<PlannedFault> draw(Faults faults, long durationNanos) {
        List<PlannedFault> drawn = new ArrayList<>();
        for (Map.Entry<FaultKind, Long> entry : faults.meanNanos().entrySet()) {
            if (nodes < needed(entry.getKey())) {
                continue;
            }
            SeededRandom source = random.split(entry.getKey().label());
            long at = source.exponentialNanos(entry.getValue());
            while (at < durationNanos) {
                drawn.add(fault(entry.getKey(), at / NANOS_PER_MILLI, source));
                at += source.exponentialNanos(entry.getValue());
            }
        }
        drawn.sort(Comparator.comparingLong(PlannedFault::atMillis).thenComparing(PlannedFault::kind));
        return faults.oneNodeAtATime() ? oneAtATime(drawn) : List.copyOf(drawn);
    }

    /**
     * Returns the faults of clients that begin within this time. Clients get the kinds that can happen to them, at the
     * members' rates. Any number of them may be in trouble at a time.
     */
    public List<PlannedFault> drawForClients(Faults faults, int clients, long durationNanos) {
        Map<FaultKind, Long> means = new TreeMap<>(faults.meanNanos());
        if (faults.has(FaultKind.PARTITION)) {
            means.putIfAbsent(FaultKind.RESET, means.get(FaultKind.PARTITION));
        }
        means.keySet().retainAll(clients == 0 ? Set.of() : OF_CLIENTS);
        List<PlannedFault> drawn = new ArrayList<>();
        means.forEach((kind, mean) -> {
            SeededRandom source = random.split("clients " + kind.label());
            for (long at = source.exponentialNanos(mean); at < durationNanos; at += source.exponentialNanos(mean)) {
                PlannedFault fault = fault(kind, at / NANOS_PER_MILLI, source);
                int client = PlannedFault.FIRST_CLIENT + source.nextInt(clients);
                drawn.add(new PlannedFault(kind, client, fault.atMillis(), fault.lastsMillis(), fault.choice()));
            }
        });
        return List.copyOf(drawn);
    }

    private static int needed(FaultKind kind) {
        return switch (kind) {
            case PROXY, CLOG, SWIZZLE, SLOW_LINK, PARTITION, BROKEN_LINK -> 2;
            case DAMAGE, WIPE, CLOCK, ADDRESS -> 3;
            case FOREIGN_DISK -> 2;
            case RESET -> Integer.MAX_VALUE;
            default -> 1;
        };
    }

    /** Drops faults that begin before the affected node is back. */
    private static List<PlannedFault> oneAtATime(List<PlannedFault> drawn) {
        List<PlannedFault> kept = new ArrayList<>();
        long quietFrom = 0;
        for (PlannedFault fault : drawn) {
            boolean takesANode = fault.kind().takesANode();
            if (!takesANode || fault.atMillis() >= quietFrom) {
                kept.add(fault);
                quietFrom = takesANode ? fault.atMillis() + fault.lastsMillis() + RECOVERY_MILLIS : quietFrom;
            }
        }
        return List.copyOf(kept);
    }

    private PlannedFault fault(FaultKind kind, long atMillis, SeededRandom source) {
        int node = switch (kind) {
            case OUTAGE, STORE_AWAY, STORE_MOVED, PARTITION, CLOCK -> 0;
            case DAMAGE, WIPE -> oneOfTheMinority(source);
            default -> 1 + source.nextInt(nodes);
        };
        long lasts = switch (kind) {
            case CRASH -> source.nextLong(source.nextBoolean() ? 500 : 8_000);
            case STOP -> source.nextLong(source.nextBoolean() ? 1_000 : 10_000);
            case PARTITION -> 50 + source.nextLong(source.nextBoolean() ? 1_000 : 8_000);
            case PAUSE, SUSPEND -> 10 + source.nextLong(source.nextBoolean() ? 500 : 10_000);
            case STALL -> 10 + source.nextLong(source.nextBoolean() ? 1_000 : 5_000);
            case RESET -> 0;
            case LATE, STEP_PAUSE -> 200 + source.nextLong(source.nextBoolean() ? 1_500 : 7_000);
            case PROXY -> source.nextLong(101);
            case CLOG -> source.nextLong(2_000);
            case OUTAGE, SWIZZLE, STORE_MOVED, CLOCK, ADDRESS -> source.nextLong(3_000);
            case OPTIONS, FOREIGN_DISK -> 500 + source.nextLong(8_000);
            case STORE_AWAY, DISK_STALL, DISK_FULL -> source.nextLong(5_000);
            case DISK_HANG -> 5_000 + source.nextLong(15_000);
            case SLOW_MEMBER, LOSSY_MEMBER, BROKEN_LINK, SLOW_DISK -> 10_000 + source.nextLong(20_000);
            case SLOW_LINK, SLOW_NODE -> 500 + source.nextLong(6_000);
            case DAMAGE, WIPE -> 500 + source.nextLong(5_000);
        };
        return new PlannedFault(kind, node, atMillis, lasts, source.nextInt(CHOICES));
    }

    /**
     * Returns the nodes whose disks may be damaged or lost: a fixed minority in each run, so that data acknowledged by
     * a majority is intact at some node. The seed determines the first one.
     */
    private int oneOfTheMinority(SeededRandom source) {
        int minority = (nodes - 1) / 2;
        int first = random.split("atlas").nextInt(nodes);
        return 1 + (first + source.nextInt(minority)) % nodes;
    }
}
