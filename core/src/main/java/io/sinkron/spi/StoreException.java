package io.sinkron.spi;

/** A store could not answer. Says whether the operation may have been done. */
public final class StoreException extends Exception {
    private static final long serialVersionUID = 1L;

    /** True if the operation may have had its effect. */
    private final boolean maybeApplied;

    /** Whether the store refuses this cluster. */
    private final boolean refusesCluster;

    /** Whether the store is out of memory. */
    private final boolean isFull;

    /**
     * Creates the exception.
     *
     * @param message what failed
     * @param maybeApplied true if the operation may have been done, false if it surely was not
     */
    public StoreException(String message, boolean maybeApplied) {
        this(message, maybeApplied, false, false);
    }

    private StoreException(String message, boolean maybeApplied, boolean refusesCluster, boolean isFull) {
        super(message);
        this.maybeApplied = maybeApplied;
        this.refusesCluster = refusesCluster;
        this.isFull = isFull;
    }

    /**
     * Creates the exception of a store that serves another cluster. Nothing was done. Requests end with it at once, because repeating them is of no use until an operator has changed something.
     *
     * @param message whose the store is, and what to do
     * @return the exception
     */
    public static StoreException ofAnotherCluster(String message) {
        return new StoreException(message, false, true, false);
    }

    /**
     * Creates the exception of a store that is out of memory. Its node stays ready, so that calls which make room reach it.
     *
     * @param message what was refused
     * @param maybeApplied true if other operations of the same call may have been done
     * @return the exception
     */
    public static StoreException ofFullStore(String message, boolean maybeApplied) {
        return new StoreException(message, maybeApplied, false, true);
    }

    /** {@return whether the store answers, but has no memory left for the call} */
    public boolean isFull() {
        return isFull;
    }

    /**
     * {@return whether the operation may have been done} False if it surely was not, so that the caller can
     * repeat it without care.
     */
    public boolean isMaybeApplied() {
        return maybeApplied;
    }

    /** {@return whether the store serves another cluster, and will refuse this one until an operator has changed something} */
    public boolean refusesCluster() {
        return refusesCluster;
    }
}
