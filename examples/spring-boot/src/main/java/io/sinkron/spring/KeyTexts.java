package io.sinkron.spring;

import io.sinkron.spring.cache.CacheKey;
import org.jspecify.annotations.NullMarked;

/** Turns the keys of locks into texts that are equal in all processes for equal keys. */
@NullMarked
final class KeyTexts {
    private KeyTexts() {}

    /** @throws IllegalArgumentException if a part of the key has no text but its identity */
    static String of(Object key) {
        return CacheKey.of(key);
    }
}
