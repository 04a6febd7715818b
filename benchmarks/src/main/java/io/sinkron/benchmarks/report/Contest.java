package io.sinkron.benchmarks.report;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A section of the report: a kind of work and the systems that do it.
 *
 * @param name names its chart, and selects it with {@code --only}
 * @param title describes one operation
 * @param contenders Sinkron first
 * @param inFlight the numbers of operations at a time, ascending
 * @param hasOpenLoop whether the work is also measured at a fixed rate
 * @param mark the most time that the first contender may take for one caller, in multiples of the second one's; 0 for
 *     no mark
 */
record Contest(
        String name, String title, List<Entry> contenders, List<Integer> inFlight, boolean hasOpenLoop, double mark) {
    private static final List<Integer> WIDTHS = List.of(1, 64, 256);
    private static final String ON_DISKS = "on the disks of a majority";
    private static final String IN_REDIS = "in Redis, which syncs once a second";
    private static final String NO_STORE = "Sinkron without a store";
    private static final String IN_HEAP = "in the heap of the queue's owner; the limit for any store";

    Contest(String name, String title, List<Entry> contenders, List<Integer> inFlight, boolean hasOpenLoop) {
        this(name, title, contenders, inFlight, hasOpenLoop, 0);
    }

    /** Returns the contests with other systems. */
    static List<Contest> comparisons() {
        return List.of(
                locks(),
                deadlock(),
                http(),
                queues(),
                ownQueues(),
                batches(),
                invalidations(),
                sharedWrites(),
                remoteReads(),
                hits(),
                clientLocks(),
                clientHits());
    }

    /** Returns the contests of Sinkron with itself at several sizes. They need 20 GiB of memory. */
    static List<Contest> growth() {
        return List.of(
                growth("locks", "Lock and unlock beside locks that stay held", Locks.AmongHeld.class, 6, 1, 1_000_000),
                growth(
                        "queues",
                        "Send, receive and acknowledge, spread over all queues",
                        Queues.ManyQueues.class,
                        1,
                        1,
                        100,
                        10_000),
                growth(
                        "lines",
                        "Write and read a line of a full cache, on one node",
                        Caches.ManyLines.class,
                        9,
                        100_000,
                        5_000_000),
                growth("nodes", "Lock and unlock in larger clusters", Locks.ManyNodes.class, 1, 3, 5, 7));
    }

    private static Contest growth(
            String things, String title, Class<? extends Contender> type, int heapGibibytes, int... sizes) {
        List<Entry> entries = Arrays.stream(sizes)
                .mapToObj(size -> new Entry(
                        String.format(Locale.ROOT, "%s: %,d", things, size), type.getName(), "", size, heapGibibytes))
                .toList();
        return new Contest("growth-" + things, title, entries, List.of(1, 256), false);
    }

    private static Contest locks() {
        Entry ours = Entry.of("Sinkron", Locks.Pairs.class, ON_DISKS + ", fenced");
        Entry hazelcast = Entry.peer("Hazelcast CP", "HazelcastLocks", "in the memory of a majority, fenced");
        Entry redisson = Entry.peer("Redisson", "RedissonLocks", IN_REDIS);
        Entry jgroups = Entry.peer("jgroups-raft, one command", "JGroupsCounter", "a counter " + ON_DISKS);
        Entry sofa = Entry.peer(
                "SOFAJRaft, one command", "SofaCounter", "a counter " + ON_DISKS + ", called at the leader only");
        return new Contest(
                "locks",
                "Lock and unlock: two commands",
                List.of(ours, hazelcast, redisson, jgroups, sofa),
                WIDTHS,
                true);
    }

    private static Contest deadlock() {
        Entry ours = Entry.of("Sinkron", Locks.Deadlocks.class, "the lock table alone");
        return new Contest("deadlock", "Refuse a deadlock of 10,000 owners", List.of(ours), List.of(1), false);
    }

    private static Contest http() {
        Entry pair = Entry.of("lock and unlock, two requests", Servers.Locks.class, ON_DISKS);
        Entry get = Entry.of("GET /cache/k", Servers.Reads.class, "a hit of the node's cache");
        return new Contest("http", "Requests to three server processes", List.of(pair, get), WIDTHS, true);
    }

    private static Contest queues() {
        Entry ours = Entry.of("Sinkron, replicated", Queues.Cycles.class, ON_DISKS);
        Entry onRedis = Entry.of("Sinkron on Redis", Queues.RedisQueues.class, IN_REDIS);
        Entry acknowledged =
                Entry.peer("Redisson with ack", "RedissonAcknowledged", IN_REDIS + "; no timeouts or retries");
        Entry plain = Entry.peer("Redisson without ack", "RedissonQueues", IN_REDIS + "; lost if the consumer dies");
        return new Contest(
                "queues",
                "Send, receive and acknowledge a message of 100 bytes, 8 queues",
                List.of(ours, onRedis, Entry.of(NO_STORE, Queues.HeapQueues.class, IN_HEAP), acknowledged, plain),
                WIDTHS,
                true);
    }

    private static Contest ownQueues() {
        Entry ours = Entry.of("Sinkron on Redis", Queues.RedisOwnQueues.class, IN_REDIS);
        Entry redisson = Entry.peer("Redisson with ack", "RedissonOwnQueues", IN_REDIS + "; no timeouts or retries");
        return new Contest(
                "own-queues",
                "Send, receive and acknowledge, a queue for each of 256 callers",
                List.of(ours, Entry.of(NO_STORE, Queues.HeapOwnQueues.class, IN_HEAP), redisson),
                List.of(256),
                false);
    }

    private static Contest batches() {
        Entry ours = Entry.of("Sinkron on Redis", Queues.RedisBatches.class, IN_REDIS);
        Entry streams = Entry.of("Redis streams, Lettuce alone", RedisStreams.class, IN_REDIS);
        return new Contest(
                "batches",
                "Send, receive and acknowledge 64 messages together",
                List.of(ours, streams),
                List.of(1, 8),
                false);
    }

    private static Contest invalidations() {
        Entry ours = Entry.of(
                "Sinkron", Caches.Invalidations.class, "both copies are gone, and a second node has the value");
        Entry infinispan = Entry.peer(
                "Infinispan, invalidation",
                "InfinispanWrites$Invalidating",
                "both copies are gone; only the writer has the value");
        Entry hazelcast = Entry.peer(
                "Hazelcast near cache",
                "HazelcastWrites$Invalidating",
                "two members have the value; the copies go later");
        return new Contest(
                "invalidations",
                "Write a line of which two other nodes have copies",
                List.of(ours, infinispan, hazelcast),
                WIDTHS,
                false);
    }

    private static Contest sharedWrites() {
        return new Contest(
                "shared-writes",
                "Write at one node, then read at the two others",
                List.of(
                        Entry.of("Sinkron", Caches.SharedWrites.class, "linearizable; readers fetch the value"),
                        Entry.peer(
                                "Infinispan, replicated",
                                "InfinispanWrites$Replicating",
                                "the write has brought the value to all"),
                        Entry.peer("Hazelcast map", "HazelcastWrites$Plain", "one backup; reads ask the owner")),
                WIDTHS,
                true);
    }

    private static Contest remoteReads() {
        Entry modified = Entry.of(
                "Sinkron, modified elsewhere", Caches.ModifiedReads.class, "from the writer, which writes it back");
        Entry clean = Entry.of("Sinkron, clean", Caches.CleanReads.class, "from main memory");
        return new Contest(
                "misses", "Read a line that this node doesn't have", List.of(modified, clean), WIDTHS, false);
    }

    private static Contest clientLocks() {
        Entry client = Entry.of("a client", Locks.AtClient.class, ON_DISKS + ", through a follower");
        Entry follower = Entry.of("a follower", Locks.AtFollower.class, ON_DISKS);
        return new Contest(
                "clients-locks", "Lock and unlock at a client", List.of(client, follower), List.of(1, 256), false, 1.3);
    }

    private static Contest clientHits() {
        Entry client = Entry.of("a client", Hits.AtClient.class, "linearizable");
        Entry caffeine = Entry.of("Caffeine", Hits.OfCaffeine.class, "this process only");
        return new Contest(
                "clients-hits", "1,000 hits of a client's cache", List.of(client, caffeine), List.of(1), false, 1.5);
    }

    private static Contest hits() {
        Entry ours = Entry.of("Sinkron, named cache", Hits.Strict.class, "linearizable");
        Entry ticks = Entry.of("Sinkron, ReadMode.TICK", Hits.Tick.class, "linearizable unless the process is paused");
        Entry caffeine = Entry.of("Caffeine", Hits.OfCaffeine.class, "this process only");
        Entry map = Entry.of("ConcurrentHashMap", Hits.OfMap.class, "this process only");
        return new Contest(
                "hits", "1,000 hits of a local cache", List.of(ours, ticks, caffeine, map), List.of(1), false);
    }
}
