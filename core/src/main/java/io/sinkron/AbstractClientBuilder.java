package io.sinkron;

import io.sinkron.cache.PartitionPolicy;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.spi.Transport;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The options of a client; {@link Sinkron#client} returns their builder. A client needs {@link #servers}.
 * An option that is not set has its default. Not thread-safe.
 *
 * <p>Internal: applications use the subclass {@link Sinkron.ClientBuilder}, whose Javadoc shows these options.
 *
 * @param <B> the concrete builder type, which each setter returns
 * @hidden
 */
@NullMarked
@SuppressWarnings("InvalidBlockTag") // Javadoc allows @hidden on a class, and the linter does not know it.
public abstract class AbstractClientBuilder<B> {
    private static final int MAX_SERVERS = 64;

    String cluster = "sinkron";
    NodeId name = NodeId.of("client");
    List<String> servers = List.of();

    @Nullable
    Transport transport;

    @Nullable
    Executor callbacks;

    Duration sessionTtl = Duration.ofSeconds(30);
    CacheOptions cache = SharedOptions.fittingCache();
    int maxCommandBytes = NodeLimits.DEFAULT.maxCommandBytes();

    AbstractClientBuilder() {}

    abstract B self();

    /**
     * Sets the members' addresses. One reachable member is enough, because the client learns the others from it.
     * Required.
     *
     * <pre>{@code
     * builder.servers("10.0.0.1:7401,10.0.0.2:7401,10.0.0.3:7401");
     * builder.servers("sinkron.shop.svc:7401");      // a DNS name for all members
     * }</pre>
     *
     * @param addresses 1 to 64 addresses of the form {@code host:port}, as separate arguments or separated by commas.
     *     The form {@code name=host:port} of {@link Sinkron.Builder#members(String)} is also accepted, and the name is
     *     ignored
     * @return this builder
     * @throws IllegalArgumentException if there are no addresses or more than 64 distinct ones, or if an address is
     *     empty or longer than 512 bytes
     */
    public B servers(String... addresses) {
        return servers(List.of(addresses));
    }

    /**
     * Sets the members' addresses, as {@link #servers(String...)} does.
     *
     * @param addresses 1 to 64 addresses of the form {@code host:port}
     * @return this builder
     * @throws IllegalArgumentException if there are no addresses or more than 64 distinct ones, or if an address is
     *     empty or longer than 512 bytes
     */
    public B servers(Collection<String> addresses) {
        List<String> all = addresses.stream()
                .flatMap(text -> Stream.of(text.split(",", -1)))
                .map(address -> address.substring(address.indexOf('=') + 1).trim())
                .distinct()
                .toList();
        Arguments.size("servers", all.size(), "addresses", 1, MAX_SERVERS);
        all.forEach(address -> Arguments.bytes("an address in servers", address, 1, Limits.MAX_ADDRESS_BYTES));
        servers = all;
        return self();
    }

    /**
     * Sets the cluster's name. The client doesn't connect to members of a cluster with another name. Default
     * {@code sinkron}.
     *
     * @param name 1 to 64 bytes of UTF-8
     * @return this builder
     */
    public B cluster(String name) {
        cluster = SharedOptions.cluster(name);
        return self();
    }

    /**
     * Sets the name that identifies this client in session listings, deadlock reports and logs. Any number of clients
     * may have the same name: {@link io.sinkron.cluster.ClusterService#self} consists of the name's last 47 characters,
     * a dot, and a random part. A client with restricted rights appends {@code ._} and its service's name before the
     * name is shortened. Default {@code client}.
     *
     * @param name 1 to 64 letters, digits, {@code .}, {@code _} and {@code -}
     * @return this builder
     */
    public B node(String name) {
        this.name = NodeId.of(name);
        return self();
    }

    /**
     * Sets the transport that connects to the members. A client only opens connections, so the transport doesn't listen
     * on a port. The default is {@code NettyTransport.create()}, which has no TLS, and needs
     * {@code sinkron-transport-netty}.
     *
     * @param carrier the transport, which the client then owns and closes
     * @return this builder
     */
    public B transport(Transport carrier) {
        transport = Objects.requireNonNull(carrier, "carrier");
        return self();
    }

    /**
     * Sets the executor that runs the application's code, as in {@link Sinkron.Builder#callbacks}.
     *
     * @param executor the executor, which may run tasks in any order
     * @return this builder
     */
    public B callbacks(Executor executor) {
        callbacks = Objects.requireNonNull(executor, "executor");
        return self();
    }

    /**
     * Sets how long this client keeps its locks after the cluster last heard from it, as in
     * {@link Sinkron.Builder#lockTimeToLive}. The client must find another member within this time when the member that
     * it is connected to fails.
     *
     * @param time 1 s to 1 h; default 30 s
     * @return this builder
     */
    public B lockTimeToLive(Duration time) {
        sessionTtl = SharedOptions.lockTimeToLive(time);
        return self();
    }

    /**
     * Limits the copies that all caches together keep at this client, as in {@link Sinkron.Builder#cacheCapacity}.
     *
     * @param entries the maximum number of copies, 1 to 2^30
     * @param bytes the maximum total size of their keys and values, at least 64 KiB
     * @return this builder
     * @throws IllegalArgumentException if a bound is out of its range
     */
    public B cacheCapacity(int entries, long bytes) {
        cache = cache.withCapacity(entries, bytes);
        return self();
    }

    /**
     * Sets whether this client's caches serve stale values while it is cut off from the cluster, as in
     * {@link Sinkron.Builder#partitionPolicy}.
     *
     * @param policy whether reads are refused or get stale values
     * @return this builder
     */
    public B partitionPolicy(PartitionPolicy policy) {
        cache = cache.withPartitionPolicy(policy);
        return self();
    }

    /**
     * Limits the size of one request to the cluster. Set it only if the members don't use the default
     * {@link Sinkron.Builder#maxCommandBytes}.
     *
     * @param bytes the limit that the members are configured with
     * @return this builder
     * @throws IllegalArgumentException if the bound is out of its range
     */
    public B maxCommandBytes(int bytes) {
        maxCommandBytes = NodeLimits.DEFAULT.withMaxCommandBytes(bytes).maxCommandBytes();
        return self();
    }
}
