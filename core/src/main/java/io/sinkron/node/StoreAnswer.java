package io.sinkron.node;

import io.sinkron.Answer;
import io.sinkron.spi.MemoryAnswer;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Answers that only a {@link StoreRequest} can get. Each kind of request names the type of its usual answer, which may
 * be declared elsewhere. Immutable.
 */
@NullMarked
public sealed interface StoreAnswer extends Answer {
    /** The names of the external store's queues. */
    record Names(List<String> names) implements StoreAnswer {}

    /**
     * The answers of the external cache store, with the server that gave them, so that the node can detect a failover.
     * The {@link Asker} receives only the answers, in the same form as from the log.
     *
     * @param server the result of {@link io.sinkron.spi.MemoryStore#server}
     */
    record FromServer(String server, List<MemoryAnswer> answers) implements StoreAnswer {}

    /**
     * The request has failed, and may be repeated.
     *
     * @param maybeApplied false if it surely had no effect
     */
    record Failed(boolean maybeApplied, String reason) implements StoreAnswer {}
}
