package io.sinkron.transport.netty;

import io.sinkron.NodeId;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message.Lane;
import io.sinkron.spi.Transport;
import io.sinkron.spi.VersionRange;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import java.net.InetSocketAddress;

/**
 * The handshake: the node that opens a connection sends its name, its address, the intended receiver and the connection's lane; the other node answers
 * in the same form or refuses. Magic and the ranges of versions come first; both sides settle on the highest version that both know, of the framing and of the messages apart.
 * The speaker can't know what the other one reads, so the rest only ever grows: a later version appends, and a reader passes over what comes behind the parts that it knows.
 *
 * @param messages the versions of messages that the speaker knows
 * @param cluster the cluster's name
 * @param clusterId its random id, 0 if the node doesn't know it yet
 * @param from the sender
 * @param incarnation which start of it
 * @param listensAt where the sender listens, unresolved; the host is empty if it listens on all addresses and no name was configured, the port is 0 if unknown
 * @param to the intended receiver
 * @param reachedAt the address that the speaker has connected to; port 0 in an answer
 * @param lane what the connection carries
 */
record Hello(
        VersionRange messages,
        String cluster,
        long clusterId,
        NodeId from,
        long incarnation,
        InetSocketAddress listensAt,
        NodeId to,
        InetSocketAddress reachedAt,
        Lane lane) {
    /**
     * The versions of frames and handshake that this release speaks. Before version 5 a node named one version instead of a range, and was refused by all others.
     */
    static final VersionRange FRAMING = new VersionRange(5, 5);

    /** No address. */
    static final InetSocketAddress NOWHERE = InetSocketAddress.createUnresolved("", 0);

    /** The refusal of another magic number. Clients know a member of release 0.1.0 by this text. */
    static final String FOREIGN = "this is not a handshake of Sinkron";

    /** {@code SINKRON} and a zero. */
    private static final long MAGIC = 0x53494E4B524F4E00L;

    private static final int MAX_HOST_LENGTH = 255;
    private static final int MAX_PORT = 65_535;
    private static final int CONTROL = 1;
    private static final int DATA = 2;
    private static final int BULK = 3;

    static Hello of(Wiring wiring, NodeId to, InetSocketAddress reachedAt, Lane lane) {
        Transport.Context context = wiring.context();
        return new Hello(
                context.codec().versions(),
                context.cluster(),
                wiring.identity().own(),
                context.self(),
                wiring.incarnation().get(),
                wiring.listensAt().get(),
                to,
                reachedAt,
                lane);
    }

    /** The same of a node that has learned which cluster it belongs to. */
    Hello in(long id) {
        return new Hello(messages, cluster, id, from, incarnation, listensAt, to, reachedAt, lane);
    }

    byte[] encode() {
        WireWriter out = begin(MAGIC, messages);
        out.text(cluster).fixed64(clusterId).node(from).varint(incarnation);
        write(out, listensAt);
        out.node(to);
        write(out, reachedAt);
        return out.varint(number(lane)).toByteArray();
    }

    /** Writes what every handshake begins with. */
    static WireWriter begin(long magic, VersionRange messages) {
        WireWriter out = new WireWriter();
        out.fixed64(magic);
        write(out, FRAMING);
        write(out, messages);
        return out;
    }

    private static void write(WireWriter out, VersionRange versions) {
        out.varint(versions.min()).varint(versions.max());
    }

    private static VersionRange readVersions(WireReader in) throws MalformedMessageException {
        int min = (int) in.varint("version", 1, Integer.MAX_VALUE);
        return new VersionRange(min, (int) in.varint("version", min, Integer.MAX_VALUE));
    }

    private static void write(WireWriter out, InetSocketAddress address) {
        out.text(address.getHostString()).varint(address.getPort());
    }

    private static InetSocketAddress readAddress(WireReader in) throws MalformedMessageException {
        String host = in.text();
        if (host.length() > MAX_HOST_LENGTH) {
            throw in.malformed("a host's name has " + host.length() + " characters, but at most " + MAX_HOST_LENGTH
                    + " are allowed");
        }
        return InetSocketAddress.createUnresolved(host, (int) in.varint("port", 0, MAX_PORT));
    }

    /**
     * Reads the peer's handshake.
     *
     * @param known the versions of messages that this node knows
     * @throws BadFrameException if the input is no handshake, or both sides have no common version; the message may be sent to the peer
     */
    static Hello decode(Frame frame, VersionRange known) throws BadFrameException {
        return decode(
                frame,
                MAGIC,
                known,
                (messages, in) -> new Hello(
                        messages,
                        in.text(),
                        in.fixed64(),
                        in.node(),
                        in.varint("incarnation", 1, Long.MAX_VALUE),
                        readAddress(in),
                        in.node(),
                        readAddress(in),
                        lane(in.varint("lane", CONTROL, BULK))));
    }

    /** Reads the part of a handshake after the versions. */
    interface Rest<T> {
        T read(VersionRange messages, WireReader in) throws MalformedMessageException;
    }

    /** Checks what every handshake begins with, and reads the rest. */
    static <T> T decode(Frame frame, long magic, VersionRange known, Rest<T> rest) throws BadFrameException {
        try {
            WireReader in = new WireReader(frame.body());
            if (in.fixed64() != magic) {
                throw new BadFrameException(FOREIGN);
            }
            VersionRange framing = readVersions(in);
            compare("frames", framing, FRAMING);
            VersionRange messages = readVersions(in);
            compare("messages", messages, known);
            T hello = rest.read(messages, in);
            if (framing.max() <= FRAMING.max()) {
                in.end();
            }
            return hello;
        } catch (MalformedMessageException e) {
            throw new BadFrameException("the handshake is malformed: " + e.getMessage());
        }
    }

    /** The version of the messages between the speaker and this node, which knows these: the highest that both know. */
    int agreed(VersionRange known) {
        return messages.common(known).orElseThrow();
    }

    /** Returns whether this handshake matches the expected peer, this node and the lane. */
    boolean isBetween(Transport.Context context, NodeId peer, Lane expected) {
        return cluster.equals(context.cluster()) && from.equals(peer) && to.equals(context.self()) && lane == expected;
    }

    private static int number(Lane lane) {
        return switch (lane) {
            case CONTROL -> CONTROL;
            case DATA -> DATA;
            case BULK -> BULK;
        };
    }

    /** Of a number that was checked. */
    private static Lane lane(long number) {
        return number == CONTROL ? Lane.CONTROL : number == DATA ? Lane.DATA : Lane.BULK;
    }

    private static void compare(String what, VersionRange theirs, VersionRange ours) throws BadFrameException {
        if (theirs.common(ours).isEmpty()) {
            throw new BadFrameException("the two nodes run incompatible releases of Sinkron: in their handshake, "
                    + what + " of version " + theirs + " were offered, but only " + ours
                    + " are accepted. Clients need 0.7.0 or later. To upgrade from 0.8.0 or older, stop all members"
                    + " first, or go through 1.1.0");
        }
    }
}
