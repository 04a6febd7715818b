package io.sinkron.common;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Maps a cache's name and a user's key to the key of a cache line, as used on the wire and in main memory. All named
 * caches and the unnamed one share one key space.
 *
 * <pre>
 * unnamed cache   key                                                      unchanged, unless it begins with 0x00
 *                 0x00 0x00 key                                            a key that begins with 0x00
 * named cache     0x00 length(name) name generation(8 bytes) key           length 1 to 64, generation 1 at least
 *                 0x00 length(name) name 0(8 bytes)                        the line that holds the cache's generation
 * </pre>
 *
 * Two different (cache, generation, key) never give the same bytes: the second byte distinguishes the forms, and the
 * length marks the end of the name. A cache's {@linkplain #generation generation} is part of its keys, so that raising
 * it empties the cache at one instant. All methods are pure; thread-safe.
 */
public final class CacheKeys {
    /** The longest name of a cache, in bytes of UTF-8. */
    public static final int MAX_NAME_BYTES = 64;

    /** The longest key of a user. */
    public static final int MAX_KEY_BYTES = 512;

    /** The most bytes by which a line's key is longer than its user's key. */
    public static final int MAX_PREFIX_BYTES = 2 + MAX_NAME_BYTES + Long.BYTES;

    /** The flag of a loaded value, in the first byte of a named cache's value. */
    public static final int LOADED = 1;

    private static final byte MARK = 0;

    private CacheKeys() {}

    /**
     * Returns the key of a named cache's line.
     *
     * @param name 1 to {@link #MAX_NAME_BYTES} bytes of UTF-8
     * @param generation the cache's present generation, 1 at least
     * @throws IllegalArgumentException for a name or a generation out of range
     */
    public static Bytes named(String name, long generation, Bytes key) {
        return named(nameBytes(name), generation, key);
    }

    /**
     * As {@link #named(String, long, Bytes)}, for a caller that keeps the name's bytes.
     *
     * @param name the result of {@link #nameBytes}
     */
    public static Bytes named(Bytes name, long generation, Bytes key) {
        if (generation < 1) {
            throw new IllegalArgumentException(
                    "internal error: a cache's generation is " + generation + ", at least 1 is allowed");
        }
        return join(name, generation, key);
    }

    /**
     * Returns a name's bytes after checking them.
     *
     * @throws IllegalArgumentException if there are none or more than {@link #MAX_NAME_BYTES}, or if the name isn't
     *     well-formed Unicode
     */
    public static Bytes nameBytes(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length < 1 || bytes.length > MAX_NAME_BYTES) {
            throw new IllegalArgumentException(
                    "a cache's name has " + bytes.length + " bytes, but must have between 1 and " + MAX_NAME_BYTES);
        }
        Arguments.text("a cache's name", name);
        return Bytes.wrap(bytes);
    }

    /** Returns the key of an unnamed cache's line. */
    public static Bytes unnamed(Bytes key) {
        if (key.isEmpty() || key.at(0) != MARK) {
            return key;
        }
        return Bytes.wrap(ByteBuffer.allocate(2 + key.size())
                .put(MARK)
                .put(MARK)
                .put(key.array())
                .array());
    }

    /**
     * Returns the key of the line that holds a named cache's generation. It belongs to the cache's region, and no
     * user's key maps to it.
     */
    public static Bytes generationKey(String name) {
        return join(nameBytes(name), 0, Bytes.EMPTY);
    }

    /** Whether this is the line that holds a named cache's generation. */
    public static boolean isGenerationKey(Bytes line) {
        int length = nameLength(line);
        return length > 0 && line.size() == 2 + length + Long.BYTES && generation(line) == 0;
    }

    /** Whether these bytes are the key of a user's entry, or of the line that holds a generation. */
    public static boolean isWellFormed(Bytes line) {
        Bytes key = visible(line);
        boolean isEntry = !key.isEmpty() && key.size() <= MAX_KEY_BYTES;
        if (nameLength(line) == 0) {
            return isEntry && unnamed(key).equals(line);
        }
        Bytes name = Bytes.utf8(region(line));
        return (isEntry ? generation(line) > 0 : isGenerationKey(line))
                && join(name, generation(line), key).equals(line);
    }

    /** Returns the common prefix of all keys of one generation of a named cache. */
    public static Bytes prefix(String name, long generation) {
        return named(name, generation, Bytes.EMPTY);
    }

    /** As {@link #prefix}, for the cache that has this {@link #generationKey}. */
    public static Bytes prefixOf(Bytes generationKey, long generation) {
        byte[] prefix = generationKey.array().clone();
        ByteBuffer.wrap(prefix).putLong(prefix.length - Long.BYTES, generation);
        return Bytes.wrap(prefix);
    }

    private static Bytes join(Bytes name, long generation, Bytes key) {
        return Bytes.wrap(ByteBuffer.allocate(2 + name.size() + Long.BYTES + key.size())
                .put(MARK)
                .put((byte) name.size())
                .put(name.array())
                .putLong(generation)
                .put(key.array())
                .array());
    }

    /**
     * Returns the name of the cache that a line belongs to; empty for the unnamed cache, and for bytes that no method
     * here creates.
     */
    public static String region(Bytes line) {
        int length = nameLength(line);
        return length == 0 ? "" : new String(line.array(), 2, length, StandardCharsets.UTF_8);
    }

    /**
     * Returns the generation in the key of a named cache's line; 0 for the line that holds the generation, and for the
     * unnamed cache.
     */
    public static long generation(Bytes line) {
        int length = nameLength(line);
        return length == 0 ? 0 : line.buffer().getLong(2 + length);
    }

    /** Whether these are the key and the value of a named cache's entry that was loaded, not put. */
    public static boolean isLoaded(Bytes line, Bytes value) {
        return !value.isEmpty() && (value.at(0) & LOADED) != 0 && generation(line) > 0;
    }

    /** Returns the user's key of a line; the bytes themselves if no method here creates them. */
    public static Bytes visible(Bytes line) {
        int length = nameLength(line);
        if (length > 0) {
            return tail(line, 2 + length + Long.BYTES);
        }
        boolean isEscaped = line.size() > 2 && line.at(0) == MARK && line.at(1) == MARK && line.at(2) == MARK;
        return isEscaped ? tail(line, 2) : line;
    }

    /** Returns the length of the name in a line's key, 0 if there is none. */
    private static int nameLength(Bytes line) {
        if (line.size() < 2 || line.at(0) != MARK) {
            return 0;
        }
        int length = line.at(1);
        boolean isName = length >= 1 && length <= MAX_NAME_BYTES && line.size() >= 2 + length + Long.BYTES;
        return isName ? length : 0;
    }

    private static Bytes tail(Bytes line, int from) {
        byte[] tail = new byte[line.size() - from];
        line.buffer().get(from, tail);
        return Bytes.wrap(tail);
    }
}
