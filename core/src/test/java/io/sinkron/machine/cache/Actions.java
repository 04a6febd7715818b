package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.Replica.Facts;
import io.sinkron.machine.cache.World.Letter;
import io.sinkron.machine.cache.World.Packet;
import io.sinkron.machine.cache.World.Question;
import io.sinkron.machine.cache.World.Reply;
import io.sinkron.machine.cache.World.Turn;
import io.sinkron.machine.cache.World.Visitor;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Lists all possible next events of a {@link World}. Timeouts happen only when nothing else is in transit; this loses
 * only repeated behaviour.
 */
final class Actions {
    private final World world;
    private int[] state;
    private Visitor visitor;

    Actions(World world) {
        this.world = world;
    }

    /** Visits every possible next state. */
    void visit(int[] from, Visitor to) {
        state = from;
        visitor = to;
        int packets = World.NODES + world.size;
        for (int i = packets; i < from.length; i++) {
            if (i == packets || from[i] != from[i - 1]) {
                packet(from[i]);
            }
        }
        for (int node = 0; node < world.size; node++) {
            if (world.isAsleep(from, node)) {
                asleep(node);
            } else if (!world.isCrashed(from, node)) {
                node(node);
            } else if (mayRestart(node)) {
                Turn turn = world.turn(from);
                turn.fixed[World.CRASHED] &= ~(1 << node);
                turn.apply(node, new Replica.Restarted());
                NodeId back = world.id(node);
                show(turn, () -> back + " restarts");
            }
        }
        if (has(World.FORGETS) && world.stored(from, 0).deleted() && isLongDead(packets)) {
            show(spending(World.FORGETS).forget(), () -> "memory forgets expired and deleted keys");
        }
        horizon(from.length == packets);
        if (!membership() && from.length == packets && !isQuiet(from)) {
            timeouts();
        }
    }

    /**
     * The steps of a {@link MemoryTrimmer} in the first view, each at any time: it proposes the version of a tombstone,
     * asks each node, and gives main memory the horizon when all have confirmed it.
     */
    private void horizon(boolean isSilent) {
        long first = 1L << 32;
        if (has(World.HORIZONS)
                && world.stored(state, 0).isDead()
                && world.stored(state, 0).version() >> 32 == 1) {
            Turn turn = spending(World.HORIZONS);
            turn.fixed[World.PROPOSED] = (int) (world.stored(state, 0).version() - first) + 1;
            show(turn, () -> "a horizon is proposed");
        }
        if (state[World.PROPOSED] == 0) {
            return;
        }
        long version = first + state[World.PROPOSED] - 1;
        for (int node = 0; node < world.size; node++) {
            boolean isDue =
                    (state[World.SETTLED] >> node & 1) == 0 && (isSilent || (state[World.ASKED] >> node & 1) == 0);
            if (isDue
                    && !world.isCrashed(state, node)
                    && world.facts(state, node).epoch() == 1) {
                NodeId asked = world.id(node);
                Turn turn = world.turn(state);
                turn.fixed[World.ASKED] |= 1 << node;
                turn.apply(node, new Replica.Deliver(asked, new CacheMessage.Settle(1, 1, version, List.of())));
                show(turn, () -> asked + " is asked to confirm the horizon");
            }
        }
        if (state[World.SETTLED] == (1 << world.size) - 1) {
            Turn turn = world.turn(state).forgetUpTo(version);
            turn.fixed[World.PROPOSED] = 0;
            show(turn, () -> "memory takes the horizon");
        }
    }

    /**
     * When an expired or deleted key is forgotten, all messages of the active view have arrived or are lost, and no
     * member has an older value of the key. Messages of an older view may still arrive.
     */
    private boolean isLongDead(int packets) {
        long active = state[World.VIEW] + state[World.ACTIVATED];
        long dead = world.stored(state, 0).version();
        for (int node = 0; node < world.size; node++) {
            Facts facts = world.facts(state, node);
            boolean isOlder =
                    facts.state().isDirty() && facts.value() < dead || facts.held() >= 0 && facts.held() < dead;
            if (isOlder && !world.setup.bug().forgetsEarly() && !world.isCrashed(state, node) && isStillAsked(node)) {
                return false;
            }
        }
        for (int i = packets; i < state.length; i++) {
            Packet packet = world.packet(state[i]);
            boolean isOld = packet instanceof Letter letter && letter.message().epoch() < active
                    || packet instanceof Question question && question.op().epoch() < active;
            if (!isOld) {
                return false;
            }
        }
        return dead > 0;
    }

    /** Whether main memory accepts a node's values: the node is a member, or the view without it isn't active yet. */
    private boolean isStillAsked(int node) {
        return state[World.ACTIVATED] == 0 || world.isMember(state[World.VIEW], node);
    }

    /** Whether the view without the node is active and the next one adds its new start. */
    private boolean mayRestart(int node) {
        int next = state[World.VIEW] + 1;
        boolean isOut = state[World.ACTIVATED] == 1 && !world.isMember(state[World.VIEW], node);
        return isOut
                && next < world.setup.stages().size()
                && (world.setup.stages().get(next).restarted() >> node & 1) != 0;
    }

    /** Whether the world is quiet: no message is in transit, no call waits, and the view is active. */
    boolean isQuiet(int[] at) {
        if (at.length > World.NODES + world.size || at[World.ACTIVATED] == 0) {
            return false;
        }
        for (int node = 0; node < world.size; node++) {
            boolean counts = world.isMember(at[World.VIEW], node) && !world.isCrashed(at, node);
            if (world.isMember(at[World.VIEW], node) && (world.isCrashed(at, node) || world.isAsleep(at, node))) {
                return false;
            }
            boolean isActive = at[World.VIEW] == 0 || (at[World.ACTIVE] >> node & 1) != 0;
            if (counts && (!isActive || !isQuiet(at, node))) {
                return false;
            }
        }
        return true;
    }

    private boolean isQuiet(int[] at, int node) {
        boolean isQuiet = true;
        for (int line = 0; line < world.setup.lines(); line++) {
            isQuiet &= world.facts(at, node, line).isQuiet();
        }
        return isQuiet;
    }

    private boolean canTimeOut(int node) {
        boolean canTimeOut = false;
        for (int line = 0; line < world.setup.lines(); line++) {
            canTimeOut |= world.facts(state, node, line).canTimeOut();
        }
        return canTimeOut;
    }

    private boolean has(int budget) {
        return state[budget] > 0;
    }

    private void show(Turn turn, Supplier<String> action) {
        visitor.next(turn.end(), action);
    }

    private Turn spending(int budget) {
        Turn turn = world.turn(state);
        turn.fixed[budget]--;
        return turn;
    }

    private void packet(int number) {
        Packet packet = world.packet(number);
        if (isToAsleep(packet)) {
            return;
        }
        if (packet instanceof Letter letter) {
            letter(number, letter);
        } else if (packet instanceof Question question) {
            Turn turn = world.turn(state);
            turn.take(number);
            turn.ask(question);
            show(turn, () -> "memory " + Replica.describe(question.op()));
            if (has(World.FAILURES) && !world.isCrashed(state, question.from()) && !question.isOfCrashed()) {
                Turn failed = spending(World.FAILURES);
                failed.take(number);
                failed.apply(question.from(), new Replica.Failed(question.operation()));
                show(failed, () -> "memory fails " + Replica.describe(question.op()));
            }
        } else if (packet instanceof Reply reply) {
            Turn turn = world.turn(state);
            turn.take(number);
            turn.apply(reply.to(), new Replica.Answered(reply.operation(), reply.answer()));
            show(turn, () -> "memory answers " + world.id(reply.to()) + " " + reply.answer());
        } else if (packet instanceof World.Function function) {
            Turn turn = world.turn(state);
            turn.take(number);
            turn.apply(function.at(), new Replica.Computed(function.call(), function.run(), function.change()));
            show(turn, () -> "a function ends at " + world.id(function.at()));
        }
    }

    /** A paused node receives nothing, but main memory still performs its operations. */
    private boolean isToAsleep(Packet packet) {
        return packet instanceof World.Function function && world.isAsleep(state, function.at())
                || packet instanceof Letter letter && world.isAsleep(state, letter.to())
                || packet instanceof Reply reply && world.isAsleep(state, reply.to())
                || packet instanceof Question question
                        && world.setup.isMemoryAtomic()
                        && world.isAsleep(state, question.from());
    }

    private void letter(int number, Letter letter) {
        Turn turn = world.turn(state);
        turn.take(number);
        deliver(turn, letter);
        show(turn, () -> name(letter));
        if (has(World.DUPLICATES)) {
            Turn twice = spending(World.DUPLICATES);
            deliver(twice, letter);
            show(twice, () -> "(and keeps) " + name(letter));
        }
        if (has(World.DROPS)) {
            Turn lost = spending(World.DROPS);
            lost.take(number);
            show(lost, () -> "loses " + name(letter));
        }
    }

    private void deliver(Turn turn, Letter letter) {
        CacheMessage message = world.setup.bug().delivered(turn, letter.from(), letter.to(), letter.message());
        turn.apply(letter.to(), new Replica.Deliver(world.id(letter.from()), message));
    }

    private String name(Letter letter) {
        return world.id(letter.from()) + " -> " + world.id(letter.to()) + " " + letter.message();
    }

    private void node(int node) {
        Facts facts = world.facts(state, node);
        int left = state[World.CALLS] >> 4 * node & 15;
        if (left > 0 && facts.isServing()) {
            for (int line = 0; line < world.setup.lines(); line++) {
                calls(node, left, Replica.KEYS.get(line));
            }
        }
        if (has(World.EVICTIONS) && facts.state().isEvictable()) {
            Turn turn = spending(World.EVICTIONS);
            turn.apply(node, new Replica.Evicted());
            world.setup.bug().evicted(turn, node, facts);
            show(turn, () -> world.id(node) + " evicts");
        }
        if (has(World.AUDITS)
                && world.setup.stages().get((int) facts.epoch() - 1).home() == node) {
            Turn turn = spending(World.AUDITS).apply(node, new Replica.Audited());
            show(turn, () -> world.id(node) + " audits the line");
        }
        if (has(World.FLUSHES) && facts.state() == ControllerState.M) {
            show(
                    spending(World.FLUSHES).apply(node, new Replica.Flushing(1000 + state[World.FLUSHES])),
                    () -> world.id(node) + " flushes");
        }
        if (has(World.HOLDS) && facts.isHolding()) {
            show(
                    spending(World.HOLDS).apply(node, new Replica.HoldEnded()),
                    () -> world.id(node) + " has held the line for long enough");
        }
        if (has(World.CANCELS) && world.setup.isClient(node) && left < world.setup.callsEach()) {
            long last = callNumber(left + 1);
            show(spending(World.CANCELS).apply(node, new Replica.Cancelled(last)), () -> world.id(node) + " cancels");
        }
        boolean isReplaceable =
                state[World.VIEW] + 1 < world.setup.stages().size() && !world.isMember(state[World.VIEW] + 1, node);
        // A view that is prepared and can't become active any more would take a further one, which the world doesn't
        // have.
        if (has(World.CRASHES) && isReplaceable && state[World.ACTIVATED] == 1) {
            Turn turn = spending(World.CRASHES);
            turn.fixed[World.CRASHED] |= 1 << node;
            turn.loseAllTo(node);
            show(turn, () -> world.id(node) + " crashes");
        }
        boolean mayLoseLease = isReplaceable
                || world.setup.stages().size() == 1
                || facts.epoch() <= state[World.VIEW] && !world.isMember(state[World.VIEW], node);
        if (has(World.LEASE_LOSSES) && mayLoseLease && (state[World.EXPIRED] >> node & 1) == 0) {
            Turn turn = spending(World.LEASE_LOSSES);
            if (!world.setup.bug().ignoresOwnLease()) {
                turn.apply(node, new Replica.Lease(false));
            }
            expire(turn, node);
            show(turn, () -> world.id(node) + " loses its lease");
        }
        if (has(World.NAPS) && mayLoseLease && (state[World.EXPIRED] >> node & 1) == 0) {
            Turn turn = spending(World.NAPS);
            expire(turn, node);
            turn.fixed[World.ASLEEP] |= 1 << node;
            show(turn, () -> world.id(node) + " falls asleep past its lease");
        }
        if (has(World.ELAPSES) && (state[World.ELAPSED] >> node & 1) == 0) {
            Turn turn = spending(World.ELAPSES);
            turn.fixed[World.ELAPSED] |= 1 << node;
            if (!world.setup.bug().ignoresExpiry()) {
                turn.apply(node, new Replica.Elapsed());
            }
            show(turn, () -> world.id(node) + "'s clock passes the time to live");
        }
        reader(node, facts);
        replica(node);
        boolean isMember = world.isMember(state[World.VIEW], node) && state[World.ACTIVATED] == 1;
        if ((state[World.EXPIRED] >> node & 1) != 0 && isMember) {
            Turn turn = world.turn(state).apply(node, new Replica.Lease(true));
            turn.fixed[World.EXPIRED] &= ~(1 << node);
            show(turn, () -> world.id(node) + " has its lease again");
        }
    }

    /** A home's replica of main memory catches up at any time, or is dropped for a snapshot. */
    private void replica(int node) {
        if (!world.hasReplica(state, node)) {
            return;
        }
        if (state[World.REPLICAS + node] != state[World.MEMORY]) {
            show(world.turn(state).catchUp(node), () -> world.id(node) + "'s replica catches up");
        }
        if (has(World.RESTORES)) {
            Turn turn = spending(World.RESTORES);
            turn.fixed[World.REPLICAS + node] = World.EMPTY;
            show(turn, () -> world.id(node) + " begins to restore a snapshot");
        }
    }

    /**
     * The process is paused. Its threads may wake before the machine, which notices the end of its lease in its first
     * turn.
     */
    private void asleep(int node) {
        reader(node, world.facts(state, node));
        Turn turn = world.turn(state);
        turn.fixed[World.ASLEEP] &= ~(1 << node);
        if (!world.setup.bug().ignoresOwnLease()) {
            turn.apply(node, new Replica.Lease(false));
        }
        show(turn, () -> world.id(node) + " wakes");
    }

    /** Another thread reads the line: first the value with the present end of the lease, and later the clock. */
    private void reader(int node, Facts facts) {
        boolean isOver = (state[World.EXPIRED] >> node & 1) != 0;
        if (has(World.READS)
                && facts.visible() >= 0
                && (!isOver || world.setup.bug().readsLeaseLate())) {
            Turn turn = spending(World.READS);
            turn.takes(node, facts.visible());
            show(turn, () -> world.id(node) + "'s thread takes the value " + Replica.version(facts.visible()));
        }
        if ((state[World.READER] >> node & 1) != 0) {
            Turn turn = world.turn(state);
            turn.ends(!isOver);
            show(turn, () -> world.id(node) + "'s thread looks at the clock");
        }
    }

    /** A thread that has seen the end of the lease can't return its value any more, even if a new lease begins. */
    private void expire(Turn turn, int node) {
        turn.fixed[World.EXPIRED] |= 1 << node;
        if (!world.setup.bug().readsLeaseLate() && (turn.fixed[World.READER] >> node & 1) != 0) {
            turn.ends(false);
        }
    }

    private long callNumber(int left) {
        return world.setup.callsEach() - left + 1;
    }

    private void calls(int node, int left, Bytes key) {
        long number = callNumber(left);
        Turn read = world.turn(state);
        read.fixed[World.CALLS] -= 1 << 4 * node;
        read.apply(node, new Replica.Called(number, new CacheRequest.Get(key)));
        show(read, () -> world.id(node) + " reads " + key.asUtf8());
        if (has(World.WRITES)) {
            Turn write = spending(World.WRITES);
            write.fixed[World.CALLS] -= 1 << 4 * node;
            CacheRequest request = write(node, number, key);
            write.apply(node, new Replica.Called(number, request));
            boolean isDelete = request instanceof CacheRequest.Delete;
            show(write, () -> world.id(node) + (isDelete ? " deletes " : " writes ") + key.asUtf8());
        }
    }

    private CacheRequest write(int node, long number, Bytes key) {
        Durability durability = world.setup.durability();
        if (world.setup.kind().isCounting()) {
            boolean isOutside = world.setup.kind() == Setup.Writes.COMPUTES;
            Updater updater = isOutside ? Counts.PLUS_ONE_OUTSIDE : Counts.PLUS_ONE;
            return new CacheRequest.Update(key, updater, 100, durability, Optional.empty());
        }
        if (world.setup.kind() == Setup.Writes.LAST_DELETES && state[World.WRITES] == 1) {
            return new CacheRequest.Delete(key, -1, durability, Optional.empty());
        }
        return new CacheRequest.Put(
                key,
                Bytes.utf8(world.hasSymmetry() ? "w" + state[World.WRITES] : "w" + node + "." + number),
                -1,
                world.setup.isExpiring() ? Setup.TTL_MILLIS : 0,
                durability,
                Optional.empty());
    }

    /** Whether the membership has a pending event. Calls don't time out before it. */
    private boolean membership() {
        boolean isBusy = false;
        int next = state[World.VIEW] + 1;
        if (state[World.ACTIVATED] == 1 && next < world.setup.stages().size() && mayPrepare(next)) {
            Turn turn = world.turn(state);
            turn.fixed[World.VIEW] = next;
            turn.fixed[World.ACTIVATED] = 0;
            turn.fixed[World.INSTALLED] = 0;
            turn.fixed[World.PREPARED] = 0;
            turn.fixed[World.ACTIVE] = 0;
            show(turn, () -> "view " + (next + 1) + " is prepared");
        }
        int view = state[World.VIEW];
        if (view > 0 && state[World.ACTIVATED] == 0 && mayActivate(view)) {
            Turn turn = world.turn(state);
            turn.fixed[World.ACTIVATED] = 1;
            turn.activate(view);
            if (world.setup.durability() == Durability.WRITE_BACK) {
                turn.forgetLost();
            }
            show(turn, () -> "view " + (view + 1) + " is active");
            isBusy = true;
        }
        for (int node = 0; view > 0 && node < world.size; node++) {
            isBusy |= !world.isCrashed(state, node) && !world.isAsleep(state, node) && tell(node, view);
        }
        return isBusy;
    }

    private boolean tell(int node, int view) {
        if ((state[World.PREPARED] >> node & 1) == 0 && world.isMember(view, node)) {
            Turn turn = world.turn(state);
            turn.fixed[World.PREPARED] |= 1 << node;
            turn.apply(node, world.prepared(view));
            show(turn, () -> world.id(node) + " installs view " + (view + 1));
            return true;
        }
        if (state[World.ACTIVATED] == 1 && (state[World.ACTIVE] >> node & 1) == 0) {
            Turn turn = world.turn(state);
            turn.fixed[World.ACTIVE] |= 1 << node;
            turn.catchUpToActivation(node, view);
            turn.apply(node, world.active(view));
            show(turn, () -> world.id(node) + " activates view " + (view + 1));
            return true;
        }
        return false;
    }

    /** A view that leaves a node out is prepared because the node is dead or silent. */
    private boolean mayPrepare(int next) {
        for (int node = 0; node < world.size; node++) {
            boolean isGone = world.isCrashed(state, node) || (state[World.EXPIRED] >> node & 1) != 0;
            boolean mayGo = isGone
                    || has(World.LEASE_LOSSES)
                    || has(World.NAPS)
                    || world.setup.bug().ignoresLeases();
            if (world.isMember(next, node) ? world.isCrashed(state, node) : !mayGo) {
                return false;
            }
        }
        return true;
    }

    private boolean mayActivate(int view) {
        for (int node = 0; node < world.size; node++) {
            boolean isMember = world.isMember(view, node);
            boolean isInstalled = (state[World.INSTALLED] >> node & 1) != 0;
            if (isMember && !isInstalled && !world.setup.bug().ignoresBarrier()) {
                return false;
            }
            boolean isGone = world.isCrashed(state, node) || (state[World.EXPIRED] >> node & 1) != 0;
            boolean wasMember = world.isMember(view - 1, node);
            if (!isMember && wasMember && !isGone && !world.setup.bug().ignoresLeases()) {
                return false;
            }
        }
        return true;
    }

    private void timeouts() {
        for (int node = 0; node < world.size; node++) {
            if (!world.isCrashed(state, node) && !world.isAsleep(state, node) && canTimeOut(node)) {
                NodeId late = world.id(node);
                show(world.turn(state).apply(node, new Replica.Timeout()), () -> late + " times out");
            }
        }
    }
}
