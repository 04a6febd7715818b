package io.sinkron.common;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** A slice equals a copy of the same range, and hash codes spread. */
class BytesProperties {
    /** Keys of {@code Codec.longs()} differ in their last bytes only. Collisions turn a cache's tables into trees. */
    @Example
    void consecutiveNumbersHaveDifferentHashCodes() {
        long codes = LongStream.range(0, 100_000)
                .mapToInt(key -> Bytes.wrap(
                                ByteBuffer.allocate(Long.BYTES).putLong(key).array())
                        .hashCode())
                .distinct()
                .count();
        assertEquals(100_000, codes, 100);
    }

    @Property(tries = 300)
    void aSliceIsWhatACopyOfThePartIs(
            @ForAll @Size(max = 50) byte[] array,
            @ForAll @IntRange(max = 50) int one,
            @ForAll @IntRange(max = 50) int other,
            @ForAll byte[] another) {
        int from = Math.min(Math.min(one, other), array.length);
        int to = Math.min(Math.max(one, other), array.length);
        Bytes copy = Bytes.wrap(Arrays.copyOfRange(array, from, to));
        Bytes slice = Bytes.slice(array, from, to - from);
        assertEquals(copy, slice);
        assertEquals(slice, copy);
        assertEquals(copy.hashCode(), slice.hashCode());
        assertEquals(copy.size(), slice.size());
        assertEquals(copy.toString(), slice.toString());
        assertEquals(copy.asUtf8(), slice.asUtf8());
        assertEquals(copy.buffer(), slice.buffer());
        assertEquals(copy.sharedBuffer(), slice.sharedBuffer());
        assertArrayEquals(copy.array(), slice.array());
        Bytes third = Bytes.wrap(another);
        assertEquals(Integer.signum(copy.compareTo(third)), Integer.signum(slice.compareTo(third)));
        assertEquals(Integer.signum(third.compareTo(copy)), Integer.signum(third.compareTo(slice)));
        for (int i = 0; i < copy.size(); i++) {
            assertEquals(copy.at(i), slice.at(i));
        }
        assertThrows(IndexOutOfBoundsException.class, () -> slice.at(slice.size()));
        assertThrows(IndexOutOfBoundsException.class, () -> Bytes.slice(array, from, array.length - from + 1));
    }
}
