package io.sinkron.service.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.LineTable.Found;
import io.sinkron.service.Operation;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EntryLines} of the unnamed cache. A named cache is emptied by giving it a new <em>generation</em>, a
 * number that is part of each entry's internal key (its {@code line}). The unnamed cache can't be emptied, so its
 * generation is constant, and its internal keys omit it.
 */
@NullMarked
final class UnnamedLines extends EntryLines {
    private static final long ONLY = 1;

    private final LineCalls lines;

    UnnamedLines(LineCalls lines) {
        this.lines = lines;
    }

    @Override
    Bytes line(long generation, Bytes key) {
        return CacheKeys.unnamed(key);
    }

    @Override
    long generationOf(Bytes line) {
        return ONLY;
    }

    @Override
    long ifLocal(ReadMode mode) {
        return ONLY;
    }

    @Override
    CompletableFuture<Long> read(Operation<?> call) {
        return CompletableFuture.completedFuture(ONLY);
    }

    @Override
    CompletableFuture<Long> readIfFounded(Operation<?> call) {
        return read(call);
    }

    @Override
    CompletableFuture<Answer> write(Operation<?> call, CacheRequest write) {
        return lines.ask(call, write, Function.identity());
    }

    @Override
    long lastKnown() {
        return ONLY;
    }

    @Override
    @Nullable
    Found find(Bytes entry) {
        return null;
    }

    @Override
    CompletableFuture<Void> raise(Operation<?> call) {
        throw new UnsupportedOperationException(
                "the cache without a name can't be emptied: remove its keys, or use a cache with a name");
    }

    @Override
    CompletableFuture<Void> destroy(Operation<?> call) {
        throw new UnsupportedOperationException(
                "the cache without a name can't be destroyed: remove its keys, or use a cache with a name");
    }
}
