package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Cuts the stream of one connection into frames. A length out of range is refused as soon as its four bytes are there,
 * so nothing is collected for it. Until {@link #admitted} the limit is that of a handshake.
 *
 * <p>Each read is copied to the heap at once, so an incomplete frame holds no direct memory. The frame's array grows
 * with the bytes that arrive, and not with the length that the sender announces. Only a length that an earlier
 * frame has reached is allocated at once.
 */
final class FrameDecoder extends ByteToMessageDecoder {
    private static final byte[] NOTHING = new byte[0];

    private final int maxLength;
    private final CRC32C crc = new CRC32C();
    private int limit = Frame.MAX_HANDSHAKE_LENGTH;

    /** The length and the checksum of the present frame, as far as they have arrived. */
    private final ByteBuffer header = ByteBuffer.allocate(Frame.LENGTH_BYTES + Frame.CHECKSUM_BYTES);

    private byte[] content = NOTHING;
    private int arrivedBytes;
    private int longestBytes;

    /** After a bad frame nothing tells where the next one begins, so the rest of the stream is dropped. */
    private boolean isBroken;

    FrameDecoder(int maxLength) {
        this.maxLength = maxLength;
    }

    /** The handshake is over: frames may be of full size. */
    void admitted() {
        limit = maxLength;
    }

    /** Returns the memory that an incomplete frame holds; 0 if there is none. */
    int heldBytes() {
        return header.position() + content.length;
    }

    /** Closes the connection when the other end has ended TLS. Netty leaves the socket open then. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslCloseCompletionEvent ended && ended.isSuccess()) {
            ctx.close();
        }
        super.userEventTriggered(ctx, event);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws BadFrameException {
        if (isBroken) {
            in.skipBytes(in.readableBytes());
            return;
        }
        while (header.hasRemaining() && in.isReadable()) {
            header.put(in.readByte());
            if (header.position() == Frame.LENGTH_BYTES) {
                checkLength(header.getInt(0));
            }
        }
        if (!header.hasRemaining() && collect(in, header.getInt(0) - Frame.CHECKSUM_BYTES)) {
            out.add(finish());
        }
    }

    private void checkLength(int length) throws BadFrameException {
        if (limit == Frame.MAX_HANDSHAKE_LENGTH && Tls.begins(header.get(0), header.get(1))) {
            throw broken(QuietLog.WITH_TLS);
        }
        // planted: transport-01
        if (length < Frame.MIN_LENGTH || length > limit) {
            throw broken("a frame's length is " + Integer.toUnsignedString(length) + ", but must be between "
                    + Frame.MIN_LENGTH + " and " + limit + "; the other end may not be a Sinkron node");
        }
    }

    /** Copies what belongs to the present frame, and returns whether its content is complete. */
    private boolean collect(ByteBuf in, int contentBytes) {
        int taken = Math.min(in.readableBytes(), contentBytes - arrivedBytes);
        if (arrivedBytes + taken > content.length) {
            long trusted = Math.max(longestBytes, 2L * (arrivedBytes + taken));
            content = Arrays.copyOf(content, (int) Math.min(contentBytes, trusted));
        }
        in.readBytes(content, arrivedBytes, taken);
        arrivedBytes += taken;
        return arrivedBytes == contentBytes;
    }

    private Frame finish() throws BadFrameException {
        crc.reset();
        crc.update(content);
        if ((int) crc.getValue() != header.getInt(Frame.LENGTH_BYTES)) {
            throw broken("a frame's checksum is wrong; if this repeats, check the network for corrupted data");
        }
        Frame frame = new Frame(content);
        longestBytes = Math.max(longestBytes, content.length);
        header.clear();
        content = NOTHING;
        arrivedBytes = 0;
        return frame;
    }

    private BadFrameException broken(String reason) {
        isBroken = true;
        return new BadFrameException(reason);
    }
}
