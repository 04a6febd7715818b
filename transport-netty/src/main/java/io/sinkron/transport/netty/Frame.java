package io.sinkron.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The shape of everything on the wire, integers big-endian:
 *
 * <pre>
 *   length  4 bytes: how many follow, 5 to the limit
 *   crc32c  4 bytes: of kind and body
 *   kind    1 byte
 *   body    the rest; of a message: the group (a varint, always 0 today) and the message's own bytes
 * </pre>
 *
 * @param content kind and body
 */
record Frame(byte[] content) {
    static final byte HELLO = 1;
    static final byte WELCOME = 2;
    static final byte REFUSED = 3;
    static final byte MESSAGE = 4;
    static final byte PING = 5;
    /** Answers a ping. With a body it answers none, and says that a long frame is still arriving. */
    static final byte PONG = 6;
    /** Refuses a start of a node; the body is the number of the latest one that is known, 8 bytes. */
    static final byte OUTNUMBERED = 7;
    /** A part of a long message between a client and a member; the body is the multiplexer's tag and the bytes. */
    static final byte PIECE = 8;
    /** Answers the frames of a client's connection; the body is the group, a number of bytes and a time, 8 bytes each. */
    static final byte ACKNOWLEDGEMENT = 9;

    /** The id of the only group. Each message has it, so that more groups can share a connection later. */
    static final byte GROUP = 0;

    static final int LENGTH_BYTES = 4;
    static final int CHECKSUM_BYTES = 4;
    /** The least that a length may be: a checksum and a kind. */
    static final int MIN_LENGTH = CHECKSUM_BYTES + 1;
    /** The overhead of a message on the wire, in bytes. */
    static final int MESSAGE_OVERHEAD = LENGTH_BYTES + MIN_LENGTH + 1;
    /** The largest frame before a connection is admitted. */
    static final int MAX_HANDSHAKE_LENGTH = 4096;

    byte kind() {
        return content[0];
    }

    ByteBuffer body() {
        return ByteBuffer.wrap(content, 1, content.length - 1);
    }

    /** Returns the message's own bytes, of a frame of that kind. */
    ByteBuffer message() throws BadFrameException {
        ByteBuffer body = body();
        if (!body.hasRemaining() || body.get() != GROUP) {
            throw new BadFrameException("protocol error: received a message for a Raft group other than " + GROUP);
        }
        return body;
    }

    /** Returns the size of the longest message that fits into a frame of this length. */
    static long maxMessageBytes(int maxLength) {
        return maxLength - MIN_LENGTH - 1;
    }

    /** Returns whether a connection's first four bytes are the length of a handshake's frame. */
    static boolean beginsHandshake(ByteBuf first) {
        int length = first.getInt(first.readerIndex());
        return length >= MIN_LENGTH && length <= MAX_HANDSHAKE_LENGTH;
    }

    /** A frame of the connection itself: handshake or keep-alive. */
    static ByteBuf control(ByteBufAllocator allocator, byte kind, byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(kind);
        crc.update(body);
        ByteBuf out = allocator.buffer(LENGTH_BYTES + MIN_LENGTH + body.length);
        out.writeInt(MIN_LENGTH + body.length);
        out.writeInt((int) crc.getValue());
        return out.writeByte(kind).writeBytes(body);
    }

    /** Writes what comes before the rest of a body whose first byte is {@code first}. It reads the rest to its end. */
    static void writeHeader(ByteBuf out, CRC32C crc, byte kind, byte first, ByteBuffer rest) {
        out.writeInt(MIN_LENGTH + 1 + rest.remaining());
        crc.reset();
        crc.update(kind);
        crc.update(first);
        crc.update(rest);
        out.writeInt((int) crc.getValue());
        out.writeByte(kind).writeByte(first);
    }
}
