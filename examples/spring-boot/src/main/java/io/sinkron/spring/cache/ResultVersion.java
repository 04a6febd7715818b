package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/**
 * The option {@code version} of a cache. Annotated methods read only the shared values of their own version. Keys don't
 * have the version, so an eviction reaches all versions.
 *
 * <p>An entry names its version in the basis of {@linkplain StoredJson its header}. Release 0.4.0 therefore takes it
 * for an entry for direct reads, and treats it as any other version does: its methods miss, and its direct reads hit.
 *
 * <p>Such a basis has the bits {@code 01}, 30 bits of the version's digest, and 32 random bits. No other basis begins
 * that way, because it is negative or at most 2<sup>53</sup>. The random bits end the {@linkplain LocalObjects local
 * objects} of the key's earlier entries.
 *
 * @param tag the upper half of the basis; 0 for a cache without a version
 */
@NullMarked
record ResultVersion(int tag) {
    private static final int NONE = 0;

    /** Takes the option's text, which is empty for a cache without a version. */
    static ResultVersion of(String text) {
        int digest = ByteBuffer.wrap(KeyText.digest(text)).getInt();
        return new ResultVersion(text.isEmpty() ? NONE : (1 << 30) | (digest >>> 2));
    }

    /** Returns whether a basis names any version. */
    static boolean isIn(long basis) {
        return basis >>> 62 == 1;
    }

    /** Returns the basis for a new entry whose JSON is exact. */
    long newBasis() {
        return tag == NONE
                ? StoredJson.FOR_ALL
                : ((long) tag << Integer.SIZE) | ThreadLocalRandom.current().nextLong(1L << Integer.SIZE);
    }

    /** Returns whether a shared value is exact, and was written with this version. */
    boolean matches(Bytes stored) {
        long basis = StoredJson.basis(stored);
        return tag == NONE ? basis == StoredJson.FOR_ALL : basis >>> Integer.SIZE == tag;
    }
}
