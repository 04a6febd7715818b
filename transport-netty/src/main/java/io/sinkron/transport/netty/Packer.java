package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.sinkron.transport.netty.memory.PacedWrites;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Turns messages into frames and writes them to a channel, many small ones in one buffer, large ones in several, so that a slow connection
 * shows its progress. Each connection has its own; all on the channel's event loop.
 */
final class Packer {
    /** The most bytes in one buffer. A buffer is on the heap until the socket is ready for it; see {@link PacedWrites}. */
    private static final int CHUNK_BYTES = 32 * 1024;
    /** Messages below this size are copied into the chunk; larger ones are written without a copy. */
    private static final int COPY_BYTES = 16 * 1024;

    private final Channel channel;
    private final LongConsumer written;
    private final Runnable progress;
    private final CRC32C crc = new CRC32C();
    private ByteBuf chunk;
    private boolean flushing;

    /**
     * @param written called with the number of bytes that were freed, because the socket took them or the connection broke
     * @param progress is called when a socket that was full takes more, which proves that the other end reads; that a socket with room takes
     *     something proves nothing
     */
    Packer(Channel channel, LongConsumer written, Runnable progress) {
        this.channel = channel;
        this.written = written;
        this.progress = progress;
        channel.pipeline().addLast(new PacedWrites());
    }

    /** @param waitingBytes about how much is to be written, this message and those after it */
    void add(byte[] message, long waitingBytes) {
        add(Frame.MESSAGE, Frame.GROUP, message, 0, message.length, waitingBytes);
    }

    /** Adds a frame whose body is the byte {@code first} and a part of an array. */
    void add(byte kind, byte first, byte[] bytes, int offset, int size, long waitingBytes) {
        boolean copies = size <= COPY_BYTES;
        int needed = Frame.MESSAGE_OVERHEAD + (copies ? size : 0);
        if (chunk != null && chunk.writableBytes() < needed) {
            writeChunk();
        }
        if (chunk == null) {
            int capacity = copies ? (int) Math.min(CHUNK_BYTES, Math.max(needed, waitingBytes)) : needed;
            chunk = Unpooled.wrappedBuffer(new byte[capacity]).clear();
        }
        Frame.writeHeader(chunk, crc, kind, first, ByteBuffer.wrap(bytes, offset, size));
        if (copies) {
            chunk.writeBytes(bytes, offset, size);
            return;
        }
        writeChunk();
        for (int from = 0; from < size; from += CHUNK_BYTES) {
            int length = Math.min(CHUNK_BYTES, size - from);
            write(Unpooled.wrappedBuffer(bytes, offset + from, length));
        }
    }

    /** Writes what is left and lets the socket have it all. */
    void flush() {
        if (chunk != null) {
            writeChunk();
        }
        // A flush may make the channel writable, and so lead to another one inside of it.
        boolean outer = flushing;
        flushing = true;
        channel.flush();
        flushing = outer;
    }

    private void writeChunk() {
        ByteBuf full = chunk;
        chunk = null;
        write(full);
    }

    private void write(ByteBuf bytes) {
        int size = bytes.readableBytes();
        channel.write(bytes).addListener(done -> {
            written.accept(size);
            if (done.isSuccess() && !flushing) {
                progress.run();
            }
        });
    }
}
