package io.sinkron.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.cluster.RedisClusterURIUtil;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultClientResources;
import io.lettuce.core.resource.DefaultEventLoopGroupProvider;
import io.lettuce.core.resource.EventLoopGroupProvider;
import io.lettuce.core.resource.Transports;
import io.netty.channel.EventLoopGroup;
import io.netty.resolver.AddressResolverGroup;
import io.sinkron.spi.StoreException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Makes connections to the primary that the URI leads to at that moment. The name is resolved, and Sentinel asked, for each of them, and a connection counts
 * only if its server takes a write. Thread-safe.
 */
final class RedisServers implements AutoCloseable {
    private static final List<Script> SCRIPTS = List.of(Script.MEMORY, Script.SWEEP, Script.UNLIST, Script.CLUSTER);
    private static final int TIMER_THREADS = 2;
    private static final long SHUTDOWN_SECONDS = 2;
    private static final byte[] NO_FIELD = new byte[0];

    /** Where connections lead: to one of these, the first one that can be used. */
    record Target(List<RedisURI> uris) {
        /** Without passwords. */
        @Override
        public String toString() {
            return uris.stream().map(RedisURI::toString).collect(Collectors.joining(", "));
        }
    }

    private final Target primary;
    private final AtomicInteger attempts = new AtomicInteger();
    private final RedisClient client;
    private final ClientResources resources;
    private final AddressResolverGroup<InetSocketAddress> names;

    /** One thread for all connections, so that it sends the calls that it has gathered without waking another one. */
    private final EventLoopGroupProvider threads = new DefaultEventLoopGroupProvider(1);

    private final EventLoopGroup loops;
    private final KeyOwner owner;
    private final Acknowledge acknowledge;
    private final byte[] probe;

    private final AtomicLong unnamed = new AtomicLong();

    /** Where the open connections lead. */
    private final Map<Object, SocketAddress> addresses = new ConcurrentHashMap<>();

    /**
     * A connection whose server is ready.
     *
     * @param isCluster whether it has some of the slots only
     * @param identity names the server: one that is started anew, or becomes the primary, has another name. Where the user may not ask ({@code INFO}), each
     *     connection counts as another server
     * @param hasFunctions whether it has the functions of {@link Script.Library}
     * @param needsWaitAof whether it has to be asked for each call whether its file is on the disk
     * @param warnings what endangers acknowledged writes there
     */
    record Server(
            StatefulRedisConnection<byte[], byte[]> connection,
            boolean isCluster,
            String identity,
            boolean hasFunctions,
            boolean needsWaitAof,
            List<String> warnings) {}

    /** @throws IllegalArgumentException for a URI that is none */
    RedisServers(String uri, RedisOptions options, AddressResolverGroup<InetSocketAddress> names) {
        this.primary = new Target(uris(uri));
        primary.uris().forEach(each -> each.setTimeout(options.commandTimeout()));
        this.names = names;
        this.resources = DefaultClientResources.builder()
                .eventLoopGroupProvider(threads)
                .computationThreadPoolSize(TIMER_THREADS)
                .addressResolverGroup(names)
                .build();
        this.loops = threads.allocate(Transports.eventLoopGroupClass());
        this.client = RedisClient.create(resources, primary.uris().get(0));
        this.client.setOptions(clientOptions(options));
        this.client.addListener(new RedisConnectionStateListener() {
            @Override
            public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
                addresses.put(connection, address);
            }

            @Override
            public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
                addresses.remove(connection);
            }
        });
        this.owner = new KeyOwner(options.prefix());
        this.acknowledge = options.acknowledge();
        this.probe = (options.prefix() + ":probe").getBytes(StandardCharsets.UTF_8);
    }

    /** Several hosts are separated by commas. */
    private static List<RedisURI> uris(String text) {
        int authority = text.indexOf("://") + 3;
        int end = text.indexOf('/', authority);
        boolean hasSeveral = text.startsWith("redis")
                && text.substring(authority, end < 0 ? text.length() : end).contains(",");
        return hasSeveral && !text.contains("sentinel")
                ? RedisClusterURIUtil.toRedisURIs(URI.create(text))
                : List.of(RedisURI.create(text));
    }

    /** The primary, or a cluster's primaries, that the URI leads to. */
    Target primary() {
        return primary;
    }

    /** One server of a cluster. */
    Target node(String host, int port) {
        RedisURI.Builder uri = RedisURI.builder(primary.uris().get(0)).withPort(port);
        return new Target(List.of((host.isEmpty() ? uri : uri.withHost(host)).build()));
    }

    /** A connection ends with its server: the next one may lead to another. */
    private static ClientOptions clientOptions(RedisOptions options) {
        return ClientOptions.builder()
                .autoReconnect(false)
                .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
                .requestQueueSize(2 * options.maxOutstanding() + 16)
                .timeoutOptions(TimeoutOptions.enabled(options.commandTimeout()))
                .socketOptions(SocketOptions.builder()
                        .connectTimeout(options.connectTimeout())
                        .keepAlive(true)
                        .tcpNoDelay(true)
                        .build())
                .build();
    }

    /**
     * Connects, and makes sure that the server takes writes, knows the scripts, and keeps no other cluster's keys. The stage fails if that isn't so within the time; the connection is
     * closed then.
     */
    CompletionStage<Server> connect(Duration within) {
        return connect(primary, within);
    }

    /** The same to one server of a cluster. */
    CompletionStage<Server> connect(Target target, Duration within) {
        return connect(target, within, target.uris().size() - 1);
    }

    private CompletionStage<Server> connect(Target target, Duration within, int others) {
        RedisURI uri = target.uris()
                .get(Math.floorMod(attempts.getAndIncrement(), target.uris().size()));
        return connect(uri, within)
                .handle((server, error) -> error == null || others == 0
                        ? error == null
                                ? CompletableFuture.completedFuture(server)
                                : CompletableFuture.<Server>failedFuture(error)
                        : connect(target, within, others - 1))
                .thenCompose(next -> next);
    }

    private CompletableFuture<Server> connect(RedisURI uri, Duration within) {
        CompletableFuture<Server> result = new CompletableFuture<>();
        result.orTimeout(within.toNanos(), TimeUnit.NANOSECONDS);
        try {
            client.connectAsync(ByteArrayCodec.INSTANCE, uri).whenComplete((connection, error) -> {
                if (error != null) {
                    result.completeExceptionally(error);
                } else {
                    prepared(connection).whenComplete((server, refusal) -> {
                        if (refusal != null) {
                            result.completeExceptionally(refusal);
                        }
                        if (refusal != null || !result.complete(server)) {
                            connection.closeAsync();
                        }
                    });
                }
            });
        } catch (RuntimeException e) {
            result.completeExceptionally(e); // otherwise no further attempt would start
        }
        return result;
    }

    private CompletableFuture<Server> prepared(StatefulRedisConnection<byte[], byte[]> connection) {
        try {
            List<CompletableFuture<?>> answers = new ArrayList<>();
            RedisAsyncCommands<byte[], byte[]> redis = connection.async();
            SCRIPTS.forEach(
                    script -> answers.add(redis.scriptLoad(script.text()).toCompletableFuture()));
            answers.add(unlessElsewhere(redis.hdel(probe, NO_FIELD)));
            if (owner.isKnown()) {
                answers.add(unlessElsewhere(owner.check(redis)));
            }
            CompletableFuture<Boolean> functions = loadFunctions(redis);
            CompletableFuture<DurabilityCheck> durability = DurabilityCheck.of(redis);
            answers.add(functions);
            answers.add(durability);
            return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                    .thenApply(all -> server(connection, functions.join(), durability.join()));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** In a cluster another server may have the key. That this one isn't a replica shows when the functions are loaded. */
    private static CompletableFuture<?> unlessElsewhere(CompletionStage<?> answer) {
        return answer.handle((done, error) -> {
                    if (error != null && !StoreErrors.isElsewhere(error)) {
                        throw new CompletionException(error);
                    }
                    return done;
                })
                .toCompletableFuture();
    }

    private Server server(
            StatefulRedisConnection<byte[], byte[]> connection, boolean hasFunctions, DurabilityCheck durability) {
        durability.refusal(acknowledge).ifPresent(refusal -> {
            throw new CompletionException(new StoreException(refusal, false));
        });
        String identity = identity(durability.info());
        boolean isCluster = durability.info().contains("cluster_enabled:1");
        if (isCluster && durability.info().contains("role:slave")) {
            throw new CompletionException(new StoreException("READONLY: it is a replica", false));
        }
        return new Server(
                connection,
                isCluster,
                identity.isEmpty() ? "connection " + unnamed.incrementAndGet() : identity,
                hasFunctions,
                durability.needsWaitAof(acknowledge),
                durability.warnings(acknowledge));
    }

    /** Whether the server has functions and takes ours now; otherwise scripts do. A full Redis loads no functions, but still runs scripts, which make room. */
    private static CompletableFuture<Boolean> loadFunctions(RedisAsyncCommands<byte[], byte[]> redis) {
        return redis.functionLoad(Script.Library.queues().text(), true)
                .handle((name, error) -> {
                    if (error != null && !StoreErrors.isNotOffered(error) && !StoreErrors.isNoMemory(error)) {
                        throw new CompletionException(error);
                    }
                    return error == null;
                })
                .toCompletableFuture();
    }

    /** The owner of the keys. Later connections are used only if it is still the owner. */
    KeyOwner owner() {
        return owner;
    }

    /** The server's identity. It changes when the server restarts or becomes the primary. */
    private static String identity(String info) {
        return info.lines()
                .filter(line -> line.startsWith("run_id:") || line.startsWith("master_replid:"))
                .collect(Collectors.joining(" "));
    }

    /** Returns whether the URI's name resolves to another address than this connection's. False if unknown: Sentinel notifies its clients itself. */
    CompletionStage<Boolean> hasMoved(Target target, StatefulRedisConnection<byte[], byte[]> connection) {
        RedisURI uri = target.uris().get(0);
        SocketAddress address = addresses.get(connection);
        if (!(address instanceof InetSocketAddress server)
                || !uri.getSentinels().isEmpty()
                || uri.getHost() == null
                || target.uris().size() > 1) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        try {
            names.getResolver(loops.next())
                    .resolveAll(InetSocketAddress.createUnresolved(uri.getHost(), uri.getPort()))
                    .addListener(
                            found -> result.complete(found.isSuccess() && !leadsTo(server, (List<?>) found.getNow())));
        } catch (RuntimeException e) {
            result.complete(false); // a failed lookup proves nothing
        }
        return result;
    }

    private static boolean leadsTo(InetSocketAddress server, List<?> found) {
        return found.stream()
                .anyMatch(each -> ((InetSocketAddress) each).getAddress().equals(server.getAddress()));
    }

    /** A key of a hash that never exists: taking a field out of it is a write that changes nothing. */
    byte[] probe() {
        return probe;
    }

    /** The thread that serves the connections. */
    Executor loop() {
        return loops.next();
    }

    /** For what is to be done later. */
    ScheduledExecutorService timer() {
        return resources.eventExecutorGroup();
    }

    /** Without the password. */
    @Override
    public String toString() {
        return primary.toString();
    }

    /** Ends all connections. */
    @Override
    public void close() {
        client.shutdownAsync(0, SHUTDOWN_SECONDS, TimeUnit.SECONDS).handle((done, error) -> {
            resources.shutdown(0, SHUTDOWN_SECONDS, TimeUnit.SECONDS);
            threads.shutdown(0, SHUTDOWN_SECONDS, TimeUnit.SECONDS);
            return CompletableFuture.completedFuture(null);
        });
    }
}
