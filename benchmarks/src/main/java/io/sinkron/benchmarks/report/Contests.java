package io.sinkron.benchmarks.report;

import static io.sinkron.benchmarks.report.Goal.Kind.MEAN_TIME;
import static io.sinkron.benchmarks.report.Goal.Kind.RATE;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The report's contests, with their entries, loads and marks. */
@NullMarked
final class Contests {
    private static final String ON_DISKS = "on a majority's disks";
    private static final String IN_MEMORY = "in a majority's memory";
    private static final String IN_REDIS = "in one Redis, synced once a second";
    private static final String IN_SYNCED_REDIS = "on the disk of one Redis";
    private static final String COUNTER = "two increments " + ON_DISKS;
    private static final Pace LIGHT = new Pace(16, 200);

    /** A load that all entries of the long report's main contests can bear. */
    private static final Pace STEADY = new Pace(64, 2_000);

    /** A ratio between this and 1 is within the noise of a shared machine. */
    private static final double NOISE = 0.85;

    private final boolean isShort;

    private Contests(boolean isShort) {
        this.isShort = isShort;
    }

    /** Returns all contests, in an order in which few JVMs are alive at a time. The short report has fewer entries. */
    static List<Contest> all(boolean isShort) {
        List<Contest> all = new ArrayList<>(new Contests(isShort).all());
        all.addAll(InterfaceContests.all());
        return all;
    }

    private List<Contest> all() {
        return List.of(
                locks(),
                volatileLocks(),
                contended(),
                clientLocks(),
                busyClients(),
                queues(),
                subscription(),
                Brokers.contest(),
                handover(),
                sharedWrites(),
                invalidations(),
                hotBucket(),
                hits(),
                springHits(),
                springLists(),
                springValues(),
                serverLocks(),
                withRelease(
                        "locks",
                        "Lock and unlock",
                        70,
                        Entry.of("lock pairs of threads", ON_DISKS, Locks.Blocking.class, 1, 16),
                        Entry.of("asynchronous lock pairs", ON_DISKS, Locks.Pairs.class, 256)),
                withRelease(
                        "queues",
                        "Queues",
                        60,
                        Entry.of("queue cycles", ON_DISKS, Queues.Cycles.class, 1, 256),
                        Entry.of("a subscription", ON_DISKS, Queues.Subscriptions.class, 1_024)
                                .sized(1)),
                withRelease(
                        "caches",
                        "Caches",
                        100,
                        Entry.of("writes of shared keys", "", Caches.Invalidations.class, 256),
                        Entry.of("a write and two reads", "", Caches.SharedWrites.class, 256),
                        Entry.of("a write and four reads at clients", "", Caches.ClientWrites.class, 256),
                        Entry.of("1,000 hits", "", Hits.Strict.class, 1),
                        Entry.of("1,000 hits at a client", "", Hits.AtClient.class, 1)),
                withRelease(
                        "misses",
                        "Cache misses",
                        65,
                        Entry.of("misses of absent keys", "", Caches.AbsentReads.class, 1, 256),
                        Entry.of("misses of stored keys", "", Caches.CleanReads.class, 1, 256)),
                withRelease(
                        "spring",
                        "1,000 hits through @Cacheable",
                        40,
                        Entry.peer("1,000 hits of a local value", "", "SpringHits$OfSinkron", 1),
                        Entry.peer("1,000 hits of a shared list", "", "SpringHits$ListsOfSinkron", 1)),
                withRelease(
                        "clients",
                        "Lock and unlock at Java clients of three servers",
                        55,
                        Entry.of("lock pairs of clients", ON_DISKS, Clients.LockPairs.class, 1, 100)),
                withRelease(
                        "http",
                        "Lock and unlock over HTTP",
                        50,
                        Entry.of("lock pairs over HTTP", ON_DISKS, Requests.LockPairs.class, 1, 64)),
                misses(),
                deadlock(),
                http(),
                growth("locks", "Lock and unlock beside held locks", Locks.AmongHeld.class, 6, 1, 1_000_000),
                growth("queues", "Send, receive and acknowledge", Queues.ManyQueues.class, 1, 1, 100, 10_000),
                growth("lines", "Write and read in one full cache", Caches.ManyLines.class, 9, 100_000, 5_000_000),
                growth("nodes", "Lock and unlock in larger clusters", Locks.ManyNodes.class, 1, 3, 5, 7));
    }

    private Entry steady(Entry entry) {
        return isShort ? entry : entry.also(STEADY);
    }

    private Contest withInLong(Contest contest, Entry more) {
        return isShort ? contest : contest.with(more);
    }

    private Contest locks() {
        Entry async = steady(Entry.of("Sinkron", ON_DISKS, Locks.Pairs.class, 256));
        Entry threads = Entry.of("Sinkron, threads", ON_DISKS, Locks.Blocking.class, 1, 16);
        Entry redisson = steady(Entry.peer("Redisson", IN_REDIS, "RedissonLocks", 1, 64));
        String atLeader = COUNTER + ", called at the leader";
        Entry sofa = steady(Entry.peer("SOFAJRaft", atLeader, "SofaCounter", 256));
        Entry sofaThreads = Entry.peer("SOFAJRaft, threads", atLeader, "SofaCounter$Blocking", 1, 16);
        Entry bare = Entry.of("two bare rounds", "4 KiB " + ON_DISKS + ", twice", BareRound.class, 1)
                .sized(2)
                .alone(1);
        Contest contest = new Contest(
                "locks",
                "Lock and unlock: two commands",
                90,
                List.of(async, threads, redisson, sofa, sofaThreads, bare),
                List.of(
                        new Goal("lock pairs, 16 threads", threads, sofaThreads, 16, RATE, 1.15),
                        new Goal("lock pairs, 256 in flight", async, sofa, 256, RATE, 0.85)));
        return withInLong(contest, steady(Entry.peer("jgroups-raft", COUNTER, "JGroupsCounter", 1, 64, 256)));
    }

    /** Threads that stay at the leader's node make more calls than the others, which threads that rotate can't. */
    private static Contest volatileLocks() {
        Entry staying = Entry.of("Sinkron, threads stay", IN_MEMORY, Locks.Volatile.class, 1, 16, 64);
        Entry rotating = Entry.of("Sinkron, threads rotate", IN_MEMORY, Locks.Rotating.class, 16, 64);
        Entry theirsStaying = Entry.peer("Hazelcast CP, threads stay", IN_MEMORY, "HazelcastLocks", 1, 16, 64)
                .sized(Contender.KEYS);
        Entry theirsRotating = Entry.peer("Hazelcast CP, threads rotate", IN_MEMORY, "HazelcastLocks$Rotating", 16, 64);
        return new Contest(
                "volatile",
                "Lock and unlock at embedded members with volatileLog()",
                120,
                List.of(staying, rotating, theirsStaying, theirsRotating),
                List.of(
                        new Goal("1 thread", staying, theirsStaying, 1, RATE, 1),
                        new Goal("16 threads that stay", staying, theirsStaying, 16, RATE, 1),
                        new Goal("64 threads that stay", staying, theirsStaying, 64, RATE, 1),
                        new Goal("16 threads that rotate", rotating, theirsRotating, 16, RATE, 1),
                        new Goal("64 threads that rotate", rotating, theirsRotating, 64, RATE, 1)));
    }

    private static Contest contended() {
        Entry ours = Entry.of("Sinkron, volatileLog()", IN_MEMORY, Locks.Contended.class, 4, 16);
        Entry hazelcast =
                Entry.peer("Hazelcast CP", IN_MEMORY, "HazelcastLocks", 4, 16).sized(1);
        return new Contest(
                "contended",
                "Lock and unlock one lock that all threads want",
                18,
                List.of(ours, hazelcast),
                List.of(new Goal("`volatileLog()`, one lock for 16 threads", ours, hazelcast, 16, RATE, 1)));
    }

    private static Contest clientLocks() {
        Entry client = Entry.of("Sinkron, a client", ON_DISKS + ", through a follower", Locks.AtClient.class, 1, 256);
        Entry follower = Entry.of("a follower", ON_DISKS, Locks.AtFollower.class, 1, 256);
        return new Contest(
                "clients-locks",
                "Lock and unlock at a client",
                20,
                List.of(client, follower),
                List.of(new Goal("lock pair at a client, one caller", client, follower, 1, MEAN_TIME, 1.3)));
    }

    private static Contest busyClients() {
        Entry clients = Entry.of("Sinkron, 100 clients", ON_DISKS, Locks.AtClients.class, 100)
                .sized(100);
        Entry members = Entry.of("the three members", ON_DISKS, Locks.Pairs.class, 100);
        return new Contest(
                "clients-busy",
                "Lock and unlock at 100 clients, one caller each",
                16,
                List.of(clients, members),
                List.of());
    }

    private static Contest serverLocks() {
        int[] callers = {1, 16, 100};
        Entry clients = Entry.of("Sinkron, Java clients", ON_DISKS, Clients.LockPairs.class, callers);
        Entry http = Entry.of("Sinkron, HTTP", ON_DISKS, Requests.LockPairs.class, callers);
        Entry mutex = Entry.peer("ZooKeeper, Curator's mutex", ON_DISKS, "ZooKeeperLocks$Mutex", callers);
        Entry nodes = Entry.peer("ZooKeeper, a create and a delete", ON_DISKS, "ZooKeeperLocks$Nodes", callers);
        Entry service = Entry.peer("etcd, its lock service", ON_DISKS, "EtcdLocks$Service", callers);
        Entry keys = Entry.peer("etcd, a transaction and a delete", ON_DISKS, "EtcdLocks$Keys", callers);
        List<Goal> goals = new ArrayList<>();
        for (Entry peer : List.of(mutex, nodes, service, keys)) {
            goals.add(new Goal("lock pairs of Java clients, 100 callers", clients, peer, 100, RATE, 1.5));
        }
        goals.add(new Goal("lock pairs over HTTP, 100 callers", http, keys, 100, RATE, 2));
        String single = "lock pair of a Java client, one caller";
        goals.add(new Goal(single, clients, mutex, 1, MEAN_TIME, 0.9));
        goals.add(new Goal(single, clients, nodes, 1, MEAN_TIME, 1.15));
        goals.add(new Goal(single, clients, service, 1, MEAN_TIME, 0.75));
        goals.add(new Goal(single, clients, keys, 1, MEAN_TIME, 0.75));
        return new Contest(
                "servers",
                "Lock and unlock at three server processes",
                450,
                List.of(clients, http, mutex, nodes, service, keys),
                goals);
    }

    private Contest queues() {
        Entry ours = steady(Entry.of("Sinkron", ON_DISKS, Queues.Cycles.class, 1, 64, 256));
        Entry onRedis = steady(Entry.of("Sinkron on Redis", IN_REDIS, Queues.InRedis.class, 1, 256));
        Entry redisson = steady(Entry.peer("Redisson with ack", IN_REDIS, "RedissonAcknowledged", 1, 64, 256));
        Entry synced = Entry.peer(
                "Redisson with ack, appendfsync always", IN_SYNCED_REDIS, "RedissonAcknowledged$Synced", 1, 64);
        return new Contest(
                "queues",
                "Send, receive and acknowledge a message of 100 bytes, 8 queues",
                48,
                List.of(ours, onRedis, redisson, synced),
                List.of(new Goal("queue cycles, 64 callers", ours, synced, 64, RATE, 1)));
    }

    private static Contest subscription() {
        Entry ours = Entry.of("Sinkron, default subscription", ON_DISKS, Queues.Subscriptions.class, 1_024)
                .sized(1);
        Entry stream = stream(64, 1_024).sized(1);
        Entry wide = Entry.peer("Redisson's stream, 512 at a time", IN_SYNCED_REDIS, "RedissonStreams$Wide", 1_024);
        return new Contest(
                "subscription",
                "Messages from producers to the handler of one subscription",
                26,
                List.of(ours, stream, wide),
                List.of(new Goal("producer → default subscription", ours, stream, 1_024, RATE, 3)));
    }

    /** With nine queues, the figure doesn't depend on the roles of one queue's owner and subscriber. */
    private static Contest handover() {
        Entry ours = Entry.of("Sinkron, default subscription", ON_DISKS, Queues.Subscriptions.class)
                .sized(9)
                .also(LIGHT);
        Entry stream = stream().sized(9).also(LIGHT);
        return new Contest(
                "handover", "From send to handler at a light rate, 9 queues", 14, List.of(ours, stream), List.of());
    }

    private static Entry stream(int... inFlight) {
        return Entry.peer("Redisson's stream, 17 at a time", IN_SYNCED_REDIS, "RedissonStreams", inFlight);
    }

    private Contest sharedWrites() {
        Entry ours = steady(Entry.of("Sinkron", "readers fetch the value", Caches.SharedWrites.class, 1, 256));
        Entry infinispan = steady(Entry.peer(
                "Infinispan, replicated",
                "the write brings the value to all",
                "InfinispanWrites$Replicating",
                1,
                64,
                256));
        Contest contest = new Contest(
                "shared-writes",
                "Write at one node, then read at the two others",
                48,
                List.of(ours, infinispan),
                List.of());
        return withInLong(
                contest,
                steady(Entry.peer("Hazelcast map", "reads ask the owner", "HazelcastWrites$Plain", 1, 64, 256)));
    }

    private Contest invalidations() {
        Entry ours = Entry.of("Sinkron", "copies are gone; two nodes have the value", Caches.Invalidations.class, 256);
        Entry infinispan = Entry.peer(
                "Infinispan, invalidation",
                "copies are gone; one node has the value",
                "InfinispanWrites$Invalidating",
                256);
        Entry hazelcast = Entry.peer(
                "Hazelcast near cache",
                "copies go later; two nodes have the value",
                "HazelcastWrites$Invalidating",
                256);
        String title = "Write a key of which two other nodes have copies";
        return withInLong(new Contest("invalidations", title, 24, List.of(ours, infinispan), List.of()), hazelcast);
    }

    private static Contest hotBucket() {
        Entry ours = Entry.of("Sinkron", "in the memory of two members", Buckets.AtClients.class, 48);
        Entry lettuce = Entry.of("Bucket4j with Lettuce", IN_REDIS, Buckets.InRedis.class, 48)
                .alone(2);
        return new Contest(
                "bucket",
                "Take a token of one Bucket4j bucket, with threads at three clients",
                36,
                List.of(ours, lettuce),
                List.of(new Goal("one bucket, 48 threads at three clients", ours, lettuce, 48, RATE, 1)));
    }

    /** In one JVM, the loop that calls the caches would be compiled for the first of them. */
    private Contest hits() {
        Entry ours = Entry.of("Sinkron, a member", "linearizable", Hits.Strict.class, 1)
                .alone(1);
        Entry tick = Entry.of("Sinkron, ReadMode.TICK", "linearizable unless the process pauses", Hits.Tick.class, 1)
                .alone(1);
        Entry client = Entry.of("Sinkron, a client", "linearizable", Hits.AtClient.class, 1)
                .alone(1);
        Entry caffeine = Entry.of("Caffeine", "this process only", Hits.OfCaffeine.class, 1)
                .alone(1);
        Entry absent = Entry.of("Sinkron, absent keys", "linearizable", Hits.Absent.class, 1)
                .alone(1);
        Contest contest = new Contest(
                "hits",
                "1,000 hits of a local cache",
                36,
                List.of(ours, tick, client, absent, caffeine),
                List.of(new Goal("1,000 reads of absent keys", absent, ours, 1, MEAN_TIME, 3)));
        return withInLong(
                contest,
                Entry.of("ConcurrentHashMap", "this process only", Hits.OfMap.class, 1)
                        .alone(1));
    }

    private static Contest springHits() {
        Entry ours = Entry.peer("Sinkron, values: local", "linearizable", "SpringHits$OfSinkron", 1)
                .alone(1);
        Entry caffeine = Entry.peer("Spring's Caffeine cache", "this process only", "SpringHits$OfCaffeine", 1)
                .alone(1);
        return new Contest(
                "spring",
                "1,000 hits of a local value through @Cacheable",
                18,
                List.of(ours, caffeine),
                List.of(new Goal("1,000 hits through `@Cacheable`", ours, caffeine, 1, MEAN_TIME, 2)));
    }

    private static Contest springLists() {
        Entry ours = Entry.peer("Sinkron, shared", "linearizable", "SpringHits$ListsOfSinkron", 1)
                .alone(1);
        Entry caffeine = Entry.peer("Spring's Caffeine cache", "this process only", "SpringHits$ListsOfCaffeine", 1)
                .alone(1);
        return new Contest(
                "spring-lists",
                "1,000 hits of an immutable list of 1,000 records through @Cacheable",
                18,
                List.of(ours, caffeine),
                List.of(new Goal("1,000 hits of an immutable list", ours, caffeine, 1, MEAN_TIME, 2)));
    }

    private static Contest springValues() {
        List<Map.Entry<String, Double>> marks = List.of(
                Map.entry("20 immutable records", 2.5),
                Map.entry("one bean", 3.0),
                Map.entry("20 beans", 20.0),
                Map.entry("20 records with mutable lists", 20.0),
                Map.entry("a key of two arguments", 3.0),
                Map.entry("a record as the key", 3.0));
        List<Entry> entries = new ArrayList<>();
        List<Goal> goals = new ArrayList<>();
        for (Map.Entry<String, Double> mark : marks) {
            String what = mark.getKey();
            int row = goals.size() + 1;
            Entry ours = Entry.peer("Sinkron, " + what, "linearizable", "SpringValues$OfSinkron", 1)
                    .sized(row);
            Entry caffeine = Entry.peer("Caffeine, " + what, "this process only", "SpringValues$OfCaffeine", 1)
                    .sized(row);
            entries.addAll(List.of(ours, caffeine));
            goals.add(new Goal("1,000 hits, " + what, ours, caffeine, 1, MEAN_TIME, mark.getValue()));
        }
        int crowdedRow = marks.size() + 1;
        entries.add(Entry.peer("Sinkron, 8,192 lists of 20 beans", "linearizable", "SpringValues$OfSinkron", 1)
                .sized(crowdedRow));
        entries.add(Entry.peer("Caffeine, 8,192 lists of 20 beans", "this process only", "SpringValues$OfCaffeine", 1)
                .sized(crowdedRow));
        return new Contest("spring-values", "1,000 hits of typical values through @Cacheable", 125, entries, goals);
    }

    private static Contest misses() {
        return inLong(
                "misses",
                "Read a key that this node doesn't have",
                Entry.of("Sinkron, modified elsewhere", "from the writer", Caches.ModifiedReads.class, 1, 64, 256),
                Entry.of("Sinkron, clean", "from main memory", Caches.CleanReads.class, 1, 64, 256));
    }

    private static Contest deadlock() {
        return inLong(
                "deadlock",
                "Refuse a deadlock of 10,000 owners",
                Entry.of("Sinkron", "the lock table alone", Locks.Deadlocks.class, 1));
    }

    private Contest http() {
        return inLong(
                "http",
                "Requests to three server processes",
                steady(Entry.of("lock and unlock", ON_DISKS, Requests.LockPairs.class, 1, 64, 256))
                        .alone(1),
                steady(Entry.of("GET /cache/k", "a hit of the node's cache", Requests.Reads.class, 1, 64, 256))
                        .alone(1));
    }

    /** Returns a contest of Sinkron with itself at several sizes. The largest needs 20 GiB of memory. */
    private static Contest growth(
            String things, String title, Class<? extends Contender> type, int heapGibibytes, int... sizes) {
        Entry[] entries = Arrays.stream(sizes)
                .mapToObj(size -> Entry.of(String.format(Locale.ROOT, "%s: %,d", things, size), "", type, 1, 256)
                        .sized(size)
                        .alone(heapGibibytes))
                .toArray(Entry[]::new);
        return inLong("growth-" + things, title, entries);
    }

    /** Returns a contest of this build with the release, which it may trail by no more than the noise. */
    static Contest withRelease(String name, String title, int seconds, Entry... work) {
        List<Entry> entries = new ArrayList<>();
        List<Goal> goals = new ArrayList<>();
        for (Entry entry : work) {
            entries.addAll(List.of(entry.besideRelease(), entry.ofRelease()));
            for (Pace pace : entry.paces()) {
                String what = entry.name() + ", " + pace.text();
                goals.add(new Goal(what, entry.besideRelease(), entry.ofRelease(), pace.inFlight(), RATE, NOISE));
            }
        }
        return new Contest("release-" + name, title + ", beside the release", seconds, entries, goals);
    }

    private static Contest inLong(String name, String title, Entry... entries) {
        return new Contest(name, title, 0, List.of(entries), List.of());
    }
}
