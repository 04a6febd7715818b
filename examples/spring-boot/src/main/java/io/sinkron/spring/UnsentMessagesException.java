package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.queue.Message;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a commit when <b>the transaction has committed</b>, but the cluster has not confirmed all messages of its
 * {@link QueueSender}. Don't repeat the transaction. Keep the {@linkplain #unsent messages}, and send them later:
 *
 * <pre>{@code
 * failure.unsent().forEach(each -> sender.send(each.queue(), each.message()));
 * }</pre>
 *
 * If the cluster was unreachable, it may have stored the first unsent message of each queue. A deduplication id makes
 * it safe to send that message again. A transaction that writes to the outbox never throws this exception.
 *
 * <p>A listener or a job gets this exception from a transaction on another thread, as in a {@code Mono}. Don't send the
 * messages yourself there, but let the method fail. If its failure is this exception or is caused by it, the starter
 * sends them before any retry. After any other failure it sends them in the background, unless {@link #unsent} has been
 * called by then. It can't tell for whom a thread works, so this applies to every transaction that sent during the failed
 * run. A message that you send again can therefore arrive twice, unless it has a deduplication id.
 */
@NullMarked
public final class UnsentMessagesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable List<Unsent> unsent;

    /** Sends the messages again, as part of the listener or job on the calling thread. */
    transient @Nullable Runnable resend;

    /** Whether someone has asked for the messages, and so is expected to send them. */
    transient volatile boolean wasRead;

    /**
     * A message that the cluster has not confirmed.
     *
     * @param queue the queue's name
     * @param message the encoded content and its options
     */
    public record Unsent(String queue, Message<Bytes> message) {}

    UnsentMessagesException(List<Unsent> unsent, @Nullable Throwable lastFailure) {
        super(
                "The transaction has committed, but " + unsent.size() + " of its messages were not sent, the first to"
                        + " the queue '" + unsent.getFirst().queue() + "': "
                        + (lastFailure == null ? "the cluster has not answered" : lastFailure.getMessage())
                        + ". Don't repeat the transaction; send these messages again. The outbox prevents this failure",
                lastFailure);
        this.unsent = List.copyOf(unsent);
    }

    /** {@return the messages in the order of their sends; empty if this exception was serialized} */
    public List<Unsent> unsent() {
        wasRead = true;
        return unsent == null ? List.of() : unsent;
    }
}
