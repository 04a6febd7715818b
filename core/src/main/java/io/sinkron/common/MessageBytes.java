package io.sinkron.common;

import io.sinkron.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * How much a message counts towards its queue's bound of bytes. Texts count as they are stored, so that Redis can tell
 * the number from the length of a value, without reading it. Feature level 3 fixes this rule.
 */
@NullMarked
public final class MessageBytes {
    /** Stands for the id, the times and the entries in indexes. */
    public static final int OVERHEAD = 400;

    private static final int BITS_OF_A_LENGTH_BYTE = 7;

    private MessageBytes() {}

    /** Returns the bytes of a message with these parts. */
    public static long of(Bytes body, Map<String, String> headers, Optional<String> group) {
        long bytes = OVERHEAD + withLength(body.size()) + (group.isPresent() ? 1 + length(group.get()) : 0);
        for (Map.Entry<String, String> header : headers.entrySet()) {
            bytes += withLength(length(header.getKey())) + withLength(length(header.getValue()));
        }
        return bytes;
    }

    private static int length(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static long withLength(int length) {
        int bits = Integer.SIZE - Integer.numberOfLeadingZeros(length | 1);
        return length + (bits + BITS_OF_A_LENGTH_BYTE - 1L) / BITS_OF_A_LENGTH_BYTE;
    }
}
