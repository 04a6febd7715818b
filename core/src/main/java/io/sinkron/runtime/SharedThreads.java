package io.sinkron.runtime;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The threads on which all caches of a node run the application's code. Each {@link Share} bounds its own tasks, so the
 * number of threads follows the tasks that run, and not the caches that are open. Thread-safe.
 */
@NullMarked
final class SharedThreads {
    private final Platform platform;
    private final Platform.Pool threads;

    /** A running task keeps its share. So a cache that is opened again gets no further threads beside its hung ones. */
    private final Map<String, WeakReference<Share>> shares = new WeakHashMap<>();

    /** @param name the prefix of the threads' names */
    SharedThreads(Platform platform, String name) {
        this.platform = platform;
        this.threads = platform.pool(name, Integer.MAX_VALUE, 0);
    }

    /** Returns a share that runs as many tasks as a {@link Platform#callbackPool}. */
    Share ordinary(String name) {
        int size = platform.callbackThreads();
        return share(name, size, Platform.STRETCH * size);
    }

    /** Returns a share that never runs more than so many tasks. */
    Share fixed(String name, int size) {
        return share(name, size, size);
    }

    private synchronized Share share(String name, int size, int stretchedSize) {
        WeakReference<Share> known = shares.get(name);
        Share share = known == null ? null : known.get();
        if (share == null) {
            share = new Share(name, platform, threads, size, stretchedSize);
            // A put would keep the old key, which nothing holds.
            shares.remove(name);
            shares.put(share.name, new WeakReference<>(share));
        }
        return share;
    }
}
