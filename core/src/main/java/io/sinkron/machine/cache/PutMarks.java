package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import org.jspecify.annotations.NullMarked;

/**
 * The marks of a named cache's value that was put or updated. They take the place of a loaded value's
 * {@linkplain LoadTimes load time}, which earlier releases skip. The lowest bit says whether the entry has a time to
 * live of its own. The other bits are the cluster time until which the cache's writer may be running for the key.
 *
 * <p>With the bit {@link #CLAIM}, the value is the old one, and that time is the end of the writer's claim. Without it,
 * a client of release 2.0.0 has written the new value ahead of its writer. Neither value is evicted until then. Pure
 * functions.
 */
@NullMarked
public final class PutMarks {
    /** Longer than any writer may take. A later end of a hold comes from a wrong clock, and is ignored. */
    private static final long MAX_HOLD_MILLIS = 11 * 60_000;

    /** Release 2.0.0 takes this bit for a wrong clock, and reads the value as if it had no claim. */
    private static final long CLAIM = 1L << 62;

    private PutMarks() {}

    /** Returns the eight bytes of the marks; {@code claimEndMillis} is 0 for a value that isn't claimed. */
    public static long of(boolean hasOwnEnd, long claimEndMillis) {
        return (claimEndMillis == 0 ? 0 : CLAIM | (claimEndMillis << 1)) | (hasOwnEnd ? 1 : 0);
    }

    /** Returns the end of the claim on a line's value, which may have passed; 0 if the value isn't claimed. */
    public static long claimEnd(Bytes key, Bytes value) {
        long marks = marks(value);
        return (marks & CLAIM) != 0 && CacheKeys.generation(key) > 0 ? (marks & ~CLAIM) >>> 1 : 0;
    }

    /** Whether a value of a named cache has a time to live of its own, which updates keep. */
    public static boolean hasOwnEnd(Bytes value) {
        return (marks(value) & 1) != 0;
    }

    /** Returns the end of the hold of a line's value; 0 if it isn't held at this cluster time. */
    static long heldUntil(Bytes key, Bytes value, long nowMillis) {
        long until = CacheKeys.generation(key) > 0 ? (marks(value) & ~CLAIM) >>> 1 : 0;
        return until > nowMillis && until - nowMillis <= MAX_HOLD_MILLIS ? until : 0;
    }

    private static long marks(Bytes value) {
        return LoadTimes.isIn(value) && (value.at(0) & CacheKeys.LOADED) == 0 ? LoadTimes.of(value) : 0;
    }
}
