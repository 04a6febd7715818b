package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.Replica.Event;
import io.sinkron.machine.cache.Replica.Facts;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A cluster of real {@link CacheNode}s around one line: their states, main memory, and the set of messages in transit,
 * as an array of numbers. The next events are all possible actions of the network, main memory, clients and the
 * membership within the limits of a {@link Setup}.
 */
final class World {
    static final int VIEW = 0;
    static final int ACTIVATED = 1;
    static final int INSTALLED = 2;
    static final int PREPARED = 3;
    static final int ACTIVE = 4;
    static final int CRASHED = 5;
    static final int EXPIRED = 6;
    static final int CALLS = 7;
    static final int WRITES = 8;
    static final int DROPS = 9;
    static final int DUPLICATES = 10;
    static final int EVICTIONS = 11;
    static final int FLUSHES = 12;
    static final int CANCELS = 13;
    static final int CRASHES = 14;
    static final int LEASE_LOSSES = 15;
    static final int FAILURES = 16;
    static final int SEEN_EPOCH = 17;
    static final int SEEN_COUNT = 18;
    static final int MEMORY = 19;
    static final int OTHER_SEEN_EPOCH = 20;
    static final int OTHER_SEEN_COUNT = 21;
    /** The nodes that sleep past their lease and haven't noticed it. */
    static final int ASLEEP = 22;
    /** By whose clock the times to live are over. */
    static final int ELAPSED = 23;
    /** The node whose thread is between reading the value and the clock, and whether the value that it took was an old one by then. */
    static final int READER = 24;

    static final int READ_OLD = 25;
    static final int NAPS = 26;
    static final int ELAPSES = 27;
    static final int READS = 28;
    static final int AUDITS = 29;
    /** How many holds of lines may end at any point; the others end when nothing else can happen. */
    static final int HOLDS = 30;

    /** How often main memory may forget a key that has long been dead. */
    static final int FORGETS = 31;
    /** 1 if main memory hears which view is active, as the replicated one does; else only reads raise its fence. */
    static final int VIEW_FENCES = 32;

    /** How often a horizon may be proposed. */
    static final int HORIZONS = 34;
    /** The proposed horizon's place in the versions of the first view; 0 for none. */
    static final int PROPOSED = 35;
    /** The nodes that were asked to confirm it, and those that have. */
    static final int ASKED = 36;

    static final int SETTLED = 37;

    /** 1 if main memory is an external store, which homes read while they snoop. */
    static final int EARLY_READS = 38;
    /** 1 if each home has a replica of main memory that lags, and reads it if it has the fence. */
    static final int LOCAL_READS = 39;
    /** How often a home may begin to restore a snapshot, which empties its replica until it catches up. */
    static final int RESTORES = 40;
    /** Main memory when the last view was activated. A node that hears of the activation has at least this state. */
    static final int AT_ACTIVATION = 41;
    /** The replicas of up to four nodes. Only those of homes change, so {@link Symmetry} needn't rename them. */
    static final int REPLICAS = 42;

    static final int NODES = 46;

    /** The number of the empty main memory. */
    static final int EMPTY = 0;

    final Setup setup;
    final int size;
    /** Whether reads that go back count; otherwise it is for audits alone to find something. */
    boolean isJudged = true;

    private final LocalStates[] locals;
    private final Symmetry symmetry;
    private final List<NodeId> ids = new ArrayList<>();
    private final List<View> views = new ArrayList<>();
    private final List<Packet> packets = new ArrayList<>();
    private final Map<Packet, Integer> packetNumbers = new HashMap<>();
    private final List<MemoryTable.Snapshot> memories = new ArrayList<>();
    private final Map<MemoryTable.Snapshot, Integer> memoryNumbers = new HashMap<>();

    /** Something on its way. Immutable. */
    sealed interface Packet {}

    record Letter(int from, int to, CacheMessage message) implements Packet {}

    record Question(int from, boolean isOfCrashed, long operation, MemoryOp op) implements Packet {}

    record Reply(int to, long operation, MemoryAnswer answer) implements Packet {}

    /** A function of the application that runs, and what it will say. */
    record Function(int at, long call, int run, Updater.Change change) implements Packet {}

    /** A violated invariant. */
    static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Violation(String message) {
            super(message, null, false, false);
        }
    }

    /** Takes what can happen next. */
    interface Visitor {
        void next(int[] state, Supplier<String> action);
    }

    World(Setup setup) {
        this.setup = setup;
        this.size = setup.nodes();
        this.locals = new LocalStates[size];
        for (int i = 0; i < size; i++) {
            ids.add(NodeId.of("n" + (i + 1)));
        }
        for (int stage = 0; stage < setup.stages().size(); stage++) {
            List<Member> members = new ArrayList<>();
            for (int i = 0; i < size; i++) {
                if (isMember(stage, i)) {
                    int incarnation = 1 + (setup.stages().get(stage).restarted() >> i & 1);
                    int weight = setup.stages().get(stage).owners() >> i & 1;
                    members.add(new Member(ids.get(i), incarnation, weight));
                }
            }
            views.add(new View(stage + 1, members));
        }
        symmetry = new Symmetry(setup, ids);
        for (int i = 0; i < size; i++) {
            locals[i] = new LocalStates(ids.get(i), active(0), setup, symmetry);
        }
    }

    boolean isMember(int stage, int node) {
        return (setup.stages().get(stage).members() >> node & 1) != 0;
    }

    Event prepared(int stage) {
        return new Replica.Prepared(views.get(stage));
    }

    Event active(int stage) {
        NodeId home = ids.get(setup.stages().get(stage).home());
        return new Replica.Active(views.get(stage), Replica.FixedPlacement.of(views.get(stage), home));
    }

    /** Where all begins: the first view active everywhere, nothing cached. */
    int[] initial() {
        int[] state = new int[NODES + size];
        state[ACTIVATED] = 1;
        state[ACTIVE] = (1 << size) - 1;
        for (int i = 0; i < size; i++) {
            state[CALLS] |= setup.isClient(i) ? setup.callsEach() << 4 * i : 0;
        }
        state[WRITES] = setup.writes();
        setup.budgets().forEach((budget, amount) -> state[budget] = amount);
        state[MEMORY] = number(new MemoryTable().snapshot());
        if (state[LOCAL_READS] != 0) {
            MemoryCell memory = memory(state);
            memory.viewActive(1);
            state[MEMORY] = number(memory.snapshot());
            state[VIEW_FENCES] = 1;
            state[REPLICAS + setup.stages().get(0).home()] = state[MEMORY];
        }
        return state;
    }

    /** Whether the search follows this node's replica of main memory. */
    boolean hasReplica(int[] state, int node) {
        return state[LOCAL_READS] != 0 && setup.stages().stream().anyMatch(stage -> stage.home() == node);
    }

    int localStates() {
        return Arrays.stream(locals).mapToInt(LocalStates::size).sum();
    }

    /** The known state of a node and the first line. */
    Facts facts(int[] state, int node) {
        return facts(state, node, 0);
    }

    Facts facts(int[] state, int node, int line) {
        return locals[node].facts(state[NODES + node]).get(line);
    }

    boolean isCrashed(int[] state, int node) {
        return (state[CRASHED] >> node & 1) != 0;
    }

    boolean isAsleep(int[] state, int node) {
        return (state[ASLEEP] >> node & 1) != 0;
    }

    /** The form of a state that all share which differ from it in the nodes' names only. */
    int[] canonical(int[] state) {
        return symmetry.canonical(this, state);
    }

    /** Whether there are nodes that nothing tells apart; then what is written may not say who wrote it. */
    boolean hasSymmetry() {
        return symmetry.size() > 1;
    }

    /** The number of a node's state under a renaming. */
    int form(int[] state, int node, int renaming) {
        return locals[node].form(state[NODES + node], renaming);
    }

    Packet packet(int number) {
        return packets.get(number);
    }

    NodeId id(int node) {
        return ids.get(node);
    }

    List<NodeId> ids() {
        return ids;
    }

    int index(NodeId id) {
        return ids.indexOf(id);
    }

    MemoryCell memory(int[] state) {
        return new MemoryCell(memories.get(state[MEMORY]));
    }

    /** A line's stored value. */
    MemoryValue stored(int[] state, int line) {
        MemoryTable.Snapshot memory = memories.get(state[MEMORY]);
        for (MemoryTable.Entry entry : memory.entries()) {
            if (entry.key().equals(Replica.KEYS.get(line))) {
                return entry.value();
            }
        }
        return MemoryValue.absent(memory.floor());
    }

    /** Main memory's fence. */
    long fence(int[] state) {
        return memories.get(state[MEMORY]).fence();
    }

    /** The newest version of a line that anybody has seen. */
    static long seen(int[] state, int line) {
        int at = line == 0 ? SEEN_EPOCH : OTHER_SEEN_EPOCH;
        return (long) state[at] << 32 | state[at + 1];
    }

    private int number(MemoryTable.Snapshot memory) {
        return memoryNumbers.computeIfAbsent(memory, m -> {
            memories.add(m);
            return memories.size() - 1;
        });
    }

    int number(Packet packet) {
        return packetNumbers.computeIfAbsent(packet, p -> {
            packets.add(p);
            return packets.size() - 1;
        });
    }

    /** One step in the making: starts as a copy of a state, is changed, and ends as the next state. */
    final class Turn {
        final int[] fixed;
        private int[] onWay;
        private int count;
        private final long[] seenBefore;
        private final long[] answered;

        Turn(int[] state) {
            this.fixed = Arrays.copyOf(state, NODES + size);
            this.count = state.length - NODES - size;
            this.onWay = Arrays.copyOfRange(state, NODES + size, state.length + 4);
            this.seenBefore = new long[] {seen(state, 0), seen(state, 1)};
            this.answered = seenBefore.clone();
        }

        Facts facts(int node) {
            return World.this.facts(fixed, node);
        }

        World world() {
            return World.this;
        }

        void take(int packet) {
            for (int i = 0; i < count; i++) {
                if (onWay[i] == packet) {
                    System.arraycopy(onWay, i + 1, onWay, i, --count - i);
                    return;
                }
            }
            throw new AssertionError("no such packet is on its way");
        }

        void put(Packet packet) {
            if (packet instanceof Letter letter && isCrashed(fixed, letter.to())) {
                return;
            }
            if (count == onWay.length) {
                onWay = Arrays.copyOf(onWay, count * 2);
            }
            onWay[count++] = number(packet);
        }

        /** Loses everything on its way to a node. */
        void loseAllTo(int node) {
            int kept = 0;
            for (int i = 0; i < count; i++) {
                Packet packet = packets.get(onWay[i]);
                boolean isLost = packet instanceof Function function && function.at() == node
                        || packet instanceof Letter letter && letter.to() == node
                        || packet instanceof Reply reply && reply.to() == node;
                if (packet instanceof Question question && question.from() == node) {
                    packet = new Question(node, true, question.operation(), question.op());
                }
                if (!isLost) {
                    onWay[kept++] = number(packet);
                }
            }
            count = kept;
        }

        /** Does an event at a node, and sets what it sends on its way. */
        Turn apply(int node, Event event) {
            LocalStates.Step step = locals[node].step(fixed[NODES + node], event);
            fixed[NODES + node] = step.next();
            List<Replica.Answered> localReads = new ArrayList<>();
            for (CacheEffect effect : step.effects()) {
                if (effect instanceof CacheEffect.Send send) {
                    int to = index(send.to());
                    if (setup.bug().sent(this, node, to, send.message())) {
                        put(new Letter(node, to, send.message()));
                    }
                } else if (effect instanceof CacheEffect.Memory memory) {
                    readReplica(node, memory)
                            .ifPresentOrElse(
                                    answer -> localReads.add(new Replica.Answered(memory.operation(), answer)),
                                    () -> put(new Question(node, false, memory.operation(), memory.op())));
                } else if (effect instanceof CacheEffect.Compute compute) {
                    compute.function()
                            .start(
                                    compute.present(),
                                    compute.clusterMillis(),
                                    change -> put(new Function(node, compute.call(), compute.run(), change)));
                } else if (effect instanceof CacheEffect.Installed installed) {
                    if (installed.epoch() == fixed[VIEW] + 1) {
                        fixed[INSTALLED] |= 1 << node;
                    }
                } else if (effect instanceof CacheEffect.Complete complete) {
                    answered(node, complete);
                } else if (effect instanceof CacheEffect.SettledAt settled) {
                    fixed[SETTLED] |= setup.bug().isSettled(settled.answer()) ? 1 << node : 0;
                } else if (effect instanceof CacheEffect.AuditFinding finding) {
                    throw new Violation("audit: " + finding);
                }
            }
            localReads.forEach(read -> apply(node, read));
            return this;
        }

        private Optional<MemoryAnswer> readReplica(int node, CacheEffect.Memory read) {
            return read.mayReadReplica() && hasReplica(fixed, node)
                    ? setup.bug().readReplica(MemoryTable.restore(memories.get(fixed[REPLICAS + node])), read.op())
                    : Optional.empty();
        }

        /** A node applies the log up to its end. */
        Turn catchUp(int node) {
            if (hasReplica(fixed, node)) {
                fixed[REPLICAS + node] = fixed[MEMORY];
            }
            return this;
        }

        /** A node applies the log up to the activation of a view, unless it is further already. */
        void catchUpToActivation(int node, int view) {
            if (hasReplica(fixed, node) && memories.get(fixed[REPLICAS + node]).fence() <= view) {
                fixed[REPLICAS + node] = fixed[AT_ACTIVATION];
            }
        }

        /** A node's thread takes this version of the first line. */
        void takes(int node, long version) {
            fixed[READER] = 1 << node;
            fixed[READ_OLD] = version < seenBefore[0] ? 1 : 0;
        }

        /** It is over with that; returns what it took, or doesn't. */
        void ends(boolean returns) {
            if (returns && fixed[READ_OLD] != 0) {
                throw new Violation("data value: a thread returned what was old when it took it");
            }
            fixed[READER] = 0;
            fixed[READ_OLD] = 0;
        }

        private void answered(int node, CacheEffect.Complete complete) {
            if (complete.answer() instanceof CacheAnswer.Value value) {
                boolean isElapsed = (fixed[ELAPSED] >> node & 1) != 0;
                if (value.expiresAtMillis() == Setup.TTL_MILLIS && isElapsed) {
                    throw new Violation("time to live: " + id(node) + " read a value whose time is over");
                }
                read(Replica.KEYS.indexOf(value.key()), value.version());
            } else if (complete.answer() instanceof CacheAnswer.NoSuchKey absent) {
                read(Replica.KEYS.indexOf(absent.key()), absent.version());
            } else if (complete.answer() instanceof CacheAnswer.Written written) {
                int line = Replica.KEYS.indexOf(written.key());
                answered[line] = Math.max(answered[line], written.version());
            }
        }

        private void read(int line, long version) {
            if (isJudged && version < seenBefore[line]) {
                throw new Violation("data value: a read returned " + Replica.version(version) + " after "
                        + Replica.version(seenBefore[line]) + " had been seen");
            }
            answered[line] = Math.max(answered[line], version);
        }

        /** A question to main memory is answered; the answer is on its way, or there already. */
        void ask(Question question) {
            MemoryCell memory = memory(fixed);
            MemoryAnswer answer = setup.bug().execute(memory, question.op());
            fixed[MEMORY] = number(memory.snapshot());
            if (!isCrashed(fixed, question.from()) && !question.isOfCrashed()) {
                if (!setup.bug().answersBeforeApplying()) {
                    catchUp(question.from());
                }
                if (setup.isMemoryAtomic()) {
                    apply(question.from(), new Replica.Answered(question.operation(), answer));
                } else {
                    put(new Reply(question.from(), question.operation(), answer));
                }
            }
        }

        /** Main memory forgets what is dead. */
        Turn forget() {
            MemoryCell memory = memory(fixed);
            setup.bug().forget(memory);
            fixed[MEMORY] = number(memory.snapshot());
            return this;
        }

        /** Main memory takes a horizon of the first view. */
        Turn forgetUpTo(long version) {
            MemoryCell memory = memory(fixed);
            setup.bug().forgetUpTo(memory, version);
            fixed[MEMORY] = number(memory.snapshot());
            return this;
        }

        /** Main memory hears that a view is active, if it is told. */
        void activate(int view) {
            if (fixed[VIEW_FENCES] != 0) {
                MemoryCell memory = memory(fixed);
                memory.viewActive(view + 1);
                fixed[MEMORY] = number(memory.snapshot());
                fixed[AT_ACTIVATION] = fixed[LOCAL_READS] != 0 ? fixed[MEMORY] : EMPTY;
            }
        }

        /** The next state, with what has been seen by anybody brought up to date. */
        int[] end() {
            for (int line = 0; line < setup.lines(); line++) {
                long seen = answered[line];
                for (int i = 0; i < size; i++) {
                    Facts facts = World.this.facts(fixed, i, line);
                    if (!isCrashed(fixed, i) && facts.isServing()) {
                        seen = Math.max(seen, facts.visible());
                    }
                }
                int at = line == 0 ? SEEN_EPOCH : OTHER_SEEN_EPOCH;
                fixed[at] = (int) (seen >> 32);
                fixed[at + 1] = (int) seen;
            }
            Arrays.sort(onWay, 0, count);
            int[] next = Arrays.copyOf(fixed, NODES + size + count);
            System.arraycopy(onWay, 0, next, NODES + size, count);
            return next;
        }

        /** An activation may lose versions: the newest remaining one counts as the newest from now on. */
        void forgetLost() {
            for (int line = 0; line < setup.lines(); line++) {
                long left = stored(fixed, line).version();
                for (int i = 0; i < size; i++) {
                    if (!isCrashed(fixed, i) && isMember(fixed[VIEW], i)) {
                        Facts facts = World.this.facts(fixed, i, line);
                        left = Math.max(left, Math.max(facts.value(), facts.held()));
                    }
                }
                answered[line] = Math.min(answered[line], left);
            }
        }
    }

    Turn turn(int[] state) {
        return new Turn(state);
    }
}
