package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.common.Limits;
import io.sinkron.common.Timers;
import io.sinkron.machine.queue.OwnerState.OwnedQueue;
import io.sinkron.machine.queue.OwnerState.OwnedQueue.Purpose;
import io.sinkron.machine.queue.OwnerState.OwnedQueue.Step;
import io.sinkron.machine.queue.QueueRequest.ChangeBinding;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.queue.Work.Nonces;
import io.sinkron.machine.queue.Work.Stage;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Moves.Move;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The duties of a topic's owner. It has the store copy the ready messages into one <em>lane</em> for each bound queue,
 * and transfers the lanes side by side, so that no queue holds up another.
 *
 * <p>Only the owner proposes changes of a topic's bindings, and they take effect only in its view. So its replica knows
 * all of them. A bind is answered after one more call to the store, which ends the calls that lack the new queue.
 *
 * <p>A new owner learns of the lanes from its rounds of moves, which also report their obstacles. It transfers every
 * lane, whether or not its queue is bound, because only an unbind may discard copies. Not thread-safe.
 */
@NullMarked
final class TopicOwner {
    /** The most transfers of one topic that are under way. Each holds a page of messages. */
    private static final int MAX_TRANSFERS = 8;

    /** The most copies that one operation makes. */
    private static final int MAX_COPIES = 4_096;

    /** Copying pauses while it is this far ahead of every queue. */
    private static final int MAX_COPIES_AHEAD = 65_536;

    /** The page size for a queue that has refused copies. */
    private static final int SHORT_PAGE = 64;

    private record Proposed(OwnedQueue topic, Work work, long viewEpoch) {}

    private record Backoff(OwnedQueue topic, CopyLane lane) {}

    private final QueueBrokerOptions options;
    private final OwnerState state;
    private final TransferBudget transfers;
    private final Nonces nonces;
    private final Supplier<QueueTables> replica;
    private final Consumer<OwnedQueue> changed;
    private final Map<Long, Proposed> proposed = new HashMap<>();
    private final Timers<Backoff> backoffs = new Timers<>();
    private long nextNumber;

    /** @param changed makes the owner build a queue's next call to the store */
    TopicOwner(
            QueueBrokerOptions options,
            OwnerState state,
            TransferBudget transfers,
            Nonces nonces,
            Supplier<QueueTables> replica,
            Consumer<OwnedQueue> changed) {
        this.options = options;
        this.state = state;
        this.transfers = transfers;
        this.nonces = nonces;
        this.replica = replica;
        this.changed = changed;
    }

    boolean isTopic(String queue) {
        return replica.get().bindings().isTopic(queue);
    }

    /** Ends the requests that a topic doesn't serve, including those that came before its first binding. */
    void refuseRequests(OwnedQueue queue) {
        if (isTopic(queue.name)) {
            for (Work work : Stream.of(queue.pending, queue.parked, queue.watches)
                    .flatMap(works -> works.stream())
                    .toList()) {
                replica.get().bindings().refusal(queue.name, work.request).ifPresent(refusal -> {
                    queue.pending.remove(work);
                    state.unpark(queue, work);
                    state.finish(work, refusal);
                });
            }
        }
    }

    // ---- copies

    /** Takes a queue's number of ready messages. A topic is swept regularly, because a store may lose writes. */
    void looked(OwnedQueue queue, long ready, long now) {
        if (isTopic(queue.name)) {
            queue.isCopyDue |= ready > 0;
            state.guard(queue, now);
        }
    }

    /** Ends a call to the store with the removal of arrived copies, the making of new ones, and the next pages. */
    void addSteps(OwnedQueue topic, List<Step> steps) {
        List<String> bound = replica.get().bindings().of(topic.name);
        topic.isCopyDue &= !bound.isEmpty();
        if (!topic.isCopyDue && topic.lanes.isEmpty()) {
            return;
        }
        Consumer<QueueOp> add = operation -> steps.add(new Step(Purpose.COPIES, operation, null));
        int room = MAX_TRANSFERS;
        int page = topic.forgetPage;
        for (CopyLane lane : topic.lanes.values()) {
            room -= lane.transfer == null ? 0 : 1;
            if (!lane.arrived.isEmpty()) {
                add.accept(new QueueOp.ForgetCopies(
                        lane.to, lane.arrived.stream().limit(page).toList()));
            }
            if (!lane.unbinds.isEmpty() && bound.contains(lane.to)) {
                endUnbinds(lane); // a later bind has overtaken them
            } else if (!lane.unbinds.isEmpty() && lane.transfer == null && lane.arrived.size() <= page) {
                add.accept(new QueueOp.ForgetCopies(lane.to, List.of()));
            }
        }
        if (topic.isCopyDue && mayCopy(topic, bound)) {
            topic.isCopyDue = false;
            bound.forEach(to -> lane(topic, to));
            add.accept(new QueueOp.Copy(bound, Math.min(Limits.MAX_MESSAGES, MAX_COPIES / bound.size())));
        }
        for (CopyLane lane : List.copyOf(topic.lanes.values())) {
            boolean isIdle = lane.transfer == null && lane.arrived.size() <= page && lane.unbinds.isEmpty();
            if (isIdle && !lane.isBackingOff && room-- > 0 && transfers.reserve(topic, steps)) {
                topic.lanes.putLast(lane.to, lane);
                add.accept(new QueueOp.TakeCopies(lane.to, lane.obstacle.isEmpty() ? Limits.MAX_MESSAGES : SHORT_PAGE));
            }
        }
    }

    /** Copying adds to the state even if that is full. So once room is short, it keeps pace with the slowest queue. */
    private boolean mayCopy(OwnedQueue topic, List<String> bound) {
        LongStream waiting = bound.stream().map(topic.lanes::get).mapToLong(lane -> lane == null ? 0 : lane.waiting);
        return replica.get().hasRoomForCopies(topic.name)
                ? waiting.anyMatch(count -> count * bound.size() < MAX_COPIES_AHEAD)
                : waiting.allMatch(count -> count == 0);
    }

    private static CopyLane lane(OwnedQueue topic, String to) {
        return topic.lanes.computeIfAbsent(to, CopyLane::new);
    }

    /** Takes the answer to one of these steps. */
    void stored(OwnedQueue topic, QueueOp operation, QueueAnswer answer, long now) {
        long count = answer instanceof QueueAnswer.Purged purged ? purged.count() : 0;
        if (topic.isReleased) {
            return;
        } else if (operation instanceof QueueOp.Copy copy) {
            topic.isCopyDue |= count == copy.limit();
            copy.to().forEach(to -> lane(topic, to).waiting += count);
        } else if (operation instanceof QueueOp.TakeCopies take) {
            transfer(
                    topic,
                    lane(topic, take.to()),
                    answer instanceof QueueAnswer.Moves page ? page.moves() : List.of(),
                    now);
        } else if (operation instanceof QueueOp.ForgetCopies forget) {
            CopyLane lane = lane(topic, forget.to());
            lane.arrived.subList(0, forget.ids().size()).clear();
            topic.forgetPage = Math.clamp(2L * forget.ids().size(), topic.forgetPage, Limits.MAX_MESSAGES);
            lane.waiting = Math.max(0, lane.waiting - count);
            if (forget.ids().isEmpty()) {
                lane.discarded += count;
                if (count < QueueOp.ForgetCopies.MAX_STEP) {
                    endUnbinds(lane);
                    topic.lanes.remove(lane.to);
                    state.beginRound(topic);
                }
            }
        }
    }

    private void transfer(OwnedQueue topic, CopyLane lane, List<Move> page, long now) {
        if (!lane.unbinds.isEmpty()) {
            return;
        } else if (page.isEmpty()) {
            topic.lanes.remove(lane.to);
        }
        List<Move> alive = new ArrayList<>();
        for (Move copy : page) {
            if (copy.message().ttlMillis() == QueueOp.TakeCopies.EXPIRED) {
                lane.arrived.add(copy.id());
            } else {
                alive.add(new Move(copy.id(), lane.to, copy.message(), false));
            }
        }
        if (!alive.isEmpty()) {
            MoveTransfer transfer = new MoveTransfer(topic.name, alive, options.maxBatchBytes(), nonces.next(), false);
            transfer.deadWhenFull = lane.deadWhenFull;
            lane.transfer = transfer;
            lane.offered = alive.size();
            transfer.begin(topic.tableIn(replica.get()).map(_ -> replica.get()))
                    .ifPresentOrElse(state::send, () -> backOff(topic, lane, transfer, now));
        }
    }

    static boolean awaits(OwnedQueue topic, MoveTransfer transfer) {
        CopyLane lane = topic.lanes.get(transfer.to());
        return lane != null && transfer.equals(lane.transfer);
    }

    /** Takes the answer to a request of a transfer of copies. */
    void transferred(OwnedQueue topic, MoveTransfer transfer, Answer answer, long now) {
        if (!awaits(topic, transfer)) {
            return;
        }
        CopyLane lane = lane(topic, transfer.to());
        if (answer instanceof QueueAnswer.Enqueued) {
            lane.arrived.addAll(transfer.sent());
            lane.obstacle = transfer.sent().size() < lane.offered ? lane.obstacle : "";
            lane.failures = 0;
            lane.deadWhenFull = transfer.isExchange() ? transfer.deadWhenFull : Long.MAX_VALUE;
            lane.transfer = null;
        } else {
            transfer.next(answer).ifPresentOrElse(state::send, () -> backOff(topic, lane, transfer, now));
        }
        changed.accept(topic);
    }

    private void backOff(OwnedQueue topic, CopyLane lane, MoveTransfer transfer, long now) {
        lane.transfer = null;
        lane.obstacle = transfer.obstacle().isEmpty() ? lane.obstacle : transfer.obstacle();
        lane.isBackingOff = true;
        backoffs.schedule(now + OwnerState.backoffNanos(lane.failures++), new Backoff(topic, lane));
        topic.hasMoves = true;
    }

    /** Takes a lane that a round of moves has found, and lets the round continue behind it. */
    void found(OwnedQueue topic, String target) {
        CopyLane lane = lane(topic, QueueOp.Copy.queueOf(target).orElseThrow());
        topic.movesBehind = target;
        if (!lane.obstacle.isEmpty()) {
            topic.obstacle = "copies that can't move to '" + lane.to + "': " + lane.obstacle;
        }
    }

    /** Takes the answer to a request, and adds the bound queue that is most to blame if the topic is full. */
    static QueueAnswer answered(OwnedQueue topic, QueueAnswer answer) {
        if (answer instanceof QueueAnswer.Enqueued) {
            // The store has had room for a send, so earlier dead letters no longer count against the lanes.
            topic.lanes.values().forEach(lane -> lane.deadWhenFull = Long.MAX_VALUE);
        }
        return answer instanceof QueueAnswer.QueueFull full && !full.equals(QueueAnswer.QueueFull.OUT_OF_MEMORY)
                ? topic.lanes.values().stream()
                        .filter(lane -> !lane.obstacle.isEmpty())
                        .max(Comparator.comparingLong(lane -> lane.waiting))
                        .map(lane -> new QueueAnswer.QueueFull(full.maxLength(), full.maxBytes(), false, lane.to))
                        .orElse(full)
                : answer;
    }

    void tick(long now) {
        for (Backoff over = backoffs.poll(now); over != null; over = backoffs.poll(now)) {
            over.lane.isBackingOff = false;
            changed.accept(over.topic);
        }
    }

    long earliest(long other) {
        return backoffs.earliest(other);
    }

    // ---- bindings

    /**
     * Takes the answer to a step of a bind or an unbind. The first step shows that the store knows copies. A bind then
     * counts the queue's deliveries, and after its command it creates the topic.
     */
    void prepared(OwnedQueue topic, Step step, QueueAnswer answer, long viewEpoch) {
        Work work = step.work();
        ChangeBinding change = (ChangeBinding) work.request;
        boolean hasConsumer =
                topic.isAwaited() || (answer instanceof QueueAnswer.Counted counted && counted.inFlight() > 0);
        if (work.isFinished() || topic.isReleased) {
            return;
        } else if (step.operation() instanceof QueueOp.Configure) {
            // The binding stands even if a full store can't create the topic yet.
            state.finish(work, new QueueAnswer.Purged(0));
        } else if (!change.isBound() || isTopic(topic.name)) {
            propose(topic, work, change, viewEpoch);
        } else if (step.operation() instanceof QueueOp.TakeCopies) {
            continueWith(topic, work, new QueueOp.Stats());
        } else if (hasConsumer) {
            state.finish(
                    work,
                    new Refusal.BadRequest(
                            "topic",
                            "'" + topic.name + "' can't become a topic while it has a consumer or unacknowledged"
                                    + " deliveries: close the consumer, and bind a queue for it too"));
        } else {
            propose(topic, work, change, viewEpoch);
        }
    }

    private void continueWith(OwnedQueue topic, Work work, QueueOp operation) {
        work.bindingStep = operation;
        work.stage = Stage.PENDING;
        topic.pending.add(work);
    }

    private void propose(OwnedQueue topic, Work work, ChangeBinding change, long viewEpoch) {
        proposed.put(++nextNumber, new Proposed(topic, work, viewEpoch));
        state.out.add(new QueueEffect.ProposeBinding(
                nextNumber, new QueueCommand.ChangeBinding(viewEpoch, topic.name, change.queue(), change.isBound())));
    }

    /** Takes the result of a command, which this node's replica has applied unless it is a refusal. */
    void applied(long number, Answer result, long viewEpoch) {
        Proposed command = Objects.requireNonNull(proposed.remove(number));
        OwnedQueue topic = command.topic;
        Work work = command.work;
        ChangeBinding change = (ChangeBinding) work.request;
        boolean isDone = !(result instanceof Refusal);
        work.maybeDone |= isDone || result instanceof Refusal.OutcomeUnknown;
        topic.isSweepDue = true;
        changed.accept(topic);
        if (isDone && !change.isBound() && !topic.isReleased) {
            lane(topic, change.queue()).unbinds.add(work); // the copies are discarded even if the call has ended
        } else if (work.isFinished()) {
            return;
        } else if (topic.isReleased || (!isDone && command.viewEpoch != viewEpoch)) {
            state.finishMoved(work, viewEpoch);
        } else if (isDone) {
            continueWith(topic, work, new QueueOp.Configure(QueueSettings.defaults(), true));
        } else {
            state.finish(work, result);
        }
    }

    private void endUnbinds(CopyLane lane) {
        for (Work work : lane.unbinds) {
            if (!work.isFinished()) {
                state.finish(work, new QueueAnswer.Purged(lane.discarded));
            }
        }
        lane.unbinds.clear();
        lane.discarded = 0;
    }

    /** Returns the unbinds of a topic that this node has given up, for the owner in a view of that epoch. */
    void release(OwnedQueue topic, long epoch) {
        topic.lanes.values().stream()
                .flatMap(lane -> lane.unbinds.stream())
                .filter(work -> !work.isFinished())
                .forEach(work -> state.finishMoved(work, epoch));
        topic.lanes.clear();
    }
}
