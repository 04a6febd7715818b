package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;

/**
 * A shared value in a cache: its JSON, then a trailer of white space, which release 0.2.0 reads as a part of the JSON.
 * Each character of the trailer has two bits. Sixteen are the fingerprint of the type that the value was checked with,
 * and two more follow for each of its {@linkplain CollectionKinds collections' kinds}.
 *
 * @param fingerprint empty for an entry of release 0.2.0, which has no trailer
 */
@NullMarked
record StoredJson(Bytes json, OptionalInt fingerprint, List<Integer> kinds) {
    private static final String DIGITS = " \t\n\r";
    private static final int FINGERPRINT_DIGITS = 16;
    private static final int KIND_DIGITS = 2;

    static Bytes write(byte[] json, int fingerprint, List<Integer> kinds) {
        int end = endOfJson(Bytes.wrap(json));
        byte[] stored = Arrays.copyOf(json, end + FINGERPRINT_DIGITS + KIND_DIGITS * kinds.size());
        int at = write(stored, end, fingerprint, FINGERPRINT_DIGITS);
        for (int kind : kinds) {
            at = write(stored, at, kind, KIND_DIGITS);
        }
        return Bytes.wrap(stored);
    }

    private static int write(byte[] stored, int at, int number, int digits) {
        for (int i = 0; i < digits; i++) {
            stored[at + i] = (byte) DIGITS.charAt((number >>> (2 * i)) & 3);
        }
        return at + digits;
    }

    static StoredJson read(Bytes stored) {
        int end = endOfJson(stored);
        if (stored.size() - end < FINGERPRINT_DIGITS) {
            return new StoredJson(stored, OptionalInt.empty(), List.of());
        }
        List<Integer> kinds = new ArrayList<>();
        for (int at = end + FINGERPRINT_DIGITS; at + KIND_DIGITS <= stored.size(); at += KIND_DIGITS) {
            kinds.add(read(stored, at, KIND_DIGITS));
        }
        return new StoredJson(
                Bytes.slice(stored.array(), 0, end), OptionalInt.of(read(stored, end, FINGERPRINT_DIGITS)), kinds);
    }

    private static int read(Bytes stored, int at, int digits) {
        int number = 0;
        for (int i = 0; i < digits; i++) {
            number |= DIGITS.indexOf(stored.at(at + i)) << (2 * i);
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
