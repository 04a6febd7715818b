package io.sinkron.runtime;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The threads on which a node's caches run application code if the application has supplied no executor, or if its
 * executor is too busy. Each cache uses them through {@link Share}s, which limit how many of its tasks run at once. The
 * number of threads therefore depends on the running tasks, and not on the number of open caches. Thread-safe.
 */
@NullMarked
final class SharedThreads {
    private final Platform platform;
    private final Platform.Pool threads;

    /**
     * The shares by name. A running task keeps its share from being garbage-collected. A cache that is closed and
     * reopened therefore gets the same share, and its hung tasks still count against the limit.
     */
    private final Map<String, WeakReference<Share>> shares = new WeakHashMap<>();

    /** @param name the prefix of the threads' names */
    SharedThreads(Platform platform, String name) {
        this.platform = platform;
        this.threads = platform.pool(name, Integer.MAX_VALUE, 0);
    }

    /** Returns the named share, whose limits are the same as those of a {@link Platform#callbackPool}. */
    Share ordinary(String name) {
        int size = platform.callbackThreads();
        return share(name, size, Platform.STRETCH * size);
    }

    /** Returns the named share, which never runs more than {@code size} tasks at once. */
    Share fixed(String name, int size) {
        return share(name, size, size);
    }

    private synchronized Share share(String name, int size, int stretchedSize) {
        WeakReference<Share> known = shares.get(name);
        Share share = known == null ? null : known.get();
        if (share == null) {
            share = new Share(name, platform, threads, size, stretchedSize);
            // Remove the old entry first. A put alone would keep the old key object, which the new share doesn't
            // reference, so the weak map could drop the entry.
            shares.remove(name);
            shares.put(share.name, new WeakReference<>(share));
        }
        return share;
    }
}
