package io.sinkron;

import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.queue.MessageQueue;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Converts the keys and values of a {@link CoherentCache}, or the messages of a {@link MessageQueue}, to bytes and back.
 *
 * <pre>{@code
 * Codec<Order> orders = Codec.of("order-v1", order -> json.writeValueAsBytes(order), bytes -> json.readValue(bytes, Order.class));
 * }</pre>
 *
 * <p>All nodes of a cluster must open a cache with codecs of the same {@link #id}; a node with others is refused with {@link CacheMismatchException} at its first call, before it
 * reads bytes that it can't understand. So a codec whose format changes incompatibly needs a new id, and the cache a new name.
 *
 * <p>Implementations must be thread-safe. They run on threads of the application only. A codec of <em>keys</em> must encode equal keys to the same bytes on every node. An
 * exception of a codec ends the call with {@link CodecException}, without effect.
 *
 * @param <T> the type that is converted; never null
 */
public interface Codec<T> {
    /** The longest id, in characters. */
    int MAX_ID_CHARACTERS = 64;

    /**
     * Names the format, such as {@code utf8} or {@code order-v2}: 1 to {@link #MAX_ID_CHARACTERS} printable ASCII characters without spaces.
     *
     * @return the name
     */
    String id();

    /**
     * {@return the bytes of a value} The array must not be changed afterwards.
     *
     * @param value the value, not null
     * @throws Exception if the value can't be encoded
     */
    byte[] encode(T value) throws Exception;

    /**
     * {@return the value of some bytes} The array must not be changed.
     *
     * @param bytes the bytes
     * @throws Exception if the bytes aren't in this codec's format
     */
    T decode(byte[] bytes) throws Exception;

    /**
     * Returns whether values, once decoded, never change. Then a cache decodes a value once and gives all
     * callers the same object; otherwise each call gets one of its own.
     *
     * @return false by default
     */
    default boolean isImmutable() {
        return false;
    }

    /**
     * Returns this codec for values that never change, such as records of texts and numbers: see
     * {@link #isImmutable}. Reads from a cache are then faster, unless the cache has {@code maxIdle}, with which every
     * read decodes.
     *
     * @return the codec, which converts as this one does
     */
    default Codec<T> immutable() {
        Codec<T> codec = this;
        return new Codec<>() {
            @Override
            public String id() {
                return codec.id();
            }

            @Override
            public byte[] encode(T value) throws Exception {
                return codec.encode(value);
            }

            @Override
            public T decode(byte[] bytes) throws Exception {
                return codec.decode(bytes);
            }

            @Override
            public boolean isImmutable() {
                return true;
            }

            @Override
            public String toString() {
                return codec.toString();
            }
        };
    }

    /**
     * Converts in one direction. It may throw any exception.
     *
     * @param <A> the type of the input
     * @param <B> the type of the result
     */
    @FunctionalInterface
    interface Conversion<A, B> {
        /**
         * Converts a value.
         *
         * @param from the value
         * @return the converted value
         * @throws Exception if the value can't be converted; the call that needs it ends with
         *     {@link CodecException}
         */
        B apply(A from) throws Exception;
    }

    /**
     * Makes a codec of two functions.
     *
     * @param <T> the type of the content
     * @param id see {@link #id}
     * @param encoder makes bytes of a value
     * @param decoder makes a value of bytes
     * @return the codec
     */
    static <T> Codec<T> of(String id, Conversion<? super T, byte[]> encoder, Conversion<byte[], ? extends T> decoder) {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(encoder, "encoder");
        Objects.requireNonNull(decoder, "decoder");
        return new Codec<>() {
            @Override
            public String id() {
                return id;
            }

            @Override
            public byte[] encode(T value) throws Exception {
                return encoder.apply(value);
            }

            @Override
            public T decode(byte[] bytes) throws Exception {
                return decoder.apply(bytes);
            }

            @Override
            public String toString() {
                return id;
            }
        };
    }

    /**
     * Converts text to UTF-8. Text with unpaired surrogates, and bytes that aren't UTF-8, are refused, not replaced. Its id is {@code utf8}.
     *
     * @return the codec
     */
    static Codec<String> utf8() {
        return of("utf8", Codec::encodeUtf8, Codec::decodeUtf8).immutable();
    }

    /**
     * Stores arrays of bytes as they are, copied both ways. Its id is {@code bytes}.
     *
     * @return the codec
     */
    static Codec<byte[]> bytes() {
        return of("bytes", byte[]::clone, byte[]::clone);
    }

    /**
     * Stores {@link Bytes} as they are, without copying. Its id is {@code bytes}, for its format is that of {@link #bytes}.
     *
     * @return the codec
     */
    static Codec<Bytes> sharedBytes() {
        return of("bytes", Bytes::array, Bytes::wrap).immutable();
    }

    /**
     * Converts whole numbers to eight bytes, big-endian. Its id is {@code long}.
     *
     * @return the codec
     */
    static Codec<Long> longs() {
        Codec<Long> codec = of(
                "long",
                number -> ByteBuffer.allocate(Long.BYTES).putLong(number).array(),
                bytes -> {
                    if (bytes.length != Long.BYTES) {
                        throw new IllegalArgumentException(
                                "Cannot decode a long from " + bytes.length + " bytes; it needs exactly 8");
                    }
                    return ByteBuffer.wrap(bytes).getLong();
                });
        return codec.immutable();
    }

    // The JDK's short ways put a replacement character where text can't be represented, and two keys that differ must
    // not become one. Text is tried the short way, and only what may have been replaced takes the long one.

    private static byte[] encodeUtf8(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return encodeStrictly(text);
            }
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] encodeStrictly(String text) {
        try {
            var encoded = StandardCharsets.UTF_8
                    .newEncoder()
                    .onMalformedInput(CodingErrorAction.REPORT)
                    .encode(CharBuffer.wrap(text));
            byte[] bytes = new byte[encoded.remaining()];
            encoded.get(bytes);
            return bytes;
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(
                    "Cannot encode the text as UTF-8, because it has an unpaired surrogate", e);
        }
    }

    private static String decodeUtf8(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return text.indexOf('\uFFFD') < 0 ? text : decodeStrictly(bytes);
    }

    private static String decodeStrictly(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .onMalformedInput(CodingErrorAction.REPORT)
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("Cannot decode the text, because the bytes are not UTF-8", e);
        }
    }
}
