package io.sinkron.transport.netty;

import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.resolver.HostsFileEntriesProvider;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import io.sinkron.logging.Log;
import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Resolves host names without the JVM's DNS cache, which keeps an address for 30 s or forever, and a failed lookup for
 * 10 s. A library must not change those JVM-wide settings, so this class reads the hosts file and queries the name
 * servers itself. Lookups block, and must not run on an I/O thread. Thread-safe.
 */
@NullMarked
final class Names {
    private static final Log LOG = Log.of(Names.class);
    private static final long PATIENCE_MILLIS = 1_000;
    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private final Loops loops;
    private final UnaryOperator<DnsNameResolverBuilder> servers;

    /** @param servers configures which name servers to query; the identity function selects this machine's */
    Names(Loops loops, UnaryOperator<DnsNameResolverBuilder> servers) {
        this.loops = loops;
        this.servers = servers;
    }

    /** Whether the host is an unresolved name, and not an IP address. */
    static boolean isName(InetSocketAddress address) {
        String host = address.getHostString();
        return address.isUnresolved() && !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host);
    }

    /**
     * Returns the addresses to try, in order. Normally that is only the address from the JVM's resolver. A retry also
     * looks the name up without a cache. If that result doesn't include the JVM's address, its first address is tried
     * first. The JVM's resolver is always used because it has sources that this class lacks, such as mDNS or the
     * resolver of a VPN.
     *
     * @param isRetry whether this is a later attempt to connect; the first attempt uses only the JVM's resolver
     */
    List<InetSocketAddress> candidates(InetSocketAddress asked, boolean isRetry) {
        List<InetSocketAddress> found = new ArrayList<>();
        List<InetAddress> present = isRetry && isName(asked) ? present(asked.getHostString()) : List.of();
        InetSocketAddress cached = new InetSocketAddress(asked.getHostString(), asked.getPort());
        if (!present.isEmpty() && !present.contains(cached.getAddress())) {
            found.add(new InetSocketAddress(present.get(0), asked.getPort()));
        }
        if (!cached.isUnresolved()) {
            found.add(cached);
        }
        return found;
    }

    /** Returns all addresses of a name: the freshly resolved ones in random order, then any others from the JVM. */
    List<InetSocketAddress> all(InetSocketAddress asked) {
        Set<InetAddress> found = new LinkedHashSet<>(shuffled(present(asked.getHostString())));
        try {
            found.addAll(shuffled(List.of(InetAddress.getAllByName(asked.getHostString()))));
        } catch (UnknownHostException e) {
            LOG.debug("The JVM knows no address of {}", asked.getHostString());
        }
        return found.stream()
                .map(host -> new InetSocketAddress(host, asked.getPort()))
                .toList();
    }

    private static List<InetAddress> shuffled(List<InetAddress> addresses) {
        List<InetAddress> copy = new ArrayList<>(addresses);
        Collections.shuffle(copy);
        return copy;
    }

    /** Resolves a name without any cache. Returns an empty list if no address is found within a second. */
    List<InetAddress> present(String name) {
        try {
            return askFileAndServers(name);
        } catch (LinkageError unfit) {
            if (HAS_WARNED.compareAndSet(false, true)) {
                LOG.warn(
                        "Cannot query DNS directly, so the JVM's DNS cache is used, and a member's new address"
                                + " may be noticed late: {}",
                        QuietLog.describe(unfit));
            }
            return List.of();
        }
    }

    private List<InetAddress> askFileAndServers(String name) {
        // If this property is set, the JVM resolves names only from that file, so do the same.
        String onlyFile = System.getProperty("jdk.net.hosts.file");
        HostsFileEntriesProvider hosts = onlyFile == null
                ? HostsFileEntriesProvider.parser().parseSilently()
                : HostsFileEntriesProvider.parser().parseSilently(new File(onlyFile));
        String key = name.toLowerCase(Locale.ROOT);
        List<InetAddress> listed = new ArrayList<>(hosts.ipv4Entries().getOrDefault(key, List.of()));
        listed.addAll(hosts.ipv6Entries().getOrDefault(key, List.of()));
        return listed.isEmpty() && onlyFile == null ? askServers(name) : listed;
    }

    /** Queries the name servers. Each query creates a new resolver, so that nothing is cached. */
    private List<InetAddress> askServers(String name) {
        try (DnsNameResolver resolver = servers.apply(
                        new DnsNameResolverBuilder(loops.group().next()))
                .datagramChannelType(loops.isEpoll() ? EpollDatagramChannel.class : NioDatagramChannel.class)
                .hostsFileEntriesResolver((host, types) -> null)
                .queryTimeoutMillis(PATIENCE_MILLIS)
                .build()) {
            Future<List<InetAddress>> answer = resolver.resolveAll(name);
            return answer.await(PATIENCE_MILLIS) && answer.isSuccess() ? answer.getNow() : List.of();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return List.of();
        } catch (RuntimeException e) {
            LOG.debug("The name servers can't be asked for {}", name, e);
            return List.of();
        }
    }
}
