package io.sinkron.runtime;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Estimates when a fencing token was issued, for the metric of how long locks are held. Tokens increase over time, so a
 * limited number of samples (token and time) gives the approximate age of any token, whichever node acquired the lock.
 * No record of each held lock is needed. Older samples are thinned out, which causes an error of up to about a fiftieth
 * of the age.
 */
@NullMarked
final class TokenTimes {
    private static final int CAPACITY = 4_096;
    private static final long SPACING_NANOS = 1_000_000;
    private static final int AGE_PART = 128;

    private final long[] tokens = new long[CAPACITY];
    private final long[] times = new long[CAPACITY];
    private int size;

    void add(long token, long now) {
        if (size > 0 && (token <= tokens[size - 1] || now - times[size - 1] < SPACING_NANOS)) {
            return;
        }
        if (size == CAPACITY) {
            thin(now);
        }
        tokens[size] = token;
        times[size] = now;
        size++;
    }

    private void thin(long now) {
        int kept = 1;
        for (int i = 1; i < CAPACITY; i++) {
            if (times[i] - times[kept - 1] >= (now - times[i]) / AGE_PART) {
                tokens[kept] = tokens[i];
                times[kept] = times[i];
                kept++;
            }
        }
        size = kept;
    }

    /** Returns about how long ago a token was issued, or -1 if the token is older than this node's first sample. */
    long since(long token, long now) {
        if (size == 0 || token < tokens[0]) {
            return -1;
        }
        int found = Arrays.binarySearch(tokens, 0, size, token);
        int next = found >= 0 ? found : -found - 1;
        return next == size ? 0 : now - times[next];
    }
}
