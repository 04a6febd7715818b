package io.sinkron.benchmarks.hops;

import static io.sinkron.benchmarks.hops.TimedCluster.PATIENCE;

import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.benchmarks.hops.TimedCluster.Caller;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The calls whose hops are counted. A queue's owner and a key's home may be any member, so each call is made once for
 * each of them, and its time is the mean. Not thread-safe.
 */
@NullMarked
final class Calls {
    /** A pause after which nothing of the previous call is under way. */
    private static final Duration REST = Duration.ofMillis(30);

    /** An eviction also writes a record, whose home can't be chosen. So many keys for each home even that out. */
    private static final int EVICTIONS_PER_HOME = 12;

    private final TimedCluster cluster;
    private final Map<Caller, SpringCaches.Shop> shops = new HashMap<>();

    /** Measures one kind of call. */
    interface Probe {
        /** Returns the nanoseconds of the call at the first caller. The other two are at the other members. */
        double nanos(Caller caller, Caller second, Caller third);
    }

    Calls(TimedCluster cluster) {
        this.cluster = cluster;
        // The first calls of a process open its session and its caches.
        for (Caller caller : Stream.concat(cluster.members().stream(), cluster.clients().stream())
                .toList()) {
            caller.time(() -> {
                lock(caller, cluster.newName()).close();
                cache(caller).put(cluster.newName(), "v");
                SpringCaches.Shop shop = SpringCaches.shop(caller.node());
                shop.change(shop.price(cluster.newName()));
                shops.put(caller, shop);
            });
        }
    }

    /** Returns the calls by their names in the table. */
    Map<String, Probe> all() {
        Map<String, Probe> all = new LinkedHashMap<>();
        all.put("lock", (a, b, c) -> lock(a));
        all.put("unlock", (a, b, c) -> rested(a, a.get(() -> lock(a, cluster.newName()))::close));
        all.put("unlock, until a waiter has the lock", (a, b, c) -> handOver(a, b));
        all.put("send", (a, b, c) -> perOwner(name -> send(name, a)));
        all.put("send, until a handler has the message", (a, b, c) -> perOwner(name -> toHandler(name, a, b)));
        all.put("receive and acknowledge", (a, b, c) -> perOwner(name -> receiveAndAck(name, a)));
        all.put("cache hit", (a, b, c) -> each(a, stored(a), cache(a)::get));
        all.put("miss, absent key", (a, b, c) -> each(a, newKeys(), cache(a)::get));
        all.put("miss, stored key", (a, b, c) -> each(a, stored(b), cache(a)::get));
        all.put("miss with a loader", (a, b, c) -> each(a, newKeys(), key -> cache(a).get(key, absent -> "v")));
        all.put("put, new key", (a, b, c) -> each(a, newKeys(), key -> cache(a).put(key, "w")));
        all.put("put, only the caller has a copy", (a, b, c) -> each(a, stored(a), key -> cache(a).put(key, "w")));
        all.put("put, others have copies", (a, b, c) -> each(a, stored(b, c), key -> cache(a).put(key, "w")));
        all.put("remove, all have copies", (a, b, c) -> each(a, stored(b, c, a), cache(a)::remove));
        all.put("`@Cacheable` miss", (a, b, c) -> each(a, newShopKeys(1), shop(a)::price));
        all.put("`@CacheEvict`, all have copies", (a, b, c) -> each(a, cachedInShops(b, c, a), shop(a)::change));
        all.put("`@CachePut`, all have copies", (a, b, c) -> each(a, cachedInShops(b, c, a), shop(a)::save));
        return all;
    }

    private long rested(Caller caller, Runnable call) {
        cluster.pass(REST);
        return caller.time(call);
    }

    // Locks

    private static LockHandle lock(Caller caller, String name) {
        return caller.node().locks().lock(name, PATIENCE);
    }

    private long lock(Caller caller) {
        List<LockHandle> held = new ArrayList<>();
        long nanos = rested(caller, () -> held.add(lock(caller, cluster.newName())));
        caller.time(held.get(0)::close);
        return nanos;
    }

    private long handOver(Caller holder, Caller waiter) {
        String name = cluster.newName();
        LockHandle held = holder.get(() -> lock(holder, name));
        CompletableFuture<Long> granted = waiter.begin(() -> {
            LockHandle next = lock(waiter, name);
            long at = cluster.nanos();
            next.close();
            return at;
        });
        cluster.pass(REST.multipliedBy(2));
        long released = cluster.nanos();
        holder.time(held::close);
        return cluster.await(granted) - released;
    }

    // Queues

    private static MessageQueue<String> queue(Caller caller, String name) {
        return caller.node().queue(name, Codec.utf8());
    }

    private double perOwner(ToLongFunction<String> call) {
        Caller first = cluster.members().get(0);
        List<String> queues = names(1, first.node().internals().ring()::owner);
        first.time(() -> queues.forEach(name -> queue(first, name).configure(QueueSettings.defaults())));
        return queues.stream().mapToLong(call).average().orElseThrow();
    }

    private long send(String name, Caller sender) {
        // A queue's first message goes through its owner.
        sender.time(() -> queue(sender, name).send("first"));
        return rested(sender, () -> queue(sender, name).send("m"));
    }

    private long toHandler(String name, Caller sender, Caller receiver) {
        List<CompletableFuture<Long>> handled = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        QueueConsumer consumer = receiver.get(() -> queue(receiver, name)
                .subscribe(message ->
                        handled.get(Integer.parseInt(message.value())).complete(cluster.nanos())));
        // The first message shows the consumer that its handler is quick.
        rested(sender, () -> queue(sender, name).send("0"));
        cluster.pass(REST.multipliedBy(5));
        long sent = cluster.nanos();
        sender.time(() -> queue(sender, name).send("1"));
        long nanos = cluster.await(handled.get(1)) - sent;
        receiver.time(consumer::close);
        return nanos;
    }

    private long receiveAndAck(String name, Caller caller) {
        caller.time(() -> queue(caller, name).send("m"));
        return rested(
                caller, () -> queue(caller, name).receive(1, PATIENCE).get(0).ack());
    }

    // Caches

    private static CoherentCache<String, String> cache(Caller caller) {
        return caller.node().cache("c", Codec.utf8(), Codec.utf8());
    }

    private SpringCaches.Shop shop(Caller caller) {
        return Objects.requireNonNull(shops.get(caller));
    }

    private double each(Caller caller, List<String> keys, Consumer<String> call) {
        // An idle client lets its lease end, and would renew it within the first call.
        caller.time(() -> cache(caller).get(cluster.newName()));
        return keys.stream()
                .mapToLong(key -> rested(caller, () -> call.accept(key)))
                .average()
                .orElseThrow();
    }

    private List<String> newKeys() {
        Caller first = cluster.members().get(0);
        return names(
                1,
                key -> first.get(() ->
                        first.node().internals().lineStates(cache(first), key).home()));
    }

    private List<String> newShopKeys(int perHome) {
        Caller first = cluster.members().get(0);
        return names(perHome, key -> first.get(() -> SpringCaches.homeOf(first.node(), key)));
    }

    /** Returns keys that main memory has, with copies at these callers. */
    private List<String> stored(Caller... holders) {
        List<String> keys = newKeys();
        holders[0].time(() -> keys.forEach(key -> cache(holders[0]).put(key, "v")));
        cluster.pass(TimedCluster.SETTLING);
        for (Caller holder : holders) {
            holder.time(() -> keys.forEach(cache(holder)::get));
        }
        return keys;
    }

    private List<String> cachedInShops(Caller... holders) {
        List<String> keys = newShopKeys(EVICTIONS_PER_HOME);
        for (Caller holder : holders) {
            holder.time(() -> keys.forEach(shop(holder)::price));
        }
        cluster.pass(TimedCluster.SETTLING);
        return keys;
    }

    /** Returns new names, equally many for each member. */
    private List<String> names(int perMember, Function<String, NodeId> memberOf) {
        Map<NodeId, Integer> counts = new HashMap<>();
        return Stream.generate(cluster::newName)
                .filter(name -> counts.merge(memberOf.apply(name), 1, Integer::sum) <= perMember)
                .limit((long) perMember * cluster.members().size())
                .toList();
    }
}
