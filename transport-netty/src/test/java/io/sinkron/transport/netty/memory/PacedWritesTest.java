package io.sinkron.transport.netty.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Random;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;

class PacedWritesTest {
    private final ByteArrayOutputStream handedOn = new ByteArrayOutputStream();
    private final ArrayDeque<ChannelPromise> untaken = new ArrayDeque<>();
    private final EmbeddedChannel channel = new EmbeddedChannel(new FullSocket(), new PacedWrites());

    /** Completes no write by itself. */
    private final class FullSocket extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            handedOn.writeBytes(ByteBufUtil.getBytes((ByteBuf) message));
            ((ByteBuf) message).release();
            untaken.add(promise);
        }
    }

    @Test
    void aFullSocketGetsOnePortionAndTheRestInOrderLater() {
        byte[] bytes = new byte[1_000_000];
        new Random(1).nextBytes(bytes);
        ChannelFuture first = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes, 0, 999_000));
        ChannelFuture second = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes, 999_000, 1_000));
        assertEquals(64 * 1024, handedOn.size());
        assertFalse(channel.isWritable(), "the bytes that wait count");
        assertFalse(first.isDone());
        while (!untaken.isEmpty()) {
            assertTrue(untaken.size() <= 3);
            assertTrue(untaken.remove().trySuccess());
        }
        assertArrayEquals(bytes, handedOn.toByteArray());
        assertTrue(first.isSuccess() && second.isSuccess() && channel.isWritable());
    }

    @Test
    void aFailedWriteClosesTheChannelAndFreesTheRest() {
        ByteBuf bytes = Unpooled.wrappedBuffer(new byte[1_000_000]);
        ChannelFuture written = channel.writeAndFlush(bytes);
        assertTrue(untaken.remove().tryFailure(new SSLException("SSLEngine closed already")));
        assertFalse(channel.isOpen());
        assertTrue(written.isDone() && !written.isSuccess());
        assertEquals(0, bytes.refCnt());
    }
}
