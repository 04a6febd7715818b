package io.sinkron.redis;

import io.lettuce.core.protocol.CommandEncoder;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.stream.ChunkedStream;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes Lettuce keep commands and answers on the heap. By default it holds each of them whole in direct memory, of
 * which a container may have only 10 MiB. Here only the piece that a socket reads or writes is in direct memory. If
 * even that allocation fails, a {@link Finding} reports it. Thread-safe.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // a channel reports its failures to its handlers
final class RedisBuffers implements NettyCustomizer {
    /** How long the finding stays after the last failure. */
    static final Duration LISTED = Duration.ofMinutes(5);

    private static final int PIECE_BYTES = 32 * 1024;

    private record Shortage(String reason, long atNanos) {}

    private final HeapFirst allocator = new HeapFirst();
    private final LongSupplier nanos;
    private volatile @Nullable Shortage shortage;

    /**
     * Creates the customizer.
     *
     * @param nanos the monotonic clock, which decides when the finding expires
     */
    RedisBuffers(LongSupplier nanos) {
        this.nanos = nanos;
    }

    @Override
    public void afterBootstrapInitialized(Bootstrap bootstrap) {
        bootstrap.option(ChannelOption.ALLOCATOR, allocator);
    }

    @Override
    public void afterChannelInitialized(Channel channel) {
        channel.pipeline().replace(CommandEncoder.class, "encoder", new CommandEncoder(false));
        channel.pipeline().addBefore("encoder", "pieces", new Pieces());
    }

    /** Returns a finding if direct memory has run out lately. */
    List<Finding> findings() {
        Shortage last = shortage;
        return last == null || nanos.getAsLong() - last.atNanos() >= LISTED.toNanos()
                ? List.of()
                : List.of(FindingCode.DIRECT_MEMORY_FULL.finding(
                        "a connection to Redis got no direct memory (-XX:MaxDirectMemorySize): " + last.reason()));
    }

    /** Allocates heap buffers, unless a socket asks for a direct one. */
    private final class HeapFirst extends AbstractByteBufAllocator {
        HeapFirst() {
            super(false);
        }

        @Override
        protected ByteBuf newHeapBuffer(int capacity, int maxCapacity) {
            return UnpooledByteBufAllocator.DEFAULT.heapBuffer(capacity, maxCapacity);
        }

        @Override
        protected ByteBuf newDirectBuffer(int capacity, int maxCapacity) {
            try {
                // Share the pool that Sinkron's Netty transport uses by default.
                return PooledByteBufAllocator.DEFAULT.directBuffer(capacity, maxCapacity);
            } catch (OutOfMemoryError e) {
                shortage = new Shortage(String.valueOf(e.getMessage()), nanos.getAsLong());
                throw e;
            }
        }

        @Override
        public boolean isDirectBufferPooled() {
            return PooledByteBufAllocator.DEFAULT.isDirectBufferPooled();
        }
    }

    /**
     * Writes long commands in pieces, as the socket has room for them. It also closes the connection after a failed
     * write or when the peer ends TLS, because Netty would leave it open.
     */
    private static final class Pieces extends ChunkedWriteHandler {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) throws Exception {
            Object paced = message instanceof ByteBuf bytes && bytes.readableBytes() > PIECE_BYTES
                    ? new ChunkedStream(new ByteBufInputStream(bytes, true), PIECE_BYTES)
                    : message;
            super.write(ctx, paced, promise.unvoid().addListener(ChannelFutureListener.CLOSE_ON_FAILURE));
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof SslCloseCompletionEvent ended && ended.isSuccess()) {
                ctx.close();
            }
            ctx.fireUserEventTriggered(event);
        }
    }
}
