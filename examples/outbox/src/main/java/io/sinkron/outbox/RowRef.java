package io.sinkron.outbox;

import org.jspecify.annotations.NullMarked;

/** A waiting row without its content, as one poll has seen it. */
@NullMarked
record RowRef(long id, String key, String resendToken, String queue, int sizeBytes) {
    /** Differs from the row's current version after a resend, and after a restored database has reused the id. */
    String version() {
        return key + resendToken;
    }
}
