package io.sinkron.examples.cli;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.examples.server.HostPort;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The nodes of a cluster as an option: {@code n1=127.0.0.1:7401,n2=127.0.0.1:7402}. Immutable.
 *
 * @param addresses by the nodes' names
 */
record Peers(SortedMap<NodeId, HostPort> addresses) {

    /** Takes an immutable copy. */
    Peers {
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    }

    /** @throws IllegalArgumentException if the text is no such list */
    static Peers parse(String text) {
        SortedMap<NodeId, HostPort> addresses = new TreeMap<>();
        for (String written : OptionValues.bare(text).split("\\s*[,\\n]\\s*")) {
            String part = OptionValues.bare(written);
            int equals = part.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException("'" + part + "' is not of the form ID=HOST:PORT");
            }
            NodeId id = NodeId.of(part.substring(0, equals).strip());
            HostPort address = HostPort.parse(part.substring(equals + 1).strip());
            if (address.port() == 0) {
                throw new IllegalArgumentException("'" + part + "' has no port");
            }
            if (addresses.containsValue(address)) {
                throw new IllegalArgumentException("the address " + address + " appears twice");
            }
            if (addresses.put(id, address) != null) {
                throw new IllegalArgumentException("the node '" + id + "' appears twice");
            }
        }
        if (addresses.isEmpty() || addresses.size() > Configuration.MAX_VOTERS) {
            throw new IllegalArgumentException(addresses.size() + " nodes are listed, but there must be between 1 and "
                    + Configuration.MAX_VOTERS);
        }
        return new Peers(addresses);
    }
}
