package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.machine.queue.QueueReply.Description;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Moves.Move;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Moves messages from one queue to another. The source's owner checks the target first, so that a full one costs no
 * write. Then it enqueues as many messages as fit, and removes them from the source. Each message has a dedup id, so
 * any node may repeat the transfer without harm.
 *
 * <p><b>Circles.</b> A job that always fails must not move between dead-letter queues forever. Each queue's settings
 * are at its own owner, so a change of settings can't check the others reliably. Instead each transfer of dead letters
 * follows the chain of dead-letter queues from the target on. If the chain leads back to the source, the messages stay
 * there until another dead-letter queue is set. Not thread-safe.
 */
final class MoveTransfer {
    /** The longest chain of dead-letter queues that is followed; a longer one counts as a circle. */
    private static final int MAX_CHAIN = 64;

    /**
     * A request that this node makes by itself of a queue at any owner.
     *
     * @param transfer the transfer that needs the answer; null if no answer is needed
     */
    record InternalRequest(String queue, QueueRequest request, MoveTransfer transfer) {}

    final String source;
    private final List<Move> moves;
    private final int maxBytes;
    private final Bytes nonce;
    private final Set<String> chain = new LinkedHashSet<>();
    private List<String> sent = List.of();
    private long room;

    /**
     * @param moves moves to one target; at least one
     * @param maxBytes the most bytes of the enqueue at the target, unless one message alone is longer
     */
    MoveTransfer(String source, List<Move> moves, int maxBytes, Bytes nonce) {
        this.source = source;
        this.moves = List.copyOf(moves);
        this.maxBytes = maxBytes;
        this.nonce = nonce;
    }

    String to() {
        return moves.get(0).to();
    }

    boolean isOfDeadLetters() {
        return moves.get(0).isDead();
    }

    /** Returns the messages that were enqueued at the target, by their ids here; empty before that. */
    List<String> sent() {
        return sent;
    }

    /** Returns the first request; empty if nothing may move. */
    Optional<InternalRequest> begin() {
        return to().equals(source) ? Optional.empty() : look(to());
    }

    /** Takes the target's description. Returns the next request; empty if no message may move now. */
    Optional<InternalRequest> looked(Answer answer) {
        boolean isTarget = chain.size() == 1;
        if (answer instanceof QueueAnswer.NoSuchQueue) {
            room = isTarget ? Long.MAX_VALUE : room;
            return send();
        } else if (!(answer instanceof Description)) {
            return Optional.empty();
        }
        QueueAnswer.Counted counted = ((Description) answer).counted();
        room = isTarget ? roomOf(counted) : room;
        Optional<String> next = isOfDeadLetters() ? counted.settings().deadLetter() : Optional.empty();
        if (room <= 0 || next.filter(source::equals).isPresent()) {
            return Optional.empty();
        }
        boolean isEnd = next.isEmpty() || chain.contains(next.get());
        return isEnd ? send() : chain.size() < MAX_CHAIN ? look(next.get()) : Optional.empty();
    }

    /**
     * Takes the target's refusal. Returns an enqueue of half as many messages if they had too many bytes, since a
     * description doesn't tell how many are free; empty if no message may move now.
     */
    Optional<InternalRequest> refused(Answer answer) {
        room = sent.size() / 2;
        return room > 0 && answer instanceof QueueAnswer.QueueFull full && full.maxBytes() > 0
                ? send()
                : Optional.empty();
    }

    private static long roomOf(QueueAnswer.Counted counted) {
        long maxLength = counted.settings().maxLength();
        return maxLength == 0 ? Long.MAX_VALUE : maxLength - counted.ready() - counted.delayed() - counted.inFlight();
    }

    private Optional<InternalRequest> look(String queue) {
        chain.add(queue);
        return Optional.of(new InternalRequest(queue, new QueueRequest.Describe(), this));
    }

    private Optional<InternalRequest> send() {
        List<String> ids = new ArrayList<>();
        List<NewMessage> messages = new ArrayList<>();
        long bytes = 0;
        for (Move move : moves) {
            bytes += move.message().sizeBytes();
            if (ids.size() >= room || !ids.isEmpty() && bytes > maxBytes) {
                break;
            }
            ids.add(move.id());
            messages.add(move.message());
        }
        sent = List.copyOf(ids);
        QueueOp enqueue = new QueueOp.Enqueue(messages, Optional.empty(), nonce);
        return Optional.of(new InternalRequest(to(), new QueueRequest.Operate(enqueue), this));
    }
}
