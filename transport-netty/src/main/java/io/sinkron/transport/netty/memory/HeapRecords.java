package io.sinkron.transport.netty.memory;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.SslHandler;

/**
 * Makes Netty's TLS handler buffer incomplete TLS records on the heap. Otherwise each connection that has received part
 * of a record would retain the whole direct buffer of its last read.
 */
public final class HeapRecords {
    private HeapRecords() {}

    /**
     * Configures a handler that has not read anything yet.
     *
     * @param tls the handler
     * @return the same handler
     */
    public static SslHandler in(SslHandler tls) {
        tls.setCumulator(HeapRecords::join);
        return tls;
    }

    private static ByteBuf join(ByteBufAllocator unused, ByteBuf held, ByteBuf read) {
        try {
            ByteBuf joined = Unpooled.wrappedBuffer(new byte[held.readableBytes() + read.readableBytes()]);
            return joined.clear().writeBytes(held).writeBytes(read);
        } finally {
            held.release();
            read.release();
        }
    }
}
