package io.sinkron.examples.migrate;

import org.jspecify.annotations.NullMarked;

/**
 * The numbers of migrated queues, messages and cache keys, for the migration's report. Cache keys include those that
 * were deleted or have expired.
 */
@NullMarked
record Counts(long queues, long messages, long cacheKeys) {
    static final Counts NONE = new Counts(0, 0, 0);

    Counts plusQueue(long itsMessages) {
        return plus(new Counts(1, itsMessages, 0));
    }

    Counts plus(Counts more) {
        return new Counts(queues + more.queues, messages + more.messages, cacheKeys + more.cacheKeys);
    }
}
