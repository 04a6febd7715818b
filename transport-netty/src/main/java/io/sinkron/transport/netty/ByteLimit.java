package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the total bytes that a member accepts from a client during their handshake. Without it, Netty's TLS handler
 * would buffer any amount of input while another thread computes a handshake step. Each connection has its own
 * instance, which is removed when the handshake has succeeded.
 */
@NullMarked
final class ByteLimit extends ChannelInboundHandlerAdapter {
    /** Leaves room for the longest chain of certificates that the JDK accepts by default, which is 32 KiB. */
    static final int MAX_BYTES = 64 * 1024;

    private long receivedBytes;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws BadFrameException {
        ByteBuf bytes = (ByteBuf) message;
        receivedBytes += bytes.readableBytes();
        if (receivedBytes > MAX_BYTES) {
            bytes.release();
            throw new BadFrameException("protocol error: received a handshake of more than " + MAX_BYTES + " bytes");
        }
        ctx.fireChannelRead(bytes);
    }
}
