package io.sinkron.common;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/** Operations on text whose limit is counted in bytes of UTF-8. */
@NullMarked
public final class Utf8 {
    private Utf8() {}

    /** Returns as many whole characters as fit into {@code maxBytes}. Unpaired surrogates become question marks. */
    public static String truncate(String text, int maxBytes) {
        ByteBuffer bytes = ByteBuffer.allocate(maxBytes);
        StandardCharsets.UTF_8
                .newEncoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .encode(CharBuffer.wrap(text), bytes, true);
        return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
    }
}
