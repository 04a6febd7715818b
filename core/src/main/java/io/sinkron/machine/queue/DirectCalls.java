package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.machine.queue.OutStreams.OpenCall;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.queue.Work.Nonces;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the calls of this node that skip their queue's owner, and makes {@link QueueCommand.Direct} commands of them.
 * These are sends, acks, extensions, and receives that will probably get a message, for queues in the replicated state.
 *
 * <p><b>The choice</b> rests on this node's replica, which may be behind. Both paths give correct answers, so a wrong
 * choice only costs time. A call that would feed a waiting consumer goes to the owner, which then stores and delivers
 * with one command.
 *
 * <p><b>Order.</b> A command may be lost and sent again behind later ones, and either path may overtake the other. So
 * the sends to one queue are under way in one command or at the owner, never both; further ones wait here. Pure.
 */
@NullMarked
final class DirectCalls {
    /** The most commands under way. Calls gather behind them, so commands grow with the load. */
    private static final int MAX_COMMANDS = 8;

    /** The most calls in one command. */
    private static final int MAX_CALLS = 512;

    /** The most nonces that wait for a command. The store forgets others after their time. */
    private static final int MAX_SETTLED = 4_096;

    /** How many nonces are worth a command of their own at a quiet node; {@link #MAX_CALLS} are at a busy one. */
    private static final int QUIET_SETTLED = 16;

    /** One operation of a command, and its call; null for an operation without one. */
    record Step(QueueOp operation, @Nullable OpenCall call) {}

    /** The open sends of this node to one queue. */
    private static final class Sends {
        final Set<OpenCall> waiting = new LinkedHashSet<>();
        int underWay;
        boolean areDirect;
    }

    private final QueueBrokerOptions options;
    private final Supplier<QueueTables> replica;
    private final Nonces nonces;
    private final Map<String, Sends> sends = new HashMap<>();

    /** The calls for the next command. A send stands for those that wait behind it, too. */
    private final Set<OpenCall> gathered = new LinkedHashSet<>();

    private final Set<OpenCall> forOwners = new LinkedHashSet<>();
    private final Map<String, List<Bytes>> settled = new LinkedHashMap<>();
    private final Map<Long, List<Step>> underWay = new HashMap<>();
    private int settledCount;
    private boolean isAllowed;
    private long nextNumber = 1;

    DirectCalls(QueueBrokerOptions options, Supplier<QueueTables> replica, Nonces nonces) {
        this.options = options;
        this.replica = replica;
        this.nonces = nonces;
    }

    /** Sets whether further calls may skip the owners. */
    void allow(boolean allowed) {
        isAllowed = allowed;
    }

    /** Takes a new call of a client. It goes into a command, or {@link #pollForOwner} returns it, now or later. */
    void add(OpenCall call) {
        call.stage = OpenCall.Stage.GATHERED;
        if (call.isSend()) {
            Sends open = sends.computeIfAbsent(call.queue, queue -> new Sends());
            open.waiting.add(call);
            advance(call.queue, open);
        } else {
            (isDirect(call) ? gathered : forOwners).add(call);
        }
    }

    private void advance(String queue, Sends open) {
        while (!open.waiting.isEmpty()) {
            OpenCall first = open.waiting.iterator().next();
            boolean isDirect = isDirect(first);
            if (open.underWay > 0 && (isDirect || open.areDirect)) {
                return;
            }
            open.waiting.remove(first);
            open.underWay++;
            open.areDirect = isDirect;
            (isDirect ? gathered : forOwners).add(first);
        }
        if (open.underWay == 0) {
            sends.remove(queue);
        }
    }

    /** Returns a queue of the replica; null if it isn't there, or if no call may skip its owner. */
    private @Nullable QueueTable table(String queue) {
        return isAllowed ? replica.get().existing(queue) : null;
    }

    private boolean isDirect(OpenCall call) {
        QueueTable table = table(call.queue);
        if (table == null || table.level() < NeededLevel.of(call.request).level()) {
            return false;
        }
        if (!(call.request instanceof QueueRequest.Operate operate)) {
            // The owner must know a client's receive, to take its messages back when the client repeats it.
            return call.isDequeue() && call.relay.isEmpty() && table.canDeliver();
        }
        boolean hasWaiter = table.isAwaited() && !table.canDeliver();
        if (operate.operation() instanceof QueueOp.Ack) {
            return !call.maybeDone && !(hasWaiter && table.hasReady());
        }
        return call.isSend() ? !hasWaiter : operate.operation() instanceof QueueOp.Extend;
    }

    /** Takes the next call that must go to its queue's owner; null for none. */
    @Nullable
    OpenCall pollForOwner() {
        return forOwners.isEmpty() ? null : removeFirst(forOwners);
    }

    private static OpenCall removeFirst(Set<OpenCall> calls) {
        OpenCall first = calls.iterator().next();
        calls.remove(first);
        return first;
    }

    /** Takes the end of a client's call, on either path. */
    void ended(OpenCall call) {
        if (call.stage == OpenCall.Stage.PROPOSED) {
            call.stage = OpenCall.Stage.ABANDONED;
        } else if (call.stage == OpenCall.Stage.GATHERED) {
            gathered.remove(call);
            forOwners.remove(call);
        }
        if (call.isSend()) {
            Sends open = sendsOf(call);
            open.underWay -= open.waiting.remove(call) ? 0 : 1;
            advance(call.queue, open);
        }
    }

    private Sends sendsOf(OpenCall send) {
        return Objects.requireNonNull(sends.get(send.queue));
    }

    /**
     * Lets the store forget an enqueue with the next command, because its caller has the answer. Returns false if that
     * is left to the queue's owner.
     */
    boolean settled(String queue, Bytes nonce) {
        if (table(queue) == null || settledCount >= MAX_SETTLED) {
            return false;
        }
        settled.computeIfAbsent(queue, name -> new ArrayList<>()).add(nonce);
        settledCount++;
        return true;
    }

    /**
     * Makes commands of the gathered calls, for the view of this epoch.
     *
     * @param isOwnerIdle whether this node has no call at the store as an owner
     */
    void flush(List<QueueEffect> effects, long viewEpoch, boolean isOwnerIdle) {
        int enough = isOwnerIdle && isIdle() ? QUIET_SETTLED : MAX_CALLS;
        while ((!gathered.isEmpty() || settledCount >= enough) && underWay.size() < MAX_COMMANDS) {
            List<Step> steps = new ArrayList<>();
            List<QueueCommand.Execute> parts = new ArrayList<>();
            nextSteps().forEach((queue, ofQueue) -> {
                List<QueueOp> operations = new ArrayList<>(ofQueue.size());
                ofQueue.forEach(step -> operations.add(step.operation));
                parts.add(new QueueCommand.Execute(
                        queue, replica.get().table(queue).epoch(), operations));
                steps.addAll(ofQueue);
            });
            underWay.put(nextNumber, steps);
            effects.add(new QueueEffect.Propose(nextNumber++, new QueueCommand.Direct(viewEpoch, parts)));
        }
    }

    /** Takes the steps of the next command, by queue. */
    private Map<String, List<Step>> nextSteps() {
        Map<String, List<Step>> steps = new LinkedHashMap<>();
        Set<OpenCall> from = gathered;
        long bytes = 0;
        for (int count = 0; count < MAX_CALLS && !from.isEmpty(); count++) {
            bytes += RequestRules.sizeBytes(from.iterator().next().request);
            if (count > 0 && bytes > options.maxBatchBytes()) {
                break;
            }
            OpenCall call = removeFirst(from);
            call.stage = OpenCall.Stage.PROPOSED;
            steps.computeIfAbsent(call.queue, queue -> new ArrayList<>()).add(new Step(operation(call), call));
            if (call.isSend()) {
                Sends open = sendsOf(call);
                open.underWay += from == gathered ? 0 : 1;
                from = open.waiting.isEmpty() ? gathered : open.waiting;
            }
        }
        settled.forEach((queue, ofQueue) -> steps.computeIfAbsent(queue, name -> new ArrayList<>())
                .add(new Step(new QueueOp.Settle(ofQueue), null)));
        settled.clear();
        settledCount = 0;
        return steps;
    }

    /** The log applies a command once, so the store needn't remember a plain send that no client can repeat. */
    private QueueOp operation(OpenCall call) {
        if (call.request instanceof QueueRequest.Dequeue dequeue) {
            return dequeue.receive(nonces.next());
        }
        QueueOp operation = ((QueueRequest.Operate) call.request).operation();
        return operation instanceof QueueOp.Enqueue enqueue && call.relay.isEmpty() && call.request.isOnlyAdding()
                ? new QueueOp.Enqueue(enqueue.messages(), Optional.empty(), enqueue.nonce())
                : operation;
    }

    /** Ends a command, and returns its steps in the order of their answers. */
    List<Step> answered(long number) {
        return Objects.requireNonNull(underWay.remove(number));
    }

    /** Whether no command is under way. */
    boolean isIdle() {
        return underWay.isEmpty();
    }
}
