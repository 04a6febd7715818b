package io.sinkron.redis;

import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.sinkron.logging.Log;
import io.sinkron.redis.RedisAddress.Host;
import io.sinkron.runtime.Waits;
import io.sinkron.spi.StoreException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one Redis Sentinel, which queries it for the primary and subscribes to its fail-over events. After
 * a failure, the next query reconnects. Thread-safe.
 */
@NullMarked
final class SentinelConnection {
    /**
     * A Sentinel's view of the primary.
     *
     * @param epoch the Sentinel's configuration epoch, which each fail-over raises
     * @param isFailingOver whether this Sentinel is about to promote a replica
     * @param others the other Sentinels that this one can reach
     */
    record Report(Host primary, long epoch, boolean isFailingOver, List<Host> others) {}

    /** One connection for queries and one for events, because in RESP2 a subscribed connection can't run queries. */
    private record Link(
            StatefulRedisConnection<String, String> questions, StatefulRedisPubSubConnection<String, String> events) {}

    private static final Log LOG = Log.of(SentinelConnection.class);
    private static final String SWITCHED = "+switch-master";
    private static final String[] EVENTS = {"+try-failover", "+elected-leader", SWITCHED};

    private final RedisDialer dialer;
    private final RedisAddress address;
    private final Host host;
    private final Duration timeout;
    private final Runnable onFailOver;
    private final Runnable onSwitch;

    /** Null before the first query. Guarded by this. */
    private @Nullable CompletableFuture<Link> link;

    private volatile boolean asksForPassword;
    private volatile boolean hasWarnedOfRights;

    /** Why the last query failed; empty if it succeeded. */
    private volatile String trouble = "";

    /**
     * @param onFailOver called when this Sentinel begins a fail-over
     * @param onSwitch called when this Sentinel has learned of another primary
     */
    SentinelConnection(
            RedisDialer dialer,
            RedisAddress address,
            Host host,
            Duration timeout,
            Runnable onFailOver,
            Runnable onSwitch) {
        this.dialer = dialer;
        this.address = address;
        this.host = host;
        this.timeout = timeout;
        this.onFailOver = onFailOver;
        this.onSwitch = onSwitch;
    }

    synchronized boolean isConnected() {
        return link != null && link.isDone() && !link.isCompletedExceptionally();
    }

    /** Returns whether the last attempt has failed, so that no connection is open or being made. */
    synchronized boolean hasFailed() {
        return link != null && link.isCompletedExceptionally();
    }

    String trouble() {
        return trouble;
    }

    /**
     * Queries the Sentinel's view of the primary. The subscription to events is made first, so that a fail-over that
     * begins after the query is not missed.
     */
    CompletableFuture<Report> ask() {
        CompletableFuture<Link> current = link();
        return current.thenCompose(this::report).whenComplete((report, error) -> {
            if (error != null) {
                failed(current, error);
            } else {
                trouble = "";
            }
        });
    }

    private synchronized CompletableFuture<Link> link() {
        if (link == null || link.isCompletedExceptionally()) {
            link = connect().exceptionallyCompose(error -> {
                if (asksForPassword || !StoreErrors.rootMessage(error).startsWith("NOAUTH")) {
                    return CompletableFuture.failedFuture(error);
                }
                asksForPassword = true;
                return connect();
            });
        }
        return link;
    }

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private void failed(CompletableFuture<Link> used, Throwable error) {
        boolean wasConnected = !used.isCompletedExceptionally();
        synchronized (this) {
            if (link != used) {
                return;
            }
            link = CompletableFuture.failedFuture(error);
        }
        if (wasConnected) {
            dialer.close(Waits.join(used).questions());
            dialer.close(Waits.join(used).events());
        }
        asksForPassword = false; // its password may have been removed
        boolean isNew = trouble.isEmpty();
        trouble = StoreErrors.rootMessage(error);
        if (isNew) {
            LOG.info("Cannot ask the Sentinel at {}: {}. Trying again", host, trouble);
        }
    }

    private CompletableFuture<Link> connect() {
        RedisURI uri = address.sentinel(host, asksForPassword, timeout);
        return dialer.connect(
                uri,
                (client, to) -> client.connectAsync(StringCodec.UTF8, to),
                questions -> dialer.connect(
                        uri,
                        (client, to) -> client.connectPubSubAsync(StringCodec.UTF8, to),
                        events -> subscribe(new Link(questions, events))));
    }

    private CompletionStage<Link> subscribe(Link fresh) {
        fresh.events().addListener(new RedisPubSubAdapter<>() {
            @Override
            public void message(String event, String details) {
                // The details are "master NAME HOST PORT", or for +switch-master "NAME OLD-HOST OLD-PORT HOST PORT".
                if (event.equals(SWITCHED) && details.startsWith(address.primaryName() + " ")) {
                    onSwitch.run();
                } else if (!event.equals(SWITCHED) && details.contains(" " + address.primaryName() + " ")) {
                    onFailOver.run();
                }
            }
        });
        return fresh.events().async().subscribe(EVENTS).handle((done, error) -> {
            if (error != null && !StoreErrors.isNotOffered(error)) {
                throw new CompletionException(error);
            } else if (error != null) {
                warnOfRights(error);
            }
            return fresh;
        });
    }

    private void warnOfRights(Throwable error) {
        if (!hasWarnedOfRights) {
            hasWarnedOfRights = true;
            LOG.warn(
                    "The Sentinel at {} answered: {}. A planned fail-over may lose the writes of some seconds. Allow"
                            + " what docs/redis.md lists for Sentinel's user",
                    host,
                    StoreErrors.rootMessage(error));
        }
    }

    private CompletableFuture<Report> report(Link current) {
        // Query the fail-over state before the primary's address, because a replica may be promoted between the two
        // queries. The report then still shows a fail-over, and the caller asks again. In the opposite order, it would
        // show the old primary and no fail-over.
        CompletableFuture<List<Object>> state = optional(question(current, "MASTER"));
        CompletableFuture<List<Object>> primary = question(current, "GET-MASTER-ADDR-BY-NAME");
        CompletableFuture<List<Object>> others = optional(question(current, "SENTINELS"));
        CompletableFuture<String> listens = current.events().async().ping().toCompletableFuture();
        return CompletableFuture.allOf(state, primary, others, optional(listens.thenApply(pong -> List.of())))
                .thenApply(all -> report(fields(Waits.join(state)), Waits.join(primary), Waits.join(others)));
    }

    private Report report(Map<String, String> state, List<Object> primary, List<Object> others) {
        if (primary.size() < 2) {
            throw new CompletionException(
                    new StoreException("Sentinel monitors no primary named '" + address.primaryName() + "'", false));
        }
        return new Report(
                new Host(String.valueOf(primary.get(0)), Integer.parseInt(String.valueOf(primary.get(1)))),
                Long.parseLong(state.getOrDefault("config-epoch", "0")),
                isFailingOver(state),
                others.stream()
                        .map(other -> fields((List<?>) other))
                        .filter(other -> !other.getOrDefault("flags", "").contains("s_down"))
                        .map(other -> new Host(
                                other.getOrDefault("ip", ""), Integer.parseInt(other.getOrDefault("port", ""))))
                        .toList());
    }

    /**
     * Whether the Sentinel is about to promote a replica. Merely asking the other Sentinels to elect it for a fail-over
     * doesn't count, because a Sentinel that is cut off from the primary may do that again and again.
     */
    private static boolean isFailingOver(Map<String, String> state) {
        String step = state.getOrDefault("failover-state", "none");
        boolean isCandidate =
                step.equals("wait_start") && state.getOrDefault("flags", "").contains("o_down");
        boolean hasPromoted = step.startsWith("reconf") || step.equals("update_config");
        return !step.equals("none") && !isCandidate && !hasPromoted;
    }

    private CompletableFuture<List<Object>> question(Link current, String subcommand) {
        CommandArgs<String, String> arguments =
                new CommandArgs<>(StringCodec.UTF8).add(subcommand).addValue(address.primaryName());
        return current.questions()
                .async()
                .dispatch(CommandType.SENTINEL, new NestedMultiOutput<>(StringCodec.UTF8), arguments)
                .toCompletableFuture();
    }

    /** Turns an error reply into an empty result, for the queries that a report can do without. */
    private CompletableFuture<List<Object>> optional(CompletableFuture<List<Object>> answer) {
        return answer.exceptionally(error -> {
            if (!StoreErrors.isAnswer(error)) {
                throw new CompletionException(error);
            } else if (StoreErrors.rootMessage(error).startsWith("NOPERM")) {
                warnOfRights(error);
            }
            return List.of();
        });
    }

    private static Map<String, String> fields(List<?> reply) {
        Map<String, String> fields = new HashMap<>();
        for (int i = 0; i + 1 < reply.size(); i += 2) {
            fields.put(String.valueOf(reply.get(i)), String.valueOf(reply.get(i + 1)));
        }
        return fields;
    }
}
