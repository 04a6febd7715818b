package io.sinkron;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;

/**
 * An immutable string of bytes with value equality, ordered as unsigned bytes. It carries commands, cache keys and
 * values, and message bodies. Thread-safe.
 *
 * <p>{@link #wrap}, {@link #slice} and {@link #sharedBuffer} do not copy, because every replicated command passes through here; the caller promises
 * not to change the array afterwards.
 */
public final class Bytes implements Comparable<Bytes> {
    /** No bytes. */
    public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

    /**
     * 2^32 divided by the golden ratio (Knuth, TAOCP 6.4). With the usual 31, binary keys collide: the first million
     * longs would have 22,000 hash codes.
     */
    private static final int HASH_FACTOR = 0x9E3779B1;

    private final byte[] array;
    private final int from;
    private final int size;
    private int hash;

    private Bytes(byte[] array, int from, int size) {
        this.array = array;
        this.from = from;
        this.size = size;
    }

    /**
     * Wraps an array without copying it. The array must not change afterwards.
     *
     * @param array the array
     * @return the bytes, which share the array
     */
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
    }

    /**
     * {@return a part of an array, without copying: the array must not change from now on, and stays in memory as long
     * as the part does} Copy a part that you keep for longer than the other parts.
     *
     * @param array the array
     * @param from the position of the first byte
     * @param size the number of bytes
     * @throws IndexOutOfBoundsException if the array has no such part
     */
    public static Bytes slice(byte[] array, int from, int size) {
        Objects.checkFromIndexSize(from, size, array.length);
        return size == 0 ? EMPTY : new Bytes(array, from, size);
    }

    /**
     * {@return a copy of the array}
     *
     * @param array the array
     */
    public static Bytes copyOf(byte[] array) {
        return wrap(array.clone());
    }

    /**
     * {@return the UTF-8 form of a text}
     *
     * @param text the text
     */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /** {@return the number of bytes} */
    public int size() {
        return size;
    }

    /** {@return whether there are none} */
    public boolean isEmpty() {
        return size == 0;
    }

    /**
     * {@return the byte at a position from 0}
     *
     * @param index from 0
     */
    public byte at(int index) {
        return array[from + Objects.checkIndex(index, size)];
    }

    /** {@return an array of just these bytes, for reading only: the one that was wrapped, or a copy of a {@link #slice}} */
    public byte[] array() {
        return isWhole() ? array : Arrays.copyOfRange(array, from, from + size);
    }

    private boolean isWhole() {
        return size == array.length;
    }

    /** {@return a read-only view} */
    public ByteBuffer buffer() {
        return sharedBuffer().asReadOnlyBuffer();
    }

    /** {@return a view with the array behind it, not a copy: for reading only, where it must be fast} */
    public ByteBuffer sharedBuffer() {
        return isWhole()
                ? ByteBuffer.wrap(array)
                : ByteBuffer.wrap(array, from, size).slice();
    }

    /**
     * Copies all of them into an array, from a position on.
     *
     * @param target where the bytes go
     * @param at the position of the first byte
     */
    public void copyTo(byte[] target, int at) {
        System.arraycopy(array, from, target, at, size);
    }

    /**
     * Copies all of them into a buffer; allocates nothing.
     *
     * @param target where the bytes go
     */
    public void copyTo(ByteBuffer target) {
        target.put(array, from, size);
    }

    /** {@return the text these bytes are the UTF-8 form of; malformed input becomes the replacement character} */
    public String asUtf8() {
        return new String(array, from, size, StandardCharsets.UTF_8);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that
                && Arrays.equals(array, from, from + size, that.array, that.from, that.from + that.size);
    }

    @Override
    public int hashCode() {
        int h = hash;
        if (h == 0) {
            h = 1;
            for (int i = from; i < from + size; i++) {
                h = HASH_FACTOR * h + array[i];
            }
            hash = h;
        }
        return h;
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(array, from, from + size, other.array, other.from, other.from + other.size);
    }

    /** For logs: the size and at most the first 32 bytes in hexadecimal. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("bytes[").append(size).append("]:");
        for (int i = 0; i < Math.min(size, 32); i++) {
            text.append(Character.forDigit(at(i) >> 4 & 15, 16)).append(Character.forDigit(at(i) & 15, 16));
        }
        return size > 32 ? text.append('…').toString() : text.toString();
    }
}
