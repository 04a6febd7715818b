package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.machine.queue.OwnerState.OwnedQueue;
import io.sinkron.machine.queue.OwnerState.OwnedQueue.Purpose;
import io.sinkron.machine.queue.OwnerState.OwnedQueue.Step;
import io.sinkron.machine.queue.Work.Nonces;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Builds the next call to the store for a queue. It contains everything that arrived during the previous call, within
 * the limits, in this order: the claim, if this node hasn't made it; a sweep; the end of moves; requests
 * ({@link #groupByKind}); receives for waiting consumers; the next moves. The receives come late, so that they get the
 * messages that the requests made ready.
 */
final class BatchMaker {
    /** The most messages that a sweep of the owner touches: with the receive's own, about 500 a call. */
    static final int SWEEP_LIMIT = 256;

    /** The most moves that the owner handles together. */
    static final int MOVES_LIMIT = 64;

    /** The most enqueues that the store is told to forget together: more than one call has requests. */
    static final int SETTLE_LIMIT = 512;

    /** The most consumers that are woken without knowing whether there is a message. */
    static final int MAX_WAKE_HINT = 64;

    private static final List<Class<?>> GROUPED_KINDS =
            List.of(QueueOp.Ack.class, QueueOp.Enqueue.class, QueueOp.Receive.class);

    private final QueueBrokerOptions options;
    private final Nonces nonces;

    BatchMaker(QueueBrokerOptions options, Nonces nonces) {
        this.options = options;
        this.nonces = nonces;
    }

    /** Returns the steps of the next call, marked as under way; empty if there is nothing to do. */
    List<Step> next(OwnedQueue queue) {
        List<Step> steps = new ArrayList<>();
        if (queue.claim == 0 && needsClaim(queue)) {
            steps.add(new Step(Purpose.CLAIM, new QueueOp.Claim(), null));
            addSweep(queue, steps);
        } else if (queue.isSweepDue) {
            addSweep(queue, steps);
        }
        if (!queue.arrived.isEmpty()) {
            steps.add(new Step(Purpose.FORGET_MOVES, new QueueOp.ForgetMoves(queue.arrived), null));
        }
        addSettled(queue, steps);
        addRequests(queue, steps);
        groupByKind(steps);
        addWakes(queue, steps);
        if (queue.hasMoves && queue.transfer == null && !queue.isMoveBackingOff) {
            steps.add(new Step(Purpose.TAKE_MOVES, new QueueOp.TakeMoves(queue.movesBehind, MOVES_LIMIT), null));
        }
        return steps;
    }

    /** Joins the next call that writes anyway, because a call that only reads needs no log entry. */
    private static void addSettled(OwnedQueue queue, List<Step> steps) {
        if (!queue.settled.isEmpty()
                && !queue.pending.isEmpty()
                && !queue.pending.iterator().next().isRead()) {
            List<Bytes> some = queue.settled.subList(0, Math.min(SETTLE_LIMIT, queue.settled.size()));
            steps.add(new Step(Purpose.SETTLE, new QueueOp.Settle(some), null));
            some.clear();
        }
    }

    private static boolean needsClaim(OwnedQueue queue) {
        return queue.isSweepDue
                || !queue.pending.isEmpty()
                || !queue.parked.isEmpty()
                || !queue.arrived.isEmpty()
                || queue.hasMoves;
    }

    private static void addSweep(OwnedQueue queue, List<Step> steps) {
        queue.isSweepDue = false;
        steps.add(new Step(Purpose.SWEEP, new QueueOp.Sweep(SWEEP_LIMIT), null));
    }

    private void addRequests(OwnedQueue queue, List<Step> steps) {
        long bytes = 0;
        Iterator<Work> pending = queue.pending.iterator();
        while (pending.hasNext() && steps.size() + 2 < options.maxBatchOperations()) {
            Work work = pending.next();
            if (bytes > 0 && bytes + work.sizeBytes > options.maxBatchBytes()) {
                return;
            }
            bytes += work.sizeBytes;
            pending.remove();
            work.stage = Work.Stage.IN_STORE;
            if (work.isRead() && !endsWithSweep(steps)) {
                addSweep(queue, steps);
            }
            steps.add(new Step(Purpose.REQUEST, work.operation(nonces), work));
            hint(queue, readied(work.request));
            if (queue.alone > 0) {
                queue.alone--;
                return;
            }
        }
    }

    /**
     * Sorts each run of acks, enqueues and receives into this order, because a store does neighbours of one kind
     * together. Requests of one kind keep their order, and all other steps keep their places. No caller has an
     * answer yet, so any order is linearizable; in this one, acks make room for enqueues, and both feed the receives.
     */
    private static void groupByKind(List<Step> steps) {
        int from = 0;
        for (int i = 0; i <= steps.size(); i++) {
            if (i == steps.size() || rank(steps.get(i)) < 0) {
                if (i - from > 2) {
                    steps.subList(from, i).sort(Comparator.comparingInt(BatchMaker::rank));
                }
                from = i + 1;
            }
        }
    }

    private static int rank(Step step) {
        return GROUPED_KINDS.indexOf(step.operation().getClass());
    }

    private static boolean endsWithSweep(List<Step> steps) {
        return !steps.isEmpty() && steps.get(steps.size() - 1).purpose() == Purpose.SWEEP;
    }

    private void addWakes(OwnedQueue queue, List<Step> steps) {
        int room = options.maxBatchOperations() - 1 - steps.size();
        int wakes = Math.min(room, queue.wakeHint);
        Iterator<Work> parked = queue.parked.iterator();
        while (wakes > 0 && parked.hasNext()) {
            Work work = parked.next();
            work.stage = Work.Stage.WAKING;
            steps.add(new Step(Purpose.WAKE, work.operation(nonces), work));
            wakes--;
        }
    }

    /** Raises the estimate of how many waiting consumers could get a message. */
    static void hint(OwnedQueue queue, long messages) {
        queue.wakeHint = (int) Math.min(MAX_WAKE_HINT, queue.wakeHint + messages);
    }

    /** Returns how many messages a request may make ready; for those that remove messages, the next ones of their groups. */
    private static int readied(QueueRequest request) {
        if (!(request instanceof QueueRequest.Operate operate)) {
            return 0;
        } else if (operate.operation() instanceof QueueOp.Enqueue enqueue) {
            return enqueue.messages().size();
        } else if (operate.operation() instanceof QueueOp.Nack nack) {
            return nack.receipts().size();
        } else if (operate.operation() instanceof QueueOp.Ack ack) {
            return ack.receipts().size();
        } else if (operate.operation() instanceof QueueOp.Reschedule) {
            // planted: queue-07
            return 1;
        } else if (operate.operation() instanceof QueueOp.ReturnConsumer
                || operate.operation() instanceof QueueOp.Redrive
                || operate.operation() instanceof QueueOp.Pause pause && !pause.paused()) {
            return MAX_WAKE_HINT;
        }
        return 0;
    }
}
