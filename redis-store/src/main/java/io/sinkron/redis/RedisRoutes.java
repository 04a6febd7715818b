package io.sinkron.redis;

import io.sinkron.redis.RedisAddress.Host;
import io.sinkron.spi.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the connection that serves a key. With one primary, queues are spread over some connections to it, and the cache's memory has one of its own. In a Redis Cluster each primary has a connection, and the
 * key's slot says which one it is; {@link ClusterSlots} is refreshed every two seconds, and whenever a call fails.
 *
 * <p>Thread-safe.
 */
final class RedisRoutes implements AutoCloseable {
    /** A connection, and what gathers the calls of queues for it. */
    record Route(RedisChannel channel, QueueCalls calls) {}

    private static final Logger LOG = LoggerFactory.getLogger(RedisRoutes.class);
    private static final long CHECK_SECONDS = 2;

    /** The servers' settings are read again at every so many checks. */
    private static final int CHECKS_PER_READING = 5;

    private static final long START_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final RedisServers servers;
    private final RedisOptions options;
    private final RedisStores.Parts parts;
    private final boolean checksSlots;

    /** With one address: serves the cache's memory. Null in a cluster. */
    private final RedisChannel first;

    /** With one address: over these the queues are spread. */
    private final List<Route> fixed = new ArrayList<>();

    /** In a cluster: where the slots are. Otherwise null. */
    private final ClusterSlots slots;

    /** In a cluster: the primaries. */
    private final Map<Host, Route> nodes = new ConcurrentHashMap<>();

    private volatile Route anyNode;

    private final List<String> warnings;
    private boolean isClosed;
    private int checks;

    /**
     * @param start how long the first connections may take
     * @throws CompletionException if they fail
     */
    RedisRoutes(
            RedisServers servers,
            RedisServers.Server server,
            RedisOptions options,
            RedisStores.Parts parts,
            Duration start) {
        this.servers = servers;
        this.options = options;
        this.parts = parts;
        this.checksSlots = server.slots() != RedisServers.Slots.NONE;
        boolean isCluster = server.slots() == RedisServers.Slots.CLUSTER;
        this.first = isCluster ? null : new RedisChannel(servers, server, options);
        this.slots = isCluster ? new ClusterSlots(servers, servers.address().hosts(), this::connect) : null;
        try {
            if (isCluster) {
                server.connection().closeAsync();
            }
            for (int i = 0; !isCluster && i < options.connections(); i++) {
                fixed.add(route(new RedisChannel(
                        servers, servers.connect(start).toCompletableFuture().join(), options)));
            }
            this.warnings = isCluster ? awaitNodes(System.nanoTime() + start.toNanos()) : server.warnings();
        } catch (CompletionException e) {
            close();
            throw e;
        }
        servers.timer().scheduleWithFixedDelay(this::check, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    /** Waits until each primary is connected, also through a fail-over; returns their warnings. */
    private List<String> awaitNodes(long deadline) {
        while (true) {
            Set<String> found = new LinkedHashSet<>();
            String trouble = slots.isKnown() ? "" : "no node tells where the slots are: " + slots.trouble();
            for (Route node : nodes.values()) {
                Optional<List<String>> known = node.channel().warnings();
                known.ifPresent(found::addAll);
                trouble = known.isPresent() ? trouble : node.channel().trouble();
            }
            if (trouble.isEmpty()) {
                return List.copyOf(found);
            } else if (System.nanoTime() - deadline >= 0
                    || Thread.currentThread().isInterrupted()) {
                throw new CompletionException(new StoreException(trouble, false));
            }
            slots.refresh();
            LockSupport.parkNanos(START_PAUSE_NANOS);
        }
    }

    private Route route(RedisChannel channel) {
        return new Route(channel, new QueueCalls(channel, parts, options.maxBatchBytes(), checksSlots));
    }

    /** Whether keys that are used together need the same hash tag. */
    boolean isCluster() {
        return checksSlots;
    }

    /** Returns what endangered acknowledged writes when the first connections were made. */
    List<String> warnings() {
        return warnings;
    }

    /** Returns the route to a key. */
    Route of(byte[] key) {
        if (slots == null) {
            return fixed.get(Math.floorMod(Arrays.hashCode(key), fixed.size()));
        }
        Host node = slots.primaryOf(key);
        Route route = node == null ? null : nodes.get(node);
        // Any other node answers where the key is, or why it isn't anywhere.
        return route == null ? anyNode : route;
    }

    /** Returns the route to the cache's memory. */
    RedisChannel memory(byte[] key) {
        return slots == null ? first : of(key).channel();
    }

    /** Returns the route to the key that names the owner. */
    RedisChannel owner() {
        return memory(servers.owner().key());
    }

    /** Why this cluster may not use the keys any more; null if it may. */
    StoreException refusal() {
        return servers.owner().refusal();
    }

    /** Runs a task that doesn't block once a second, until it is cancelled or the connections are closed. */
    Future<?> everySecond(Runnable task) {
        return servers.timer().scheduleWithFixedDelay(task, 1, 1, TimeUnit.SECONDS);
    }

    private void check() {
        if (slots != null) {
            slots.refresh();
            owner().checkOwner();
            channels().forEach(RedisChannel::checkAnswer);
        } else {
            servers.checkSentinels();
            channels().forEach(RedisChannel::check);
        }
        if (++checks % CHECKS_PER_READING == 0) {
            channels().forEach(RedisChannel::checkSettings);
        }
    }

    private Stream<RedisChannel> channels() {
        Stream<Route> routes = Stream.concat(fixed.stream(), nodes.values().stream());
        return Stream.concat(Stream.ofNullable(first), routes.map(Route::channel));
    }

    /** Keeps a connection to each primary of a cluster, and to no other node. */
    private synchronized void connect(Set<Host> primaries) {
        if (isClosed) {
            return;
        }
        for (Host host : primaries) {
            anyNode = nodes.computeIfAbsent(
                    host,
                    key -> route(RedisChannel.toNode(
                            servers, servers.node(host), options, error -> slots.failed(host, error))));
        }
        nodes.forEach((host, route) -> {
            if (!primaries.contains(host) && nodes.remove(host, route)) {
                LOG.info("Redis at {} serves no slots any more", host);
                route.channel().retire();
            }
        });
    }

    /** Ends the connections that only queues use. */
    void closeQueues() {
        fixed.forEach(route -> route.channel().close());
    }

    /** Ends all connections. */
    @Override
    public synchronized void close() {
        isClosed = true;
        channels().forEach(RedisChannel::close);
    }
}
