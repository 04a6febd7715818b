package io.sinkron.spring.cache;

import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A key of one of Spring's caches. Its text, which {@link KeyText} writes, is the key of the entry in the cluster.
 * Different keys may have the same text, because a {@code toString()} needn't show every field. So an entry also stores
 * a digest of its key's fields, which a read compares with the digest of the requested key.
 *
 * @param fields that digest, or {@link #NO_FIELDS} if the text alone tells this key from all others
 */
@NullMarked
record CacheKey(String text, long fields) {
    static final long NO_FIELDS = 0;

    static CacheKey of(Object key) {
        if (key instanceof Long || key instanceof Integer) {
            return new CacheKey(key.toString(), NO_FIELDS);
        }
        Texts texts = new Texts();
        String text = KeyText.of(key, texts);
        if (texts.isComplete) {
            return new CacheKey(text, NO_FIELDS);
        }
        String exact = KeyText.whole(key, part -> KeyFields.hidesState(part) ? KeyFields.exact(part) : null);
        return new CacheKey(text, ByteBuffer.wrap(KeyText.digest(exact)).getLong() | 1);
    }

    /**
     * Describes the parts of a key that lack a {@code toString()}, and records whether the key's text may omit some
     * state.
     */
    private static final class Texts implements KeyText.Parts {
        private boolean isComplete = true;

        @Override
        public @Nullable String write(Object part) {
            if (!KeyFields.hidesState(part)) {
                return null;
            }
            isComplete = false;
            return KeyText.isWithoutText(part) ? KeyFields.portable(part) : null;
        }
    }
}
