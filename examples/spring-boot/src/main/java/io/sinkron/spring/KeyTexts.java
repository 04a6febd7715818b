package io.sinkron.spring;

import io.sinkron.spring.cache.KeyText;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.Assert;

/**
 * Converts an object that identifies a lock to a string. It refuses objects with the default {@code toString()}, whose
 * result would differ from process to process.
 */
@NullMarked
final class KeyTexts {
    private KeyTexts() {}

    /** @throws IllegalArgumentException if a part of the key doesn't override {@code toString()} */
    static String of(Object key) {
        return KeyText.of(key, part -> {
            Assert.isTrue(
                    !KeyText.isWithoutText(part),
                    () -> "A lock's key of " + part.getClass()
                            + " has no toString(), so the lock's name"
                            + " differs from process to process: make it a record, give it a"
                            + " toString() with all that equals() compares, or choose another key");
            return null;
        });
    }
}
