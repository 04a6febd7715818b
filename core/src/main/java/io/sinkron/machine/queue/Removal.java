package io.sinkron.machine.queue;

import io.sinkron.Refusal;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Moves.Move;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a drop, or of a purge that discards redriven messages. Both first look for redriven messages. The drop
 * is refused if there are any. The purge removes them page by page, and looks again. The drop or purge itself follows a
 * look that has found none.
 *
 * <p>The owner lets no other request of the queue come between two steps, so no redrive can outdate a look. Not
 * thread-safe.
 */
@NullMarked
final class Removal {
    private final String queue;
    private final QueueOp look;
    private final QueueOp last;
    private QueueOp next;
    private long discarded;

    private Removal(String queue, int pageSize, QueueOp last) {
        this.queue = queue;
        this.look = new QueueOp.TakeMoves("", pageSize);
        this.last = last;
        this.next = look;
    }

    /** Returns the steps of a request; null if it needs no look. */
    static @Nullable Removal of(String queue, QueueRequest request) {
        if (request instanceof QueueRequest.PurgeWithRedriven) {
            return new Removal(queue, QueueOp.Redrive.MAX_STEP, new QueueOp.Purge());
        }
        return request instanceof QueueRequest.Operate operate && operate.operation() instanceof QueueOp.Drop drop
                ? new Removal(queue, 1, drop)
                : null;
    }

    /** Takes the next step. If the store fails or another owner's claim intervenes, the request looks again. */
    QueueOp takeStep() {
        QueueOp step = next;
        next = look;
        return step;
    }

    /** Whether a step comes before the drop or purge itself. */
    boolean isPreparedBy(QueueOp step) {
        return !step.equals(last);
    }

    /** Takes the answer to a preparing step. Returns the refusal if the request must end. */
    Optional<Refusal> prepared(QueueOp step, QueueAnswer answer) {
        if (step instanceof QueueOp.ForgetMoves forget) {
            discarded += forget.ids().size();
            return Optional.empty();
        }
        // The store shows dead letters only if no redriven message waits.
        List<Move> moves = answer instanceof QueueAnswer.Moves page ? page.moves() : List.of();
        if (moves.isEmpty() || moves.get(0).isDead()) {
            next = last;
        } else if (last instanceof QueueOp.Drop) {
            return Optional.of(new Refusal.BadRequest(
                    "queue",
                    "queue '" + queue + "' can't be dropped while redriven messages wait there for '"
                            + moves.get(0).to()
                            + "': let them arrive, or purge it with the option that discards redriven messages"));
        } else {
            next = new QueueOp.ForgetMoves(moves.stream().map(Move::id).toList());
        }
        return Optional.empty();
    }

    /** Returns the answer of the last step, with the discarded messages in its count. */
    QueueAnswer total(QueueAnswer answer) {
        return answer instanceof QueueAnswer.Purged purged
                ? new QueueAnswer.Purged(purged.count() + discarded)
                : answer;
    }
}
