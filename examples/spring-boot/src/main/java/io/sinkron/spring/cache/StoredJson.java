package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;

/**
 * The stored form of a cache value that all instances share: a header, the value's JSON, and a trailer. The header and
 * the trailer are encoded as white space, with two bits in each character, so a release that doesn't know them still
 * sees valid JSON.
 *
 * <p>The trailer begins with the fingerprint of the type that the value was written as. The {@linkplain CollectionKinds
 * kinds of its collections} follow. Entries of release 0.2.0 have no trailer.
 *
 * <p>The header has two numbers, and is left out if both are 0. The first is the digest of
 * {@linkplain CacheKey the key's fields}. The second is the {@linkplain LocalObjects basis}, which ties local objects
 * to the entry. The basis is normally 0. It is set if the JSON may differ from what an annotated method would return,
 * which restricts the entry to {@linkplain DirectCalls direct} reads. It is also set to store the cache's
 * {@linkplain ResultVersion version option}.
 *
 * <p>An entry with a basis stores its fingerprint inverted. Instances of release 0.3.0 ignore the header, and the
 * inverted fingerprint keeps their annotated methods from using the entry.
 *
 * @param fingerprint a hash of the value's type; empty for a null value, and for an entry of release 0.2.0
 */
@NullMarked
record StoredJson(Bytes json, OptionalInt fingerprint, List<Integer> kinds) {
    /** The basis of an ordinary entry: its JSON is an exact copy, and it was written without a cache version. */
    static final long FOR_ALL = 0;

    private static final String DIGITS = " \t\n\r";
    private static final int LONG_DIGITS = 32;
    private static final int HEADER_DIGITS = 2 * LONG_DIGITS;
    private static final int FINGERPRINT_DIGITS = 16;
    private static final int KIND_DIGITS = 2;

    /**
     * Creates an instance from a codec's output. Trailing white space is removed, because it would be read as a
     * trailer.
     */
    static StoredJson of(byte[] json, int fingerprint, List<Integer> kinds) {
        return new StoredJson(Bytes.slice(json, 0, endOfJson(Bytes.wrap(json))), OptionalInt.of(fingerprint), kinds);
    }

    /** Returns the length of the stored form without a header. */
    int size() {
        return json.size() + (fingerprint.isPresent() ? FINGERPRINT_DIGITS : 0) + KIND_DIGITS * kinds.size();
    }

    Bytes write(long keyFields, long basis) {
        boolean hasHeader = keyFields != CacheKey.NO_FIELDS || basis != FOR_ALL;
        byte[] stored = new byte[(hasHeader ? HEADER_DIGITS : 0) + size()];
        int at = 0;
        if (hasHeader) {
            at = write(stored, write(stored, 0, keyFields, LONG_DIGITS), basis, LONG_DIGITS);
        }
        json.copyTo(stored, at);
        at += json.size();
        if (fingerprint.isPresent()) {
            int number = fingerprint.getAsInt();
            at = write(stored, at, basis == FOR_ALL ? number : ~number, FINGERPRINT_DIGITS);
        }
        for (int kind : kinds) {
            at = write(stored, at, kind, KIND_DIGITS);
        }
        return Bytes.wrap(stored);
    }

    private static int write(byte[] stored, int at, long number, int digits) {
        for (int i = 0; i < digits; i++) {
            stored[at + i] = (byte) DIGITS.charAt((int) (number >>> (2 * i)) & 3);
        }
        return at + digits;
    }

    static StoredJson read(Bytes stored) {
        int start = hasHeader(stored) ? HEADER_DIGITS : 0;
        int end = Math.max(start, endOfJson(stored));
        if (stored.size() - end < FINGERPRINT_DIGITS) {
            return new StoredJson(
                    Bytes.slice(stored.array(), start, stored.size() - start), OptionalInt.empty(), List.of());
        }
        List<Integer> kinds = new ArrayList<>();
        for (int at = end + FINGERPRINT_DIGITS; at + KIND_DIGITS <= stored.size(); at += KIND_DIGITS) {
            kinds.add((int) read(stored, at, KIND_DIGITS));
        }
        int number = (int) read(stored, end, FINGERPRINT_DIGITS);
        return new StoredJson(
                Bytes.slice(stored.array(), start, end - start),
                OptionalInt.of(basis(stored) == FOR_ALL ? number : ~number),
                kinds);
    }

    static long keyFields(Bytes stored) {
        return hasHeader(stored) ? read(stored, 0, LONG_DIGITS) : CacheKey.NO_FIELDS;
    }

    static long basis(Bytes stored) {
        return hasHeader(stored) ? read(stored, LONG_DIGITS, LONG_DIGITS) : FOR_ALL;
    }

    private static boolean hasHeader(Bytes stored) {
        int digits = 0;
        while (digits < HEADER_DIGITS && digits < stored.size() && DIGITS.indexOf(stored.at(digits)) >= 0) {
            digits++;
        }
        return digits == HEADER_DIGITS;
    }

    private static long read(Bytes stored, int at, int digits) {
        long number = 0;
        for (int i = 0; i < digits; i++) {
            number |= (long) DIGITS.indexOf(stored.at(at + i)) << (2 * i);
        }
        return number;
    }

    private static int endOfJson(Bytes stored) {
        int end = stored.size();
        while (end > 0 && DIGITS.indexOf(stored.at(end - 1)) >= 0) {
            end--;
        }
        return end;
    }
}
