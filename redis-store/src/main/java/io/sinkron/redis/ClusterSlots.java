package io.sinkron.redis;

import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.SlotHash;
import io.sinkron.redis.RedisAddress.Host;
import io.sinkron.spi.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which primary serves each slot of a Redis Cluster, by sending {@code CLUSTER SLOTS} to one of its nodes, which
 * may be a replica. The same node is asked until something fails. Then the other nodes are tried in rotation: those
 * that the cluster has reported, and those in the URI. Thread-safe.
 */
@NullMarked
final class ClusterSlots {
    /**
     * After a failed call, the slots are queried from the next node if the current one has been in use for this long,
     * because it may be cut off from the rest of the cluster.
     */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The minimum pause between two queries for the slots. */
    private static final long PAUSE_MILLIS = 50;

    private static final Pattern MOVED = Pattern.compile("MOVED (\\d{1,5}) \\[?(\\S*?)]?:(\\d{1,5})");

    /** The node that is currently asked for the slots, and since when. */
    private record Source(Host host, StatefulRedisConnection<byte[], byte[]> connection, long since) {}

    private final RedisServers servers;
    private final List<Host> seeds;
    private final Consumer<Set<Host>> onChange;

    /** The primary of each slot; null if it was never known. The array is replaced as a whole, never modified. */
    private volatile @Nullable Host[] primaries = new Host[SlotHash.SLOT_COUNT];

    /**
     * The nodes that can be asked for the slots. This field and the non-volatile ones below are guarded by
     * {@code this}.
     */
    private List<Host> nodes;

    private @Nullable Source source;
    private int turn;
    private boolean isAsking;
    private boolean isTroubled;
    private volatile String trouble = "";

    /**
     * Creates a table in which no slot is known yet.
     *
     * @param onChange receives the set of all primaries, before {@link #primaryOf} can return a new one
     */
    ClusterSlots(RedisServers servers, List<Host> seeds, Consumer<Set<Host>> onChange) {
        this.servers = servers;
        this.seeds = seeds;
        this.nodes = seeds;
        this.onChange = onChange;
    }

    /** Returns the primary of a key's slot; null if none is known. */
    @Nullable
    Host primaryOf(byte[] key) {
        return primaries[SlotHash.getSlot(key)];
    }

    /** Returns one of a primary's slots; empty if it has none. */
    OptionalInt slotOf(Host primary) {
        @Nullable Host[] known = primaries;
        return IntStream.range(0, known.length)
                .filter(slot -> primary.equals(known[slot]))
                .findFirst();
    }

    /** Returns whether the primary of at least one slot is known. */
    boolean isKnown() {
        return Arrays.stream(primaries).anyMatch(Objects::nonNull);
    }

    /** Returns the error message of the last failed query for the slots; empty if none has failed. */
    String trouble() {
        return trouble;
    }

    /** Handles a failed call to a node by refreshing the slots. A {@code MOVED} error updates its slot immediately. */
    void failed(Host node, Throwable error) {
        Matcher moved = MOVED.matcher(StoreErrors.rootMessage(error));
        synchronized (this) {
            isTroubled = true;
            if (moved.matches() && Integer.parseInt(moved.group(1)) < SlotHash.SLOT_COUNT) {
                int slot = Integer.parseInt(moved.group(1));
                Host named = host(moved.group(2), Integer.parseInt(moved.group(3)), node);
                if (named != null && !named.equals(primaries[slot])) {
                    @Nullable Host[] changed = primaries.clone();
                    changed[slot] = named;
                    publish(changed);
                }
            }
        }
        refresh();
    }

    /** Queries the slots, unless a query is in progress or has just ended. */
    void refresh() {
        synchronized (this) {
            if (isAsking) {
                return;
            }
            isAsking = true;
        }
        var _ = source().thenCompose(asked ->
                        asked.connection().async().clusterSlots().thenAccept(reply -> accept(asked.host(), reply)))
                .whenComplete((done, error) -> {
                    if (error != null) {
                        trouble = StoreErrors.rootMessage(error);
                        leave();
                    }
                    var unusedPause = servers.timer().schedule(this::resume, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                });
    }

    private synchronized void resume() {
        isAsking = false;
    }

    private synchronized CompletableFuture<Source> source() {
        if (source != null && isTroubled && System.nanoTime() - source.since() >= TURN_NANOS) {
            leave();
        }
        isTroubled = false;
        if (source != null) {
            return CompletableFuture.completedFuture(source);
        }
        Host host = nodes.get(Math.floorMod(turn++, nodes.size()));
        return servers.open(host).thenApply(connection -> use(new Source(host, connection, System.nanoTime())));
    }

    private synchronized Source use(Source next) {
        source = next;
        return next;
    }

    private synchronized void leave() {
        if (source != null) {
            servers.close(source.connection());
            source = null;
        }
    }

    /**
     * Updates the table from a reply to {@code CLUSTER SLOTS}. For each range of slots, the reply lists its first and
     * last slot, its primary, and its replicas.
     */
    private synchronized void accept(Host asked, List<Object> reply) {
        @Nullable Host[] found = primaries.clone();
        Set<Host> named = new LinkedHashSet<>();
        for (Object entry : reply) {
            List<?> range = (List<?>) entry;
            for (int i = 2; i < range.size(); i++) {
                List<?> node = (List<?>) range.get(i);
                String name = node.get(0) instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : "";
                Host host = host(name, number(node.get(1)), asked);
                if (host != null) {
                    named.add(host);
                }
                if (host != null && i == 2) {
                    Arrays.fill(found, number(range.get(0)), number(range.get(1)) + 1, host);
                }
            }
        }
        if (named.isEmpty()) {
            throw new CompletionException(new StoreException(
                    "the Redis Cluster node " + asked + " knows no slots; check that the Redis Cluster is set up",
                    false));
        }
        named.addAll(seeds);
        nodes = new ArrayList<>(named);
        publish(found);
    }

    private void publish(@Nullable Host[] found) {
        onChange.accept(Arrays.stream(found).filter(Objects::nonNull).collect(Collectors.toSet()));
        primaries = found;
    }

    /**
     * Converts a host from a Redis reply. An empty name means the answering node's host. Returns null for {@code ?} or
     * port 0, which mean that the address is unknown.
     */
    private static @Nullable Host host(String name, int port, Host answering) {
        return name.equals("?") || port == 0 ? null : new Host(name.isEmpty() ? answering.name() : name, port);
    }

    private static int number(Object value) {
        return Math.toIntExact((Long) value);
    }
}
