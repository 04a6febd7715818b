package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * The definition of a named cache that all nodes share. It is stored like a cache entry, under a reserved key of that
 * cache. Immutable.
 *
 * @param generation a positive number that is part of every entry's key. Raising it empties the cache atomically on all
 *     nodes, because the old keys become unreachable
 * @param format the codecs that all users of the cache must agree on, followed by the {@link Retention} options; empty
 *     for a cache that was destroyed at feature level 1
 */
@NullMarked
public record CacheDescriptor(long generation, String format) {
    private static final byte VERSION = 1;

    /** Encodes this descriptor as a version byte, the generation in eight bytes, and the format in UTF-8. */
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

    /** Returns the generation of an encoded descriptor; 0 if this release can't read the bytes as one. */
    static long generationOf(Bytes bytes) {
        return bytes.size() <= Long.BYTES || bytes.at(0) != VERSION
                ? 0
                : bytes.buffer().getLong(1);
    }

    /** Whether the cache was destroyed at feature level 1, so that its name may be reused with any format. */
    public boolean isDestroyed() {
        return format.isEmpty();
    }
}
