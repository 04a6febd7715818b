package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/**
 * Implements the option {@code version} of a cache. Annotated methods read only the shared values that were written
 * with their own version. The version is not part of the key, so an eviction removes the value of any version.
 *
 * <p>An entry stores its version in the <i>basis</i>, a 64-bit number in {@linkplain StoredJson its header}. Release
 * 0.4.0 treats an entry with a basis as one that only {@linkplain DirectCalls direct} reads may use. It therefore
 * behaves like an instance with another version: its annotated methods miss, and its direct reads hit.
 *
 * <p>Such a basis has the bits {@code 01}, 30 bits of the version's digest, and 32 random bits. No other basis begins
 * that way, because it is negative or at most 2<sup>53</sup>. The random bits invalidate the
 * {@linkplain LocalObjects local objects} of the key's earlier entries.
 *
 * @param tag the upper half of the basis; 0 for a cache without a version
 */
@NullMarked
record ResultVersion(int tag) {
    private static final int NONE = 0;

    /** Creates a version from the option's text, which is empty for a cache without a version. */
    static ResultVersion of(String text) {
        int digest = ByteBuffer.wrap(KeyText.digest(text)).getInt();
        return new ResultVersion(text.isEmpty() ? NONE : (1 << 30) | (digest >>> 2));
    }

    /** Returns whether a basis contains a version, whichever one that is. */
    static boolean isIn(long basis) {
        return basis >>> 62 == 1;
    }

    /** Returns the basis for a new entry whose JSON reproduces its value exactly. */
    long newBasis() {
        return tag == NONE
                ? StoredJson.FOR_ALL
                : ((long) tag << Integer.SIZE) | ThreadLocalRandom.current().nextLong(1L << Integer.SIZE);
    }

    /** Returns whether an entry was written with this version, and its JSON reproduces its value exactly. */
    boolean matches(Bytes stored) {
        long basis = StoredJson.basis(stored);
        return tag == NONE ? basis == StoredJson.FOR_ALL : basis >>> Integer.SIZE == tag;
    }
}
