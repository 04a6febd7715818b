package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.lock.LockStatus.Holder;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lock stayed busy until the wait ran out, or was busy and no wait was asked for. Nothing is held; try again later. */
public final class LockTimeoutException extends SinkronException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable List<Holder> holders;
    private final Duration waited;

    /**
     * Creates the exception of a refused acquire.
     *
     * @param refusal the reason and its details
     * @param holders the owners that held the lock at the end of the wait
     * @param waited how long the acquire has waited
     */
    public LockTimeoutException(Refusal refusal, List<Holder> holders, Duration waited) {
        super(refusal);
        this.holders = List.copyOf(holders);
        this.waited = waited;
    }

    /**
     * {@return the owners that held the lock at the end of the wait, the oldest first; at most {@link LockLimits#holdersNamed}} Empty if the lock had no holder ({@link LockRequest#holdAtLeast}),
     * and for an exception that was serialized. Only the first one has its label.
     */
    public List<Holder> holders() {
        return holders == null ? List.of() : holders;
    }

    /** {@return how long the acquire has waited} */
    public Duration waited() {
        return waited;
    }
}
