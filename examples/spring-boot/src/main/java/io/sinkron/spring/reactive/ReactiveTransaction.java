package io.sinkron.spring.reactive;

import io.sinkron.spring.support.LostLocks;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import reactor.util.context.ContextView;

/** The locks that one reactive transaction checks before its commit, and keeps until its end. Thread-safe. */
@NullMarked
final class ReactiveTransaction {
    private final Scope scope = Scope.of(Scope.newId());
    private final Map<HeldLock, Hold> kept = new LinkedHashMap<>();
    private boolean hasEnded;

    Scope scope() {
        return scope;
    }

    /** Keeps the locks of the methods within which this transaction has begun. */
    void keepEnclosing(ContextView context) {
        HeldLock.all(context).filter(lock -> !lock.isWithin(scope)).forEach(lock -> keep(lock, lock.call()));
    }

    synchronized void keep(HeldLock lock, Hold hold) {
        // A cancel on another thread may have ended the transaction, and nothing would release the lock then.
        if (!hasEnded && !kept.containsKey(lock) && hold.enter()) {
            kept.put(lock, hold);
        }
    }

    /** Refuses the commit if one of the locks is lost. */
    synchronized void beforeCommit() {
        kept.keySet().forEach(lock -> LostLocks.check(lock.handle()));
        kept.keySet().forEach(HeldLock::committed);
    }

    /** The result completes when the locks that have no other user are released. */
    synchronized CompletableFuture<Void> end() {
        hasEnded = true;
        CompletableFuture<?>[] releases =
                kept.values().stream().map(Hold::leave).toArray(CompletableFuture<?>[]::new);
        kept.clear();
        return CompletableFuture.allOf(releases);
    }
}
