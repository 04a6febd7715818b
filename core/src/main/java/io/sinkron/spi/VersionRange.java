package io.sinkron.spi;

import java.util.OptionalInt;

/**
 * The versions of a format that a release reads and writes. Two nodes use the highest version that both know. Immutable.
 *
 * @param min the oldest version, at least 1
 * @param max the newest version
 */
public record VersionRange(int min, int max) {
    /**
     * Checks the order.
     *
     * @param min the oldest version, at least 1
     * @param max the newest version
     * @throws IllegalArgumentException if there is no version in the range
     */
    public VersionRange {
        if (min < 1 || max < min) {
            throw new IllegalArgumentException("the protocol version range " + min + " to " + max
                    + " is invalid: it must start at 1 or higher, and must not be empty");
        }
    }

    /**
     * {@return the highest version that both ranges have; empty if they have none in common}
     *
     * @param other the versions that the other node knows
     */
    public OptionalInt common(VersionRange other) {
        int highest = Math.min(max, other.max);
        return highest < Math.max(min, other.min) ? OptionalInt.empty() : OptionalInt.of(highest);
    }

    /**
     * {@return whether the range has this version}
     *
     * @param version any number
     */
    public boolean has(int version) {
        return version >= min && version <= max;
    }

    /** Returns {@code 3}, or {@code 3 to 5}. */
    @Override
    public String toString() {
        return min == max ? String.valueOf(min) : min + " to " + max;
    }
}
