package io.sinkron.common;

import io.sinkron.Bytes;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Estimates the heap that replicated objects occupy, for the state's budget. An estimate depends only on the content,
 * so all nodes get the same result on any JVM. It fits a 64-bit JVM with compressed references.
 */
public final class HeapSize {
    /** An object with a few fields. */
    public static final int OBJECT = 40;

    /** An entry of a hash map or a tree, including its share of the map's table. */
    public static final int ENTRY = 48;

    private static final int STRING = 44;
    private static final int BYTES = 44;
    private static final int SORTED_MAP = 64;
    private static final int LATIN1_END = 0x100;

    private HeapSize() {}

    /** Returns the size of a text: one byte a character, or two if any character needs them. */
    public static int of(String text) {
        int length = text.length();
        for (int i = 0; i < length; i++) {
            if (text.charAt(i) >= LATIN1_END) {
                return STRING + 2 * length;
            }
        }
        return STRING + length;
    }

    /** Returns the size of a byte string. */
    public static int of(Bytes bytes) {
        return BYTES + bytes.size();
    }

    /** Returns the size of an object that consists of these parts. */
    public static <T> long of(List<? extends T> parts, ToLongFunction<T> bytes) {
        long size = OBJECT;
        for (T part : parts) {
            size += bytes.applyAsLong(part);
        }
        return size;
    }

    /** Returns the size of a message's headers; 0 if there are none. */
    public static int of(Map<String, String> headers) {
        int size = headers.isEmpty() ? 0 : SORTED_MAP;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            size += ENTRY + of(header.getKey()) + of(header.getValue());
        }
        return size;
    }
}
