package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * The shared description of a named cache, stored in a line of the cache itself. Immutable.
 *
 * @param generation part of every entry's key, 1 at least: raising it empties the cache at one instant, at all nodes
 * @param format what every user of the cache must agree on; empty for a cache that was destroyed at feature level 1
 */
@NullMarked
public record CacheDescriptor(long generation, String format) {
    private static final byte VERSION = 1;

    /** Returns a version byte, the generation in eight, and the format in UTF-8. */
    public Bytes encode() {
        byte[] text = format.getBytes(StandardCharsets.UTF_8);
        return Bytes.wrap(ByteBuffer.allocate(1 + Long.BYTES + text.length)
                .put(VERSION)
                .putLong(generation)
                .put(text)
                .array());
    }

    /** Reads what {@link #encode} has written. */
    public static CacheDescriptor decode(Bytes bytes) {
        if (generationOf(bytes) == 0) {
            throw new IllegalStateException(
                    "Cannot read the stored definition of a cache, which a newer release may have written: " + bytes);
        }
        ByteBuffer text = bytes.buffer().position(1 + Long.BYTES);
        return new CacheDescriptor(
                generationOf(bytes), StandardCharsets.UTF_8.decode(text).toString());
    }

    /** Returns the generation in these bytes; 0 if they are no descriptor. */
    static long generationOf(Bytes bytes) {
        return bytes.size() <= Long.BYTES || bytes.at(0) != VERSION
                ? 0
                : bytes.buffer().getLong(1);
    }

    /** Whether the name is free for any format. */
    public boolean isDestroyed() {
        return format.isEmpty();
    }
}
