package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The codecs on which senders and listeners agree: texts and bytes are plain, and all else is JSON. Thread-safe. */
@NullMarked
final class MessageCodecs {
    private final Supplier<Codecs> json;
    private final Map<Type, Codec<?>> known = new ConcurrentHashMap<>(
            Map.of(String.class, Codec.utf8(), byte[].class, Codec.bytes(), Bytes.class, Codec.sharedBytes()));

    MessageCodecs(Supplier<Codecs> json) {
        this.json = json;
    }

    @SuppressWarnings("unchecked") // the caller has values of this type
    Codec<Object> of(Type type) {
        return (Codec<Object>) known.computeIfAbsent(type, first -> json.get().json(type));
    }
}
