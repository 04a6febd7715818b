package io.sinkron.transport.inmemory;

import io.sinkron.NodeId;
import io.sinkron.spi.Message;
import io.sinkron.spi.Message.Lane;
import io.sinkron.spi.VersionRange;

/**
 * A message under way.
 *
 * @param cluster the sender's cluster
 * @param clusterId its random id, 0 if the sender doesn't know it yet
 * @param versions the versions of the format that the sender knows
 * @param version the one that the message is written in
 * @param from the sender
 * @param incarnation which start of the sender
 * @param lane which stream it travels in
 * @param message what it said; null if {@code encoded} is set, or this {@link #isLast}
 * @param encoded what it said, in bytes; null if {@code message} is set, or this {@link #isLast}
 */
record Envelope(
        String cluster,
        long clusterId,
        VersionRange versions,
        int version,
        NodeId from,
        long incarnation,
        Lane lane,
        Message message,
        byte[] encoded) {
    /** Whether this is no message, but the sign that the sender has closed its transport. */
    boolean isLast() {
        return message == null && encoded == null;
    }
}
