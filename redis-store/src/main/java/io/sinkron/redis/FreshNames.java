package io.sinkron.redis;

import io.lettuce.core.resource.Transports;
import io.netty.channel.socket.SocketChannel;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.HostsFileEntriesProvider;
import io.netty.resolver.dns.DnsAddressResolverGroup;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.NoopAuthoritativeDnsServerCache;
import io.netty.resolver.dns.NoopDnsCache;
import io.netty.resolver.dns.NoopDnsCnameCache;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.sinkron.logging.ServingThreads;
import io.sinkron.runtime.SystemPlatform;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Looks host names up as the transport does: first in the hosts file and at the name servers, and then in the JVM.
 *
 * <p>The first look-up has no cache, because a fail-over may give a name another address at any time. The JVM has a
 * cache, so it is asked only if that look-up fails or is slow. It makes up for a lost packet and for a name server that
 * is down, and it knows further sources, such as the resolver of a VPN. Thread-safe.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // each step passes its outcome to the future that is returned
final class FreshNames {
    /** How long the name servers may take before the JVM is asked as well. */
    private static final long PATIENCE_MILLIS = 1_000;

    /** A look-up that blocks. */
    interface Jvm {
        InetAddress[] addresses(String name) throws UnknownHostException;
    }

    private final Supplier<HostsFileEntriesProvider> hosts;
    private final Jvm jvm;

    /** The look-ups of the JVM that are under way. Callers share them, so each name has one thread at most. */
    private final Map<String, CompletableFuture<List<InetAddress>>> askedOfJvm = new ConcurrentHashMap<>();

    private final AddressResolverGroup<InetSocketAddress> resolvers;

    /**
     * @param hosts reads the hosts file
     * @param servers chooses the name servers; the identity for those of this machine
     */
    FreshNames(Supplier<HostsFileEntriesProvider> hosts, UnaryOperator<DnsNameResolverBuilder> servers, Jvm jvm) {
        this.hosts = hosts;
        this.jvm = jvm;
        this.resolvers = new DnsAddressResolverGroup(servers.apply(new DnsNameResolverBuilder())
                .datagramChannelType(Transports.datagramChannelClass())
                .socketChannelType(Transports.socketChannelClass().asSubclass(SocketChannel.class))
                .resolveCache(NoopDnsCache.INSTANCE)
                .cnameCache(NoopDnsCnameCache.INSTANCE)
                .authoritativeDnsServerCache(NoopAuthoritativeDnsServerCache.INSTANCE)
                .hostsFileEntriesResolver((name, types) -> null));
    }

    /** Uses the hosts file and the name servers of this machine. */
    static FreshNames ofThisMachine() {
        return with(() -> HostsFileEntriesProvider.parser().parseSilently());
    }

    /** Uses another hosts file. */
    static FreshNames with(Supplier<HostsFileEntriesProvider> hosts) {
        return new FreshNames(hosts, UnaryOperator.identity(), InetAddress::getAllByName);
    }

    /** Returns whether the host is a name, and no IP address. */
    static boolean isName(String host) {
        return !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host);
    }

    /** Returns the addresses that a name has at this moment, without asking the JVM. Fails if there is none. */
    CompletableFuture<List<InetAddress>> present(String name, EventExecutor loop) {
        CompletableFuture<List<InetAddress>> found = new CompletableFuture<>();
        try {
            HostsFileEntriesProvider file = hosts.get();
            String key = name.toLowerCase(Locale.ROOT);
            List<InetAddress> listed = new ArrayList<>(file.ipv4Entries().getOrDefault(key, List.of()));
            listed.addAll(file.ipv6Entries().getOrDefault(key, List.of()));
            if (!listed.isEmpty()) {
                return CompletableFuture.completedFuture(listed);
            }
            Future<List<InetSocketAddress>> answer =
                    resolvers.getResolver(loop).resolveAll(InetSocketAddress.createUnresolved(name, 0));
            answer.addListener(done -> {
                if (done.isSuccess()) {
                    found.complete(answer.getNow().stream()
                            .map(InetSocketAddress::getAddress)
                            .toList());
                } else {
                    found.completeExceptionally(done.cause());
                }
            });
        } catch (RuntimeException e) {
            found.completeExceptionally(e);
        }
        return found;
    }

    /** Returns the addresses to connect to. If the JVM knows none either, it fails with the name servers' reason. */
    CompletableFuture<List<InetAddress>> candidates(String name, EventExecutor loop) {
        CompletableFuture<List<InetAddress>> present = present(name, loop);
        return present.copy().orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).exceptionallyCompose(slowOrUnknown -> {
            CompletableFuture<List<InetAddress>> first = ofJvm(name).exceptionallyCompose(unknown -> present);
            present.thenAccept(first::complete);
            return first;
        });
    }

    private CompletableFuture<List<InetAddress>> ofJvm(String name) {
        CompletableFuture<List<InetAddress>> found = new CompletableFuture<>();
        CompletableFuture<List<InetAddress>> underWay = askedOfJvm.putIfAbsent(name, found);
        if (underWay != null) {
            return underWay;
        }
        Runnable lookUp = () -> {
            try {
                found.complete(List.of(jvm.addresses(name)));
            } catch (UnknownHostException | RuntimeException e) {
                found.completeExceptionally(e);
            } finally {
                askedOfJvm.remove(name);
            }
        };
        Thread asker = new Thread(ServingThreads.marked(lookUp), "sinkron-redis-resolver");
        asker.setDaemon(true);
        SystemPlatform.shared().start(asker);
        return found;
    }
}
