package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Cuts the stream into frames. A length out of range is refused as soon as its four bytes are there, so nothing is collected for it; until
 * {@link #admitted} the limit is that of a handshake. One a connection.
 */
final class FrameDecoder extends ByteToMessageDecoder {
    private final int maxLength;
    private final CRC32C crc = new CRC32C();
    private int limit = Frame.MAX_HANDSHAKE_LENGTH;

    FrameDecoder(int maxLength) {
        this.maxLength = maxLength;
    }

    /** The handshake is over: frames may be of full size. */
    void admitted() {
        limit = maxLength;
    }

    /** Returns the size of the buffer that holds an incomplete frame; 0 if there is none. */
    int heldBytes() {
        return internalBuffer().capacity();
    }

    /** Moves the beginning of the next frame to the front, or an endless stream would let the buffer grow to several reads. */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (internalBuffer().readerIndex() > 0 && internalBuffer().refCnt() == 1) {
            internalBuffer().discardReadBytes();
        }
        super.channelReadComplete(ctx);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws BadFrameException {
        if (in.readableBytes() < Frame.LENGTH_BYTES) {
            return;
        }
        int length = in.getInt(in.readerIndex());
        if (limit == Frame.MAX_HANDSHAKE_LENGTH && Tls.begins(in)) {
            throw new BadFrameException(QuietLog.WITH_TLS);
        }
        // planted: transport-01
        if (length < Frame.MIN_LENGTH || length > limit) {
            throw new BadFrameException("a frame's length is " + Integer.toUnsignedString(length) + ", allowed are "
                    + Frame.MIN_LENGTH + " to " + limit);
        }
        if (in.readableBytes() < Frame.LENGTH_BYTES + length) {
            return;
        }
        in.skipBytes(Frame.LENGTH_BYTES);
        int checksum = in.readInt();
        byte[] content = new byte[length - Frame.CHECKSUM_BYTES];
        in.readBytes(content);
        crc.reset();
        crc.update(content);
        if ((int) crc.getValue() != checksum) {
            throw new BadFrameException("a frame's checksum is wrong");
        }
        out.add(new Frame(content));
    }
}
