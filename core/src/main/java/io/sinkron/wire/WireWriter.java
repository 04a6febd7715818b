package io.sinkron.wire;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.FeatureLevel;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Writes the primitives of the binary format into a growing array: unsigned LEB128 varints, zig-zag for signed numbers,
 * big-endian for fixed ones, and a varint length before bytes, texts and lists. Long bytes stay out of that array, so
 * that they are copied only once, into the result. Not thread-safe; reusable after {@link #reset}.
 */
public final class WireWriter {
    private static final int MAX_BYTES = Integer.MAX_VALUE - 8;
    private static final int LONG_BYTES = 512;

    /** Long bytes, and the position in the buffer at which they belong. */
    private record Insert(int at, Bytes bytes) {}

    private final List<Insert> inserts = new ArrayList<>(0);
    private int insertedBytes;

    private byte[] buffer;
    private int size;
    private int level = FeatureLevel.HIGHEST;

    /** Creates an empty writer with room for 256 bytes. */
    public WireWriter() {
        this(256);
    }

    /** Creates an empty writer with this initial room. */
    public WireWriter(int capacity) {
        buffer = new byte[Math.max(16, capacity)];
    }

    /** Makes this writer write for a peer that knows the formats up to this feature level. */
    WireWriter upTo(int highestLevel) {
        level = highestLevel;
        return this;
    }

    /** Whether the peer knows the formats of this feature level. Always true outside of messages. */
    boolean knows(int wantedLevel) {
        return level >= wantedLevel;
    }

    /** Returns the number of bytes written. */
    public int size() {
        return Math.addExact(size, insertedBytes);
    }

    /** Drops the written bytes and keeps the buffer. */
    public void reset() {
        size = 0;
        inserts.clear();
        insertedBytes = 0;
    }

    /** Returns a copy of the written bytes. */
    public byte[] toByteArray() {
        return inserts.isEmpty() ? Arrays.copyOf(buffer, size) : appendTo(ByteBuffer.allocate(size()));
    }

    private byte[] appendTo(ByteBuffer out) {
        int from = 0;
        for (Insert insert : inserts) {
            insert.bytes.copyTo(out.put(buffer, from, insert.at - from));
            from = insert.at;
        }
        return out.put(buffer, from, size - from).array();
    }

    /** Returns a copy of the written bytes. */
    public Bytes toBytes() {
        return Bytes.wrap(toByteArray());
    }

    /** Returns the written bytes behind their length in eight bytes, in one copy: a block of a stream. */
    public Bytes toBlock() {
        return Bytes.wrap(appendTo(ByteBuffer.allocate(Long.BYTES + size()).putLong(size())));
    }

    /** Writes one byte, the low eight bits. */
    public WireWriter u8(int value) {
        room(1);
        buffer[size++] = (byte) value;
        return this;
    }

    /** Writes one byte, 1 or 0. */
    public WireWriter bool(boolean value) {
        return u8(value ? 1 : 0);
    }

    /** Writes eight bytes, big-endian. */
    public WireWriter fixed64(long value) {
        room(8);
        for (int shift = 56; shift >= 0; shift -= 8) {
            buffer[size++] = (byte) (value >>> shift);
        }
        return this;
    }

    /** Writes an unsigned varint of 1 to 10 bytes; negative numbers take 10. */
    public WireWriter varint(long value) {
        room(10);
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            buffer[size++] = (byte) (rest & 0x7F | 0x80);
            rest >>>= 7;
        }
        buffer[size++] = (byte) rest;
        return this;
    }

    /** Writes a zig-zag varint: small numbers of either sign are short. */
    public WireWriter signed(long value) {
        return varint(value << 1 ^ value >> 63);
    }

    /** Writes a length and the bytes. */
    public WireWriter bytes(Bytes value) {
        int length = value.size();
        varint(length);
        if (length >= LONG_BYTES) {
            inserts.add(new Insert(size, value));
            insertedBytes = Math.addExact(insertedBytes, length);
        } else {
            room(length);
            value.copyTo(buffer, size);
            size += length;
        }
        return this;
    }

    /** Writes a length and the UTF-8 form. */
    public WireWriter text(String value) {
        int length = value.length();
        room(length + 5);
        if (length < 128 && isAscii(value, length)) {
            buffer[size++] = (byte) length;
            for (int i = 0; i < length; i++) {
                buffer[size++] = (byte) value.charAt(i);
            }
            return this;
        }
        return bytes(Bytes.wrap(value.getBytes(StandardCharsets.UTF_8)));
    }

    /** Writes a node id. */
    public WireWriter node(NodeId value) {
        return text(value.value());
    }

    /** Writes a flag, and the text if there is one. */
    public WireWriter optionalText(Optional<String> value) {
        bool(value.isPresent());
        value.ifPresent(this::text);
        return this;
    }

    /** Writes the length of a list; the elements follow. */
    public WireWriter count(int value) {
        return varint(value);
    }

    private static boolean isAscii(String value, int length) {
        for (int i = 0; i < length; i++) {
            if (value.charAt(i) >= 128) {
                return false;
            }
        }
        return true;
    }

    private void room(int more) {
        if (buffer.length - size < more) {
            long needed = (long) size + more;
            buffer = Arrays.copyOf(buffer, (int) Math.min(MAX_BYTES, Math.max(2L * buffer.length, needed)));
        }
    }

    /** Writes a list: its length, then each element. */
    public <T> WireWriter list(List<T> elements, ElementWriter<? super T> writer) {
        count(elements.size());
        for (T element : elements) {
            writer.write(this, element);
        }
        return this;
    }

    /** Writes one element. */
    @FunctionalInterface
    public interface ElementWriter<T> {
        void write(WireWriter out, T element);
    }
}
