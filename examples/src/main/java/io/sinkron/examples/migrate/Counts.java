package io.sinkron.examples.migrate;

import org.jspecify.annotations.NullMarked;

/**
 * The numbers of migrated queues, messages and cache keys, for the migration's report. The number of cache keys
 * includes deleted and expired keys that are still stored.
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
