package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.sinkron.spi.Connection;
import io.sinkron.spi.VersionRange;
import org.jspecify.annotations.NullMarked;

/**
 * The handshake message between a client and a member. The client sends it in a {@link Frame#HELLO}, and the member
 * answers with its own, or refuses. It has the same header as the {@link Hello} between members, and can be extended in
 * the same way. Its magic number differs, so a member that doesn't support clients refuses it with
 * {@link Hello#FOREIGN}.
 *
 * @param messages the versions of the client protocol that the sender supports
 * @param cluster the cluster's name
 * @param member the name of the member that answers; empty from a client
 */
@NullMarked
record ClientHello(VersionRange messages, String cluster, String member) {
    /** The ASCII bytes of {@code SINKRON}, followed by the byte 1. */
    private static final long MAGIC = 0x53494E4B524F4E01L;

    /** The prefix of the reason for refusing a client of another cluster. Clients match it, so it must never change. */
    static final String OTHER_CLUSTER = "this node belongs to another cluster than ";

    static ClientHello of(Connection.Context context, String member) {
        return new ClientHello(context.codec().versions(), context.cluster(), member);
    }

    /** Returns whether the first frame in these bytes claims to be a client's handshake. */
    static boolean begins(ByteBuf bytes) {
        int body = Frame.LENGTH_BYTES + Frame.MIN_LENGTH;
        return bytes.readableBytes() >= body + Long.BYTES && bytes.getLong(bytes.readerIndex() + body) == MAGIC;
    }

    byte[] encode() {
        return Hello.begin(MAGIC, messages).text(cluster).text(member).toByteArray();
    }

    /**
     * Reads the other end's handshake.
     *
     * @throws BadFrameException if the frame is not a valid {@code ClientHello}, names another cluster, or has no
     *     version in common with this end; the exception's message may be sent to the other end
     */
    static ClientHello decode(Frame frame, Connection.Context own) throws BadFrameException {
        ClientHello hello = Hello.decode(
                frame,
                MAGIC,
                own.codec().versions(),
                (messages, in) -> new ClientHello(messages, in.text(), in.text()));
        if (!hello.cluster.equals(own.cluster())) {
            throw new BadFrameException(OTHER_CLUSTER + "'" + hello.cluster + "'");
        }
        return hello;
    }

    /** Returns the highest message version that both ends support. */
    int agreed(Connection.Context own) {
        return messages.common(own.codec().versions()).orElseThrow();
    }
}
