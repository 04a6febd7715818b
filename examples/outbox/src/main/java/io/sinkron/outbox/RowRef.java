package io.sinkron.outbox;

import org.jspecify.annotations.NullMarked;

/** Identifies a waiting row of the outbox table, as a poll of the relay has found it. It omits the row's content. */
@NullMarked
record RowRef(long id, String key, String resendToken, String queue, int sizeBytes) {
    /**
     * Returns a value with which later statements check that the row is unchanged. A {@linkplain Outbox#resend resend}
     * changes the value, and so does a restored database that reuses the id for another row.
     */
    String version() {
        return key + resendToken;
    }
}
