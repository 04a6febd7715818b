package io.sinkron.transport.netty;

import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the addresses at which a client's last handshake got no prompt answer, so that they are tried last. DNS may
 * keep returning the addresses of dead machines. Thread-safe.
 */
@NullMarked
final class SilentAddresses {
    private static final int MAX = 256;

    private final Set<InetSocketAddress> silent = new LinkedHashSet<>();

    synchronized void add(InetSocketAddress address) {
        if (silent.add(address) && silent.size() > MAX) {
            silent.remove(silent.iterator().next());
        }
    }

    synchronized void remove(InetSocketAddress address) {
        silent.remove(address);
    }

    /** Returns the addresses with the silent ones at the end. */
    synchronized List<InetSocketAddress> inOrder(List<InetSocketAddress> addresses) {
        return addresses.stream().sorted(Comparator.comparing(silent::contains)).toList();
    }
}
