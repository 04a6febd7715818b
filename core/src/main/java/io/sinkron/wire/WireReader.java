package io.sinkron.wire;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.spi.MalformedMessageException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads the format of {@link WireWriter}. For any input, it throws only {@link MalformedMessageException}, and it
 * allocates no more than a small multiple of the input's size, because lengths and counts are checked against the
 * remaining bytes first. Not thread-safe.
 */
public final class WireReader {
    private static final int RECENT_NODES = 8;

    private final ByteBuffer in;
    private final NodeId[] recent = new NodeId[RECENT_NODES];
    private int recentAt;
    private boolean isLenient;
    private int level = FeatureLevel.HIGHEST;

    /** Creates a reader of the bytes from the buffer's position to its limit. */
    public WireReader(ByteBuffer in) {
        this.in = in;
    }

    /** Creates a reader of these bytes. */
    public WireReader(Bytes in) {
        this(in.sharedBuffer());
    }

    /** Makes this reader accept what an earlier release wrote into its log and could not read itself. */
    public WireReader lenient() {
        isLenient = true;
        return this;
    }

    /** Whether {@link #lenient} was called. */
    boolean isLenient() {
        return isLenient;
    }

    /** Makes this reader read what was written with {@link WireWriter#upTo}. */
    WireReader upTo(int highestLevel) {
        level = highestLevel;
        return this;
    }

    /** See {@link WireWriter#knows}. */
    boolean knows(int wantedLevel) {
        return level >= wantedLevel;
    }

    /** Returns the number of remaining bytes. */
    public int remaining() {
        return in.remaining();
    }

    /** Fails unless all bytes have been read. */
    public void end() throws MalformedMessageException {
        if (in.hasRemaining()) {
            throw malformed(in.remaining() + " trailing bytes");
        }
    }

    /** Reads one unsigned byte. */
    public int u8() throws MalformedMessageException {
        need(1);
        return in.get() & 0xFF;
    }

    /** Reads one byte that is 1 or 0. */
    public boolean bool() throws MalformedMessageException {
        int value = u8();
        if (value > 1) {
            throw malformed("a flag is " + value + ", but must be 0 or 1");
        }
        return value == 1;
    }

    /** Reads eight bytes, big-endian. */
    public long fixed64() throws MalformedMessageException {
        need(8);
        return in.getLong();
    }

    /** Reads an unsigned varint. */
    public long varint() throws MalformedMessageException {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            int b = u8();
            if (shift == 63 && b > 1) {
                throw malformed("a varint is longer than 64 bits");
            }
            value |= (long) (b & 0x7F) << shift;
            if (b < 0x80) {
                if (b == 0 && shift > 0) {
                    throw malformed("a varint is not in its shortest form");
                }
                return value;
            }
        }
        throw malformed("a varint is longer than 10 bytes");
    }

    /** Reads an unsigned varint from {@code min} to {@code max}. */
    public long varint(String name, long min, long max) throws MalformedMessageException {
        long value = varint();
        if (value < min || value > max) {
            throw malformed(name + " is " + value + ", but must be between " + min + " and " + max);
        }
        return value;
    }

    /** Reads an unsigned varint that is an {@code int} of at least 0. */
    public int varint32(String name) throws MalformedMessageException {
        return (int) varint(name, 0, Integer.MAX_VALUE);
    }

    /** Reads a zig-zag varint. */
    public long signed() throws MalformedMessageException {
        long value = varint();
        return value >>> 1 ^ -(value & 1);
    }

    /** Reads a length and bytes. */
    public Bytes bytes() throws MalformedMessageException {
        byte[] array = new byte[count(1)];
        in.get(array);
        return Bytes.wrap(array);
    }

    /**
     * Reads a length and bytes without copying them, if the input has an array. The result keeps the whole array in
     * memory, so use it for the largest part of a message. The array must not change afterwards.
     */
    public Bytes slice() throws MalformedMessageException {
        if (!in.hasArray()) {
            return bytes();
        }
        int length = count(1);
        int start = in.position();
        in.position(start + length);
        return Bytes.slice(in.array(), in.arrayOffset() + start, length);
    }

    /** Reads a length and strict UTF-8. */
    public String text() throws MalformedMessageException {
        int length = count(1);
        int start = in.position();
        if (in.hasArray()) {
            byte[] array = in.array();
            int from = in.arrayOffset() + start;
            boolean ascii = true;
            for (int i = from; i < from + length && ascii; i++) {
                ascii = array[i] >= 0;
            }
            if (ascii) {
                in.position(start + length);
                return new String(array, from, length, StandardCharsets.ISO_8859_1);
            }
        }
        ByteBuffer slice = in.slice(start, length);
        in.position(start + length);
        try {
            CharBuffer chars = StandardCharsets.UTF_8
                    .newDecoder()
                    .onMalformedInput(CodingErrorAction.REPORT)
                    .onUnmappableCharacter(CodingErrorAction.REPORT)
                    .decode(slice);
            return chars.toString();
        } catch (CharacterCodingException e) {
            throw malformed("a text is not UTF-8");
        }
    }

    /** Reads a node id. Equal ids are the same object where possible, because the same few come again and again. */
    public NodeId node() throws MalformedMessageException {
        String value = text();
        for (NodeId known : recent) {
            if (known != null && known.value().equals(value)) {
                return known;
            }
        }
        try {
            NodeId node = new NodeId(value);
            recent[recentAt++ % RECENT_NODES] = node;
            return node;
        } catch (IllegalArgumentException e) {
            throw malformed(e.getMessage());
        }
    }

    /** Reads a flag, and a text if it is set. */
    public Optional<String> optionalText() throws MalformedMessageException {
        return bool() ? Optional.of(text()) : Optional.empty();
    }

    /**
     * Reads the length of a list whose elements have at least this many bytes each. A count that can't fit into the
     * remaining bytes is refused before anything is allocated.
     */
    public int count(int minBytesEach) throws MalformedMessageException {
        long value = varint();
        if (value < 0 || value > in.remaining() / Math.max(1, minBytesEach)) {
            throw malformed(
                    "a count is " + Long.toUnsignedString(value) + ", only " + in.remaining() + " bytes are left");
        }
        return (int) value;
    }

    /** Returns the exception for a problem at this position. */
    public MalformedMessageException malformed(String what) {
        return new MalformedMessageException("at byte " + in.position() + " of data that cannot be decoded: " + what);
    }

    private void need(int bytes) throws MalformedMessageException {
        if (in.remaining() < bytes) {
            throw malformed(bytes + " bytes needed, " + in.remaining() + " left");
        }
    }

    /**
     * Reads a list.
     *
     * @param minBytesEach the least bytes of an element, so that no more room is allocated than the input can fill
     */
    public <T> List<T> list(int minBytesEach, ElementReader<? extends T> reader) throws MalformedMessageException {
        int count = count(minBytesEach);
        List<T> elements = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            elements.add(reader.read(this));
        }
        return elements;
    }

    /** Reads one element. */
    @FunctionalInterface
    public interface ElementReader<T> {
        T read(WireReader in) throws MalformedMessageException;
    }
}
