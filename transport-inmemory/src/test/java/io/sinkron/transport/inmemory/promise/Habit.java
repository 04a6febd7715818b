package io.sinkron.transport.inmemory.promise;

import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import java.util.EnumSet;
import java.util.Set;

/**
 * A thing that the applications of a run do, or that happens to them. A seed draws each habit independently, so the
 * seeds cover their combinations, and one habit doesn't always hide another (swarm testing).
 */
enum Habit {
    /** Threads take locks and permits in every form. */
    LOCKS(0.5),
    /** Each process stands in an election. */
    ELECTIONS(0.4),
    /** Each process has a timer, and runs a job once for each of its ticks. */
    SCHEDULES(0.3),
    /** Locks are taken for clients of a server, with idempotency keys. */
    CLIENT_SESSIONS(0.3),
    /** Handlers consume a queue. */
    CONSUMERS(0.5),
    /** Threads receive from a queue and settle the messages themselves. */
    RECEIVERS(0.4),
    /** Handlers postpone the messages of a queue that is bounded in bytes. */
    POSTPONING(0.2),
    /** Consumers share a rate. */
    RATES(0.2),
    /** Changes are sent so that only the latest of a key is delivered, and settings change one by one. */
    LATEST_CHANGES(0.2),
    /** A cache is used as a map and for counters. */
    CACHE(0.4),
    /** A cache has a loader and a writer for the application's own store. */
    OWN_STORE(0.4),
    /** Caches evict: one has a bound, and one loads ever new keys. */
    EVICTING(0.4),
    /** Queues and caches get a new name, are used once, and are dropped. */
    NAMES_USED_ONCE(0.3),
    /** Any method is called with arguments at and past their limits. */
    ODD_ARGUMENTS(0.4),

    /** Calls are given up at any moment and in any way. */
    GIVING_UP(0.6),
    /** Handlers, loaders, writers, listeners and leaders throw. */
    THROWING(0.5),
    /** The same code hangs for seconds, and may return when it is interrupted. */
    HANGING(0.5),
    /** The same code crashes its node. */
    CRASHING(0.2),
    /** The application's executors are busy, or refuse tasks. */
    BUSY_EXECUTORS(0.4),
    /** Administrators release locks by force, pause, purge, redrive and drop queues, and empty and destroy caches. */
    ADMINISTRATORS(0.5),
    /** Sessions, consumers and elections are closed while they are in use. */
    CLOSING_PARTS(0.5),
    /** Nodes are closed, one at a time, and start again. */
    CLOSING_NODES(0.3),
    /** Voters leave the cluster, alone or together, and are added again. */
    LEAVING(0.2),
    /** The cluster is founded at the previous feature level, and upgraded node by node. */
    UPGRADING(0.15),
    /** The state's budget is so small that it is reached. */
    SMALL_BUDGET(0.35),
    /** One to three clients run the application, and only some of the members do. */
    CLIENTS(0.5),
    /** The connections of clients break, while all processes and links are well. */
    BROKEN_CONNECTIONS(0.4),
    /** Links have rates from 1 to 1,000 Mbit/s, and clients fill theirs with long values and floods of short ones. */
    SLOW_LINKS(0.4),
    /** Clients reach the members only through one address, which now and then leads to a dead machine. */
    BALANCER(0.3),
    /** The members of clients crash, one at a time. It takes the place of all else that ends a member. */
    DYING_MEMBERS(0.2),
    /** The proxies of members reload, while all processes are well. The connections of clients break, too. */
    RELOADING_PROXIES(0.25),
    /** The monotonic clocks drift apart as far as the failure model allows. */
    DRIFTING_CLOCKS(0.3),
    /** Nodes crash, pause and are cut off, and one kind of message is late. */
    COMMON_FAULTS(0.25),
    /** The simulator draws from all of its faults. It takes the place of {@link #COMMON_FAULTS}. */
    ALL_FAULTS(0.2);

    private final double probability;

    Habit(double probability) {
        this.probability = probability;
    }

    /** Draws the habits of a seed. A new habit doesn't change which of the others a seed has. */
    static Set<Habit> draw(long seed) {
        String clients = System.getProperty("sinkron.clients", "");
        SeededRandom random = new SeededRandom(seed).split("habits");
        Set<Habit> habits = EnumSet.allOf(Habit.class);
        habits.removeIf(habit -> !random.split(habit.name()).chance(habit.probability));
        if (clients.equals("always")) {
            habits.add(CLIENTS);
        } else if (clients.equals("never") || !habits.contains(CLIENTS)) {
            habits.removeAll(Set.of(CLIENTS, BROKEN_CONNECTIONS, DYING_MEMBERS));
        }
        if (habits.containsAll(Set.of(CLIENTS, RELOADING_PROXIES))) {
            habits.add(BROKEN_CONNECTIONS);
        }
        if (habits.contains(DYING_MEMBERS)) {
            habits.removeAll(Set.of(CRASHING, CLOSING_NODES, LEAVING, UPGRADING, COMMON_FAULTS, ALL_FAULTS));
        }
        if (habits.contains(ALL_FAULTS)) {
            // The faults that lose disks and move nodes rely on a fixed group.
            habits.removeAll(Set.of(COMMON_FAULTS, LEAVING));
        }
        if (habits.contains(LEAVING)) {
            // A node of the older release can't return to a cluster that was upgraded without it.
            habits.remove(UPGRADING);
        }
        return habits;
    }
}
