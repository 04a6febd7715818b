package io.sinkron.transport.netty.memory;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.nio.channels.ClosedChannelException;

/**
 * Passes outgoing bytes to the socket in small pieces, and holds the rest back while 64 KiB or more are still
 * unwritten. This saves direct memory, into which Netty immediately copies everything that it is given. The remaining
 * bytes wait in this handler, and still count towards the channel's writability.
 *
 * <p>A failed write closes the channel, because bytes are then missing from the stream. Netty closes the channel by
 * itself only if the socket has failed, and not if TLS was shut down or memory ran out.
 *
 * <p>Each connection has its own instance, which is placed between the TLS handler and the handlers that write.
 */
@SuppressWarnings("FutureReturnValueIgnored") // each write has a promise of its own
public final class PacedWrites extends ChannelOutboundHandlerAdapter {
    private static final int PIECE_BYTES = 32 * 1024;
    private static final int PORTION_BYTES = 2 * PIECE_BYTES;

    @SuppressWarnings("NullAway.Init") // Netty calls handlerAdded first
    private PendingWriteQueue waiting;

    /** The number of bytes that were passed down the pipeline, but have not been written to the socket yet. */
    private int passedBytes;

    private boolean isPassing;

    /** Creates the handler of one connection. */
    public PacedWrites() {}

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        waiting = new PendingWriteQueue(ctx);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        waiting.removeAndFailAll(new ClosedChannelException());
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        ByteBuf bytes = (ByteBuf) message;
        while (bytes.readableBytes() > PIECE_BYTES) {
            waiting.add(bytes.readRetainedSlice(PIECE_BYTES), ctx.newPromise());
        }
        waiting.add(bytes, promise.unvoid());
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        // Guard against re-entry: a write can complete during the flush, and its listener calls this method again.
        if (isPassing) {
            return;
        }
        isPassing = true;
        try {
            while (mayPass()) {
                while (mayPass()) {
                    passNext(ctx);
                }
                ctx.flush();
            }
        } finally {
            isPassing = false;
        }
    }

    private boolean mayPass() {
        return passedBytes < PORTION_BYTES && !waiting.isEmpty();
    }

    private void passNext(ChannelHandlerContext ctx) {
        int size = ((ByteBuf) waiting.current()).readableBytes();
        passedBytes += size;
        waiting.removeAndWrite().addListener(written -> {
            passedBytes -= size;
            if (written.isSuccess()) {
                flush(ctx);
            } else {
                ctx.close();
                waiting.removeAndFailAll(written.cause());
            }
        });
    }
}
