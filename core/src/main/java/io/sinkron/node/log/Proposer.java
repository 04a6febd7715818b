package io.sinkron.node.log;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockTable;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.state.AnswerTable;
import io.sinkron.node.state.Window;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.CommandWire;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Gets this node's commands applied exactly once. It numbers them, sends them to the leader, sends them again after a
 * change of leader or when no answer comes, and ends each call at its deadline. A command is open until this node has
 * applied it. Each command carries the lowest open number, so that replicas know which answers they may forget.
 *
 * <p>How a call ends: applied → its answer; never sent by the deadline → {@code Unavailable}; sent but not applied by
 * the deadline → {@code OutcomeUnknown}. A cancelled acquire is also cancelled in the log. If its grant comes first,
 * the lock is released, so that no lock stays held without a client that knows of it. Pure.
 */
public final class Proposer {
    private static final int COMMAND_OVERHEAD_BYTES = 8;
    private static final Refusal WAIT_ENDED = new Refusal.Unavailable(
            "the wait for the lock ended while this node was catching up with the cluster", 100);

    private final NodeId self;
    private final long incarnation;
    private final NodeLimits limits;
    private final Route route;
    private final Window<Pending> open = new Window<>(1);
    private final Map<Long, Pending> waiting = new HashMap<>();
    private final Map<Long, Pending> acquiresByCall = new HashMap<>();
    private final EndedAcquires endedAcquires;
    private final Timers<Pending> deadlines = new Timers<>();
    private final Timers<Pending> waitEnds = new Timers<>();
    private final List<Bytes> outbound = new ArrayList<>();
    private final ServiceWindow<Pending> ofQueues;
    private final ServiceWindow<Pending> ofCache;
    private int openCount;

    /** The open commands that are callers' own. The stores bound theirs, and take no room from them. */
    private int openCalls;

    /** The highest sequence that has been applied. */
    private long lastApplied;

    /** Its value at the last check for lost commands, and when such a check last found it raised. */
    private long notedApplied;

    private long appliedNanos;
    private long lastSubmitNanos;
    private long nextSequence = 1;
    private long nextResendNanos;

    public Proposer(NodeId self, long incarnation, NodeLimits limits, Route route, long now) {
        this.self = self;
        this.incarnation = incarnation;
        this.limits = limits;
        this.route = route;
        this.ofQueues = new ServiceWindow<>(route.windowBytes(), pending -> pending.encoded.size());
        this.ofCache = new ServiceWindow<>(route.windowBytes(), pending -> pending.encoded.size());
        this.endedAcquires = new EndedAcquires(limits.openCalls());
        this.nextResendNanos = now + limits.resendNanos();
    }

    /** Takes a command; {@link #answered} takes its answer. Returns a refusal if the command can't be accepted. */
    public Optional<Refusal> submit(CommandBody body, Purpose purpose, long deadline, long now) {
        boolean isClient = purpose instanceof Purpose.ClientCall;
        // A flood of acquires must leave room for the releases and for the ticks of jobs.
        long most = (body instanceof LockCommand lock && !lock.isNewWork() ? 2L : 1L) * limits.openCalls();
        if (isClient && openCalls >= most) {
            return Optional.of(new Refusal.Overloaded("openCalls", most));
        }
        if (isClient && nextSequence - lowestOpen() >= limits.answerWindow()) {
            return Optional.of(new Refusal.Overloaded("answerWindow", limits.answerWindow()));
        }
        CommandId id = new CommandId(self, incarnation, nextSequence);
        Bytes encoded = CommandWire.encode(new Command(id, Math.min(lowestOpen(), nextSequence), body));
        if (encoded.size() > limits.maxCommandBytes()) {
            return Optional.of(new Refusal.BadRequest(
                    "",
                    "the request has " + encoded.size() + " bytes, but maxCommandBytes allows only "
                            + limits.maxCommandBytes()));
        }
        try {
            // Every replica decodes the command, and would stop at one that it can't read, again at each start.
            CommandWire.decode(encoded);
        } catch (MalformedMessageException e) {
            return Optional.of(new Refusal.BadRequest("", "the request can't be stored in the log: " + e.getMessage()));
        }
        nextSequence++;
        Pending pending = new Pending(id, purpose, encoded);
        open.put(id.sequence(), pending);
        openCount++;
        lastSubmitNanos = now;
        if (purpose instanceof Purpose.StoreCall) {
            pending.window = body instanceof MemoryCommand ? ofCache : ofQueues;
            pending.isHeld = true;
            pending.window.add(pending);
            admit(now);
            return Optional.empty();
        }
        if (isClient) {
            openCalls++;
            pending.body = body;
            pending.deadlineNanos = deadline;
            pending.deadline = deadlines.schedule(deadline, pending);
            if (purpose instanceof Purpose.ClientCall call && call.waitNanos() > 0) {
                pending.waitEnd = waitEnds.schedule(now + call.waitNanos(), pending);
            }
            boolean isAcquire = body instanceof LockCommand.Acquire || body instanceof LockCommand.AcquireAll;
            if (isAcquire && purpose instanceof Purpose.ClientCall call) {
                pending.acquire = (LockCommand) body;
                acquiresByCall.put(call.call(), pending);
            }
        }
        if (body instanceof LockCommand.Acquire acquire
                && acquire.terms().tick().isPresent()) {
            resendHousekeeping(now);
        }
        boolean isRefused = !dispatch(pending, now);
        if (isRefused && isClient) {
            finish(pending);
            return Optional.of(route.fullness());
        }
        return Optional.empty();
    }

    /**
     * Proposes a command whose answer is not needed. If it is refused, the component that found it due proposes it
     * again.
     */
    public void housekeeping(CommandBody command, boolean leaderOnly, long now) {
        submit(command, new Purpose.Housekeeping(leaderOnly), 0, now);
    }

    /** Sends lost give-backs again. A repeated acquire that overtook one would find its own tick taken. */
    private void resendHousekeeping(long now) {
        open.forEach(pending -> {
            if (pending.purpose instanceof Purpose.Housekeeping duty && !duty.leaderOnly()) {
                dispatch(pending, now);
            }
        });
    }

    /** Sends the command of another origin to the leader, once. That origin repeats it. */
    public void passOn(Bytes command, long now) {
        if (route.proposeHere(command, now).isEmpty() && route.hasRemoteLeader()) {
            outbound.add(command);
        }
    }

    private void admit(long now) {
        Consumer<Pending> send = pending -> {
            pending.isHeld = false;
            dispatch(pending, now);
        };
        ofQueues.admit(send);
        ofCache.admit(send);
    }

    /** Returns false if this node leads and its log is full. The command then stays open and is tried again. */
    private boolean dispatch(Pending pending, long now) {
        if (pending.isHeld) {
            return true;
        }
        pending.sentNanos = now;
        Optional<Boolean> here = route.proposeHere(pending.encoded, now);
        pending.place = here.orElse(false) ? route.place(pending.id) : 0;
        if (here.isPresent()) {
            pending.isSent |= here.get();
            return here.get();
        }
        if (route.hasRemoteLeader() && !isLeaderOnly(pending)) {
            outbound.add(pending.encoded);
            pending.isSent = true;
        }
        return true;
    }

    /**
     * Sends all open commands to the new leader, which may be this node. Also called when some commands could not be
     * sent before.
     */
    public void leaderChanged(long now) {
        open.forEach(pending -> {
            if (isLeaderOnly(pending)) {
                finish(pending);
            } else {
                dispatch(pending, now);
            }
        });
    }

    /** Sends commands that have got room in their window, and those again that have had no answer for too long. */
    public void resend(long now) {
        admit(now);
        if (now - nextResendNanos < 0) {
            return;
        }
        nextResendNanos = now + limits.resendNanos() / 4;
        if (notedApplied != lastApplied) {
            notedApplied = lastApplied;
            appliedNanos = now;
        }
        // While the answers get further, later commands only wait their turn. Repeating them would slow the link.
        boolean isAdvancing = route.hasRemoteLeader() && lastApplied > 0 && now - appliedNanos < limits.resendNanos();
        open.forEach(pending -> {
            boolean isQueued = isAdvancing && pending.isSent && pending.id.sequence() > lastApplied;
            if (now - pending.sentNanos >= limits.resendNanos() && !isQueued && !route.isUnderWay(pending.place, now)) {
                if (isLeaderOnly(pending)) {
                    finish(pending);
                } else {
                    dispatch(pending, now);
                }
            }
        });
    }

    /** Takes the commands for the leader, in messages of bounded size. */
    public List<Proposals> takeOutbound() {
        if (outbound.isEmpty()) {
            return List.of();
        }
        List<Proposals> messages = new ArrayList<>(1);
        int from = 0;
        long bytes = 0;
        for (int i = 0; i < outbound.size(); i++) {
            long size = outbound.get(i).size() + COMMAND_OVERHEAD_BYTES;
            if (i > from && (bytes + size > NodeLimits.BATCH_BYTES || i - from >= limits.batchCommands())) {
                messages.add(new Proposals(outbound.subList(from, i)));
                from = i;
                bytes = 0;
            }
            bytes += size;
        }
        messages.add(new Proposals(outbound.subList(from, outbound.size())));
        outbound.clear();
        return messages;
    }

    /**
     * Returns the answer for the caller of an open command. The lock table gives one answer for every wait that was
     * ended early, and only this node knows whether the caller asked for that. Such a wait must not count as a failure.
     */
    public Answer forCaller(CommandId id, Answer answer) {
        if (!(answer instanceof LockAnswer.WaitCancelled) && !WAIT_ENDED.equals(answer)) {
            return answer;
        }
        Pending pending = find(id);
        return pending != null && pending.isGivenUp ? new Refusal.Cancelled() : answer;
    }

    private Pending find(CommandId id) {
        Pending pending = open.get(id.sequence());
        return pending != null ? pending : waiting.get(id.sequence());
    }

    /** Ends a command of this node that was applied or answered. Returns its purpose if it was open. */
    public Optional<Purpose> answered(CommandId id) {
        Pending pending = find(id);
        if (pending == null) {
            return Optional.empty();
        }
        lastApplied = Math.max(lastApplied, id.sequence());
        finish(pending);
        return Optional.of(pending.purpose);
    }

    /** Marks an acquire of this node as applied and waiting. Returns its call, if that is open. */
    public Optional<Long> waits(CommandId id) {
        Pending pending = open.remove(id.sequence());
        if (pending != null) {
            pending.isWaiting = true;
            pending.encoded = Bytes.EMPTY;
            waiting.put(id.sequence(), pending);
        }
        return Optional.ofNullable(waiting.get(id.sequence()))
                .map(acquire -> acquire.purpose instanceof Purpose.ClientCall call ? call.call() : null);
    }

    /** Returns the calls that were applied and wait, in their order. */
    public List<Waiting> waiting() {
        return waiting.values().stream()
                .filter(pending -> pending.body != null)
                .map(pending -> new Waiting(pending.id, pending.body, pending.deadlineNanos))
                .sorted(Comparator.comparingLong(each -> each.id().sequence()))
                .toList();
    }

    /** A call that was applied and waits. */
    public record Waiting(CommandId id, CommandBody command, long deadlineNanos) {}

    /** Returns the answer for a waiting acquire whose own answer is lost; empty if no such acquire waits. */
    public Optional<Answer> lostAnswer(CommandId id) {
        Pending pending = waiting.get(id.sequence());
        if (pending == null || pending.acquire == null) {
            return Optional.empty();
        }
        String lock = pending.acquire instanceof LockCommand.AcquireAll all
                ? all.locks().get(0).lock()
                : ((LockCommand.Acquire) pending.acquire).lock();
        return Optional.of(pending.isTimedOut ? new LockAnswer.LockTimeout(lock, List.of(), 0, 0) : WAIT_ENDED);
    }

    /** Moves the deadline of an open command to now, because it can't be applied any more. Returns false if it has none. */
    public boolean giveUp(CommandId id, long now) {
        Pending pending = open.get(id.sequence());
        if (pending == null || pending.deadline == null) {
            return false;
        }
        pending.deadline = deadlines.reschedule(pending.deadline, now, pending);
        return true;
    }

    /** Whether no command is open or waits. */
    public boolean isIdle() {
        return openCount == 0;
    }

    /** Returns the answers that a new state, restored from a snapshot, has for the commands that are open here. */
    public List<Resolved> resolve(AnswerTable answers, LockTable locks) {
        List<Pending> all = new ArrayList<>(waiting.values());
        all.sort((a, b) -> Long.compare(a.id.sequence(), b.id.sequence()));
        open.forEach(all::add);
        List<Resolved> resolved = new ArrayList<>();
        for (Pending pending : all) {
            Optional<Answer> answer = answers.answer(pending.id);
            if (answer.isPresent()) {
                resolved.add(new Resolved(pending.id, answer.get(), false));
            } else if (locks.isWaiting(pending.id)) {
                waits(pending.id);
            } else if (pending.isWaiting && pending.acquire != null) {
                Optional<Answer> grant = locks.heldGrant(pending.id, pending.acquire);
                resolved.add(new Resolved(pending.id, grant.orElse(WAIT_ENDED), grant.isEmpty()));
            }
        }
        return resolved;
    }

    /**
     * A command and the answer that a snapshot has for it.
     *
     * @param mustCancel whether it is a refused acquire that may still hold some of its locks
     */
    public record Resolved(CommandId id, Answer answer, boolean mustCancel) {}

    /**
     * Ends the calls whose deadline has passed. If {@code mustCancel} is set, the acquire must be cancelled in the log,
     * and released if it was granted.
     */
    public List<Expired> expired(long now) {
        List<Expired> ended = new ArrayList<>();
        for (Pending pending = deadlines.poll(now); pending != null; pending = deadlines.poll(now)) {
            long call = ((Purpose.ClientCall) pending.purpose).call();
            boolean isAcquire = acquiresByCall.containsKey(call);
            finish(pending);
            ended.add(new Expired(call, pending.id, isAcquire && pending.isSent, refusalAtDeadline(pending)));
        }
        return ended;
    }

    private static Refusal refusalAtDeadline(Pending pending) {
        if (!pending.isSent) {
            return new Refusal.Unavailable("no leader", 500);
        }
        return new Refusal.OutcomeUnknown(
                "The request was sent to the leader, but was not confirmed before the deadline");
    }

    /** A call that ended at its deadline. */
    public record Expired(long call, CommandId id, boolean mustCancel, Refusal refusal) {}

    /** Returns the acquires whose wait is over, each once. */
    public List<CommandId> waitsOver(long now) {
        List<CommandId> over = new ArrayList<>();
        for (Pending pending = waitEnds.poll(now); pending != null; pending = waitEnds.poll(now)) {
            if (!pending.isCancelling) {
                pending.isCancelling = true;
                pending.isTimedOut = true;
                over.add(pending.id);
            }
        }
        return over;
    }

    /**
     * Returns the acquire of a cancelled call, to be cancelled in the log. It may be open, or one of the last that
     * ended, since its grant may have been on its way to the client.
     */
    public Optional<CommandId> cancel(long call) {
        Pending pending = acquiresByCall.get(call);
        if (pending == null) {
            long sequence = endedAcquires.remove(call);
            return sequence == 0 ? Optional.empty() : Optional.of(new CommandId(self, incarnation, sequence));
        }
        // An earlier cancellation that only ends the wait leaves a grant that came before it.
        if (pending.isGivenUp) {
            return Optional.empty();
        }
        pending.isGivenUp = true;
        pending.isCancelling = true;
        return Optional.of(pending.id);
    }

    /** Returns all open acquires, to be cancelled in the log; each once. */
    public List<CommandId> cancelAcquires() {
        List<CommandId> acquires = new ArrayList<>();
        for (Pending pending : acquiresByCall.values()) {
            if (!pending.isCancelling) {
                pending.isCancelling = true;
                acquires.add(pending.id);
            }
        }
        acquires.sort(Comparator.comparingLong(CommandId::sequence));
        return acquires;
    }

    /** Returns when {@link #expired}, {@link #waitsOver} or {@link #resend} is next needed. */
    public long deadline(long far) {
        if (ofQueues.hasRoom() || ofCache.hasRoom()) {
            return lastSubmitNanos;
        }
        long first = waitEnds.earliest(deadlines.earliest(far));
        return openCount > waiting.size() && nextResendNanos - first < 0 ? nextResendNanos : first;
    }

    private long lowestOpen() {
        return open.low();
    }

    private void finish(Pending pending) {
        if (pending.isDone) {
            return;
        }
        pending.isDone = true;
        deadlines.cancel(pending.deadline);
        waitEnds.cancel(pending.waitEnd);
        if (pending.window != null) {
            pending.window.ended(pending);
        }
        pending.encoded = Bytes.EMPTY;
        openCount--;
        openCalls -= pending.purpose instanceof Purpose.ClientCall ? 1 : 0;
        if (pending.isWaiting) {
            waiting.remove(pending.id.sequence());
        } else {
            open.remove(pending.id.sequence());
        }
        if (pending.purpose instanceof Purpose.ClientCall call && acquiresByCall.remove(call.call()) != null) {
            endedAcquires.add(call.call(), pending.id.sequence());
        }
    }

    private static boolean isLeaderOnly(Pending pending) {
        return pending.purpose instanceof Purpose.Housekeeping duty && duty.leaderOnly();
    }

    /** A command of this node that has not been answered yet. Mutable; lives inside {@link Proposer}. */
    private static final class Pending {
        final CommandId id;
        final Purpose purpose;
        Bytes encoded;
        /** The command if it is a client's acquire; otherwise null. */
        LockCommand acquire;

        /** The command if it is a client's call; otherwise null. */
        CommandBody body;

        /** Its service's window if it is a store's command; otherwise null. */
        ServiceWindow<Pending> window;

        /** Whether it waits for room in that window. */
        boolean isHeld;

        long deadlineNanos;
        Timers.Timer<Pending> deadline;
        Timers.Timer<Pending> waitEnd;
        long sentNanos;

        /** See {@link Route#place}; 0 unless the route has accepted its last attempt. */
        long place;

        boolean isSent;
        boolean isWaiting;
        boolean isDone;
        boolean isTimedOut;
        /** Whether the end of its wait has been proposed. */
        boolean isCancelling;
        /** Whether its caller is gone, and the return of its grant has been proposed. */
        boolean isGivenUp;

        Pending(CommandId id, Purpose purpose, Bytes encoded) {
            this.id = id;
            this.purpose = purpose;
            this.encoded = encoded;
        }
    }
}
