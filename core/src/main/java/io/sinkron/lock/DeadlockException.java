package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Waiting for the lock would have closed a cycle of owners that wait for each other, so the acquire was refused.
 * Release the owner's locks and start again, or acquire the locks in the same order everywhere.
 */
public final class DeadlockException extends SinkronException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable List<CycleStep> cycle;

    /**
     * Creates the exception of a refused acquire.
     *
     * @param refusal the reason and its details
     * @param cycle the owners in wait order, from the requester on
     */
    public DeadlockException(Refusal refusal, List<CycleStep> cycle) {
        super(refusal);
        this.cycle = List.copyOf(cycle);
    }

    /**
     * {@return the cycle in wait order, from the requester back to it} Empty for an exception that was
     * serialized: it has the cycle in its message alone.
     */
    public List<CycleStep> cycle() {
        return cycle == null ? List.of() : cycle;
    }
}
