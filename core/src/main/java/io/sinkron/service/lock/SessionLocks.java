package io.sinkron.service.lock;

import io.sinkron.lock.LockSession;
import io.sinkron.service.Calls;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** The {@link LockSession} that an application gets when it opens a session of its own. Thread-safe. */
@NullMarked
public final class SessionLocks extends ThreadLocks implements LockSession {
    private final KeptSession session;

    SessionLocks(Calls calls, KeptSession session, RunningJobs jobs) {
        super(calls, session.grants()::acquire, session.candidates(), jobs);
        this.session = session;
    }

    /** Returns the internal session that this object wraps. */
    public KeptSession kept() {
        return session;
    }

    @Override
    public String id() {
        return session.id();
    }

    @Override
    public boolean isValid() {
        return session.isValid();
    }

    @Override
    public CompletableFuture<Void> whenOver() {
        return session.whenOver();
    }

    @Override
    public void close() {
        session.close();
    }
}
