package io.sinkron.node.stores;

import io.sinkron.machine.queue.AnswerBodies;
import io.sinkron.machine.queue.Bodies;
import io.sinkron.machine.queue.Payload;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.node.Asker;
import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Completes the answers of the replicated queues whose bodies are in this member's files.
 *
 * <p>If a body can't be read, the member stops. The log has already counted the deliveries that were waiting for it, so
 * the member first returns them as undelivered, and makes no further call of a queue meanwhile. Uses no threads, clocks
 * or I/O.
 */
@NullMarked
final class BodyReads {
    /** How long commands that were under way get to arrive, so that their deliveries are returned too. */
    private static final long SETTLE_NANOS = Duration.ofMillis(500).toNanos();

    private static final long MAX_STOP_NANOS = Duration.ofSeconds(5).toNanos();

    /** A receive also reads the next bodies, up to this size and to one part in so many of the budget. */
    private static final int AHEAD_BYTES = 256 << 10;

    private static final int AHEAD_PART = 64;

    private record Read(Bodies.Unread unread, Bodies.Ahead ahead, String queue, Asker asker) {}

    private final Stores stores;
    private final Outputs outputs;
    private final Map<Long, Read> open = new HashMap<>();
    private long lastNumber;
    private String failure = "";
    private long failedNanos;
    private int returning;
    private boolean isStopped;

    BodyReads(Stores stores, Outputs outputs) {
        this.stores = stores;
        this.outputs = outputs;
    }

    /** Reads the missing bodies of one queue's answers, and then gives the asker a {@link QueueReply.Executed}. */
    void read(Bodies.Unread unread, String queue, Asker asker) {
        List<BodyRef> refs = new ArrayList<>();
        unread.answers().forEach(answer -> refs.addAll(AnswerBodies.missing(answer, unread)));
        // While reads overlap, many backlogs may be draining, and they would evict each other's bodies.
        boolean readsAhead =
                open.isEmpty() && unread.answers().stream().anyMatch(QueueAnswer.Received.class::isInstance);
        long aheadBytes = Math.min(AHEAD_BYTES, stores.state().budget().bytes() / AHEAD_PART);
        Bodies.Ahead ahead = stores.state().queues().ahead(queue, readsAhead ? aheadBytes : 0);
        refs.addAll(ahead.refs());
        open.put(++lastNumber, new Read(unread, ahead, queue, asker));
        outputs.add(new NodeEffect.ReadBodies(lastNumber, refs));
    }

    void done(Input.BodiesRead result, long now) {
        Read read = open.remove(result.number());
        if (read == null) {
            return;
        } else if (!result.failure().isEmpty()) {
            if (!hasFailed()) {
                failure = result.failure();
                failedNanos = now;
            }
            giveBack(read, now);
            return;
        }
        Iterator<Payload> payloads =
                result.bodies().stream().map(Payload::decode).iterator();
        List<QueueAnswer> whole = new ArrayList<>();
        read.unread.answers().forEach(answer -> whole.add(AnswerBodies.fill(answer, read.unread, payloads)));
        read.ahead.restore(payloads);
        read.asker.answered(new QueueReply.Executed(whole), now);
    }

    private void giveBack(Read read, long now) {
        List<QueueCommand.Execute> parts = new ArrayList<>();
        for (QueueAnswer answer : read.unread.answers()) {
            if (answer instanceof QueueAnswer.Received received
                    && !received.deliveries().isEmpty()) {
                List<String> receipts = received.deliveries().stream()
                        .map(QueueAnswer.Delivery::receipt)
                        .toList();
                QueueOp nack = new QueueOp.Nack(receipts, QueueTable.UNDELIVERED, false, "", false);
                parts.add(new QueueCommand.Execute(
                        read.queue, stores.state().queues().epoch(read.queue), List.of(nack)));
            }
        }
        if (!parts.isEmpty()) {
            returning++;
            long epoch = stores.state().view().active().epoch();
            stores.askLog(new QueueCommand.Direct(epoch, parts), (_, _) -> returning--, now);
        }
    }

    boolean hasFailed() {
        return !failure.isEmpty();
    }

    /** Stops the member after a failed read, once its deliveries are returned. The lease's timer ticks often enough. */
    void tick(long now) {
        long patience = returning == 0 && open.isEmpty() ? SETTLE_NANOS : MAX_STOP_NANOS;
        if (hasFailed() && !isStopped && now - failedNanos >= patience) {
            isStopped = true;
            outputs.add(new NodeEffect.Stop("the body of a message could not be read: " + failure));
        }
    }
}
