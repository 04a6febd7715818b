package io.sinkron.service.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.cache.ReadMode;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.LineTable.Found;
import io.sinkron.service.Operation;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the lines of a cache's entries. The lines of a named cache change with the cache's {@linkplain CacheGeneration generation}, which each access needs first. Thread-safe.
 */
abstract class EntryLines {
    /** Returns the whole key of an entry's line. */
    abstract Bytes line(long generation, Bytes key);

    /** Returns the generation of an entry's line; 0 for a line that belongs to no entry. */
    abstract long generationOf(Bytes line);

    /** Returns the present generation if this node knows it without asking; 0 if it must ask. */
    abstract long ifLocal(ReadMode mode);

    /** Returns the present generation. */
    abstract CompletableFuture<Long> read(Operation<?> call);

    /** As {@link #read}, but founds no cache: returns 0 for one that doesn't exist. */
    abstract CompletableFuture<Long> readIfFounded(Operation<?> call);

    /** Makes a write of an entry; answered with {@link CacheAnswer.Outdated} if the generation of its line is over. */
    abstract CompletableFuture<Answer> write(Operation<?> call, CacheRequest write);

    /** As {@link #write}, but leaves each repetition to the caller, who has also {@linkplain #configure configured} the cache. */
    CompletableFuture<Answer> writeOnce(Operation<?> call, CacheRequest write, boolean isGuarded, long series) {
        return write(call, write);
    }

    /** Gives the cluster the options of the cache that count for all nodes, unless it has them. */
    CompletableFuture<Void> configure(Operation<?> call) {
        return CompletableFuture.completedFuture(null);
    }

    /** Whether the cluster may lack options that {@link #configure} gives it. */
    boolean isUnconfigured() {
        return false;
    }

    /** Whether any node has set the option {@code keepLoaded}, as of the generation that this node has read last. */
    boolean keepsLoaded() {
        return false;
    }

    /** Returns the generation that this node has read last; 0 for none. */
    abstract long lastKnown();

    /** Finds an entry's line for reading it again; null if it isn't here any more, or is of an older generation. */
    abstract Found find(Bytes entry);

    /** Empties the cache at one instant. */
    abstract CompletableFuture<Void> raise(Operation<?> call);

    /** Empties the cache and frees its name for another format. */
    abstract CompletableFuture<Void> destroy(Operation<?> call);
}
