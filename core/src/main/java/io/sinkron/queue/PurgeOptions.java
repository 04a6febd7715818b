package io.sinkron.queue;

import org.jspecify.annotations.NullMarked;

/**
 * The options of a {@linkplain QueueService#purge(String, PurgeOptions) purge}. A <em>redriven</em> message is one that
 * {@link QueueService#redrive(String, String, int)} is moving to another queue, its <em>target</em>. Immutable.
 *
 * <pre>{@code
 * node.queues().purge("refunds-failed", PurgeOptions.defaults().discardRedriven(true));
 * }</pre>
 */
@NullMarked
public final class PurgeOptions {
    private static final PurgeOptions SPARING = new PurgeOptions(false);
    private static final PurgeOptions DISCARDING = new PurgeOptions(true);

    private final boolean discardRedriven;

    private PurgeOptions(boolean discardRedriven) {
        this.discardRedriven = discardRedriven;
    }

    /** {@return the default options, with which a purge keeps the redriven messages} */
    public static PurgeOptions defaults() {
        return SPARING;
    }

    /**
     * Sets whether the purge also removes the redriven messages that still wait in the queue, whatever their targets
     * are, and the dead letters that wait for room in the default dead-letter queue. Use it after a mistaken redrive. If a redrive is stuck on a message that is too
     * large for the target, raise the target's {@code maxBytes} instead, because this option would also remove the
     * messages that wait behind the large one.
     *
     * <p>Messages that have arrived stay in their target. A batch that is being transferred during the call may still
     * arrive, although the purge counts it.
     *
     * @param discard true to delete the waiting redriven messages permanently; false by default
     * @return the changed options
     */
    public PurgeOptions discardRedriven(boolean discard) {
        return discard ? DISCARDING : SPARING;
    }

    /** {@return whether the purge also removes the redriven messages that still wait in the queue} */
    public boolean discardRedriven() {
        return discardRedriven;
    }

    @Override
    public String toString() {
        return "PurgeOptions[discardRedriven=" + discardRedriven + "]";
    }
}
