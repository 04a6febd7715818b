package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.Context.Outbox.MemoryUse;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hides loaded values (those that a cache's loader has produced) that may be outdated because the cluster may have lost
 * writes. It filters the reads of main memory by a key's <em>home</em>, the member that serves the key to the other
 * nodes.
 *
 * <p>A lost write may have been the removal of any loaded value with a version below {@link Context#outdatedBelow}.
 * Such a value is therefore passed on as expired, so that it is loaded again, unless its cache has the option
 * {@code keepLoaded}. It keeps its version and its idempotency keys, and main memory doesn't change. Not thread-safe.
 */
@NullMarked
final class OutdatedValues {
    private final Context context;
    private final LineTable lines;
    private final BiConsumer<MemoryUse.Fetch, MemoryAnswer> home;

    /** Creates a filter that passes each answer on to the home. */
    OutdatedValues(Context context, LineTable lines, BiConsumer<MemoryUse.Fetch, MemoryAnswer> home) {
        this.context = context;
        this.lines = lines;
        this.home = home;
    }

    /** Returns this node's copy of the descriptor of an entry's cache; null if it has no readable copy. */
    static @Nullable Bytes localDescriptor(LineTable lines, Bytes entry) {
        Line line = lines.get(descriptorKey(entry));
        return line != null && line.isReadable() ? line.visible.value() : null;
    }

    private static Bytes descriptorKey(Bytes entry) {
        return CacheKeys.generationKey(CacheKeys.region(entry));
    }

    /** Handles main memory's answer to a read, and passes it on to the home, as expired if it may be outdated. */
    void fetched(MemoryUse.Fetch read, MemoryAnswer answer) {
        if (!(answer instanceof MemoryAnswer.Fetched fetched) || fetched.value().version() >= context.outdatedBelow) {
            home.accept(read, answer);
            return;
        }
        MemoryValue old = fetched.value();
        if (WriteRules.isClaim(old)) {
            // End this claim, which marks a load in progress (see ClaimRules). One of the lost writes may have been a
            // removal that ended the claim. If the claim stayed, its load could cache outdated data under a new
            // version.
            home.accept(read, withExpiry(old, 0));
        } else if (old.deleted() || !CacheKeys.isLoaded(read.key(), old.value())) {
            home.accept(read, answer);
        } else {
            findRetention(new MemoryUse.Describe(read, old));
        }
    }

    /**
     * Looks up in the cache's descriptor whether the cache keeps loaded values, and then answers the home's read. If
     * this node has no copy of the descriptor, it reads the one in main memory, which is up to date because descriptors
     * are written through. The home notices this extra read only as a delay.
     */
    private void findRetention(MemoryUse.Describe use) {
        Bytes key = use.read().key();
        Bytes descriptor = localDescriptor(lines, key);
        if (descriptor == null) {
            context.outbox.memory(
                    new MemoryOp.GetFenced(descriptorKey(key), use.read().epoch()), use);
        } else {
            decide(use, descriptor);
        }
    }

    /** Handles main memory's answer to the read of a descriptor. */
    void described(MemoryUse.Describe use, MemoryAnswer answer) {
        if (answer instanceof MemoryAnswer.Fetched descriptor) {
            decide(use, descriptor.value().value());
        } else {
            home.accept(use.read(), answer);
        }
    }

    private void decide(MemoryUse.Describe use, Bytes descriptor) {
        boolean isKept = Retention.of(descriptor).keepsLoaded();
        // planted: cache-17
        home.accept(
                use.read(),
                withExpiry(use.value(), isKept ? use.value().expiresAtMillis() : WriteRules.DISCARDED_MILLIS));
    }

    private static MemoryAnswer withExpiry(MemoryValue old, long millis) {
        return new MemoryAnswer.Fetched(
                new MemoryValue(old.version(), old.deleted(), old.value(), millis, old.recent()));
    }
}
