package io.sinkron.spring.cache;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A value that is ready to be written to a cache.
 *
 * @param json its stored form, or null if the value stays in this process
 * @param isExact whether the value comes back from that JSON the same, class by class and field by field
 * @param copy the object that was decoded from the JSON, if it equals the value exactly
 */
@NullMarked
record Encoded(
        @Nullable Object value,
        @Nullable StoredJson json,
        boolean isExact,
        @Nullable Object copy) {
    static Encoded local(@Nullable Object value) {
        return new Encoded(value, null, false, null);
    }

    /**
     * Returns whether the application has changed the value since it was encoded. Returns false if the value has no
     * exact copy to compare it with.
     */
    boolean isChanged() {
        return isExact && value != null && !PlainData.isSame(value, copy);
    }
}
