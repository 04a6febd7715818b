package io.sinkron.examples.api;

import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.examples.http.HostNames;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Decides whether this node can call another member's HTTP API. It makes no DNS lookups, because they may block. */
@NullMarked
final class MemberApis {
    private MemberApis() {}

    /** Whether a member is live and has an HTTP address at which this node can reach it. */
    static boolean canAsk(ClusterMember member, ClusterService cluster) {
        String own = cluster.members().stream()
                .filter(each -> each.id().equals(cluster.self()))
                .map(ClusterMember::address)
                .findFirst()
                .orElse("");
        return member.live() && leadsTo(Api.http(member), member.address(), own);
    }

    /**
     * Whether this node can reach a member at that member's HTTP address. The default address is a loopback address,
     * which works only if both are on the same machine.
     *
     * @param itsTransport the address at which that member listens for other members
     * @param ownTransport the corresponding address of this node; empty for a client
     */
    static boolean leadsTo(String http, String itsTransport, String ownTransport) {
        boolean isSameMachine = isLoopback(itsTransport) || host(itsTransport).equals(host(ownTransport));
        return !http.isEmpty() && (isSameMachine || !isLoopback(http));
    }

    private static boolean isLoopback(String address) {
        return HostNames.isLoopback(host(address));
    }

    private static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':'))).toLowerCase(Locale.ROOT);
    }
}
