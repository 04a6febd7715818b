package io.sinkron.machine.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockGraph;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.machine.lock.LockAnswer.GraphView;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.LockSink;
import io.sinkron.machine.lock.LockCommand.Remember;
import io.sinkron.machine.lock.SessionKeeper.TimedSession;
import io.sinkron.spi.MalformedMessageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple;

/**
 * Compares the lock table with {@link NaiveLockTable} over random commands: every answer must be equal, and every
 * invariant must hold after each command. A second table, which is sometimes restored from its snapshot, must give the
 * same answers in the same order.
 */
@Tag("slow")
class LockTableProperties {
    private static final LockLimits SMALL = new LockLimits(3, 3, 9, 3, 6, 10, 3, 3, 2, 1_000);
    private static final LockLimits WIDE = new LockLimits(9, 99, 99, 99, 99, 99, 99, 99, 99, 1_000);

    /** One step. The state determines the meaning of its numbers. */
    record Step(int kind, int session, int owner, int lock, boolean exclusive, int number) {}

    /**
     * Each list prefers a few kinds of steps, sessions and keys (swarm testing, Groce et al. 2012). An even mix rarely
     * builds long queues, or makes a session forget a key.
     */
    @Provide
    Arbitrary<List<Step>> steps() {
        Arbitrary<Integer> anyKind =
                Arbitraries.integers().between(0, 99).withDistribution(RandomDistribution.uniform());
        Arbitrary<Integer> acquireWithTerms = Arbitraries.integers().between(0, 10);
        return Combinators.combine(
                        Arbitraries.oneOf(anyKind, anyKind, acquireWithTerms)
                                .list()
                                .ofMinSize(4)
                                .ofMaxSize(24),
                        Arbitraries.of(0, 1, 2),
                        Arbitraries.of(3, 9))
                .flatAs((preferred, lastSession, lastNumber) -> Combinators.combine(
                                Arbitraries.frequencyOf(Tuple.of(3, Arbitraries.of(preferred)), Tuple.of(1, anyKind)),
                                Arbitraries.integers().between(0, lastSession),
                                Arbitraries.integers().between(0, 1),
                                Arbitraries.integers().between(0, 2),
                                Arbitraries.of(true, false),
                                Arbitraries.integers().between(0, lastNumber))
                        .as(Step::new)
                        .list()
                        .ofMinSize(1)
                        .ofMaxSize(120)
                        .withSizeDistribution(RandomDistribution.uniform()));
    }

    /** The owners of a closed session free their locks in order of their oldest hold or place, not of their arrival. */
    @Example
    void keysGrantedByTheEndOfASessionAreRememberedInOrder() throws Exception {
        new Run(SMALL, true)
                .play(List.of(
                        new Step(6, 0, 0, 2, true, 1),
                        new Step(36, 2, 1, 1, true, 2),
                        new Step(36, 1, 0, 0, true, 3),
                        new Step(11, 2, 0, 2, false, 0),
                        new Step(87, 1, 1, 1, false, 3),
                        new Step(20, 0, 1, 2, true, 0),
                        new Step(15, 0, 1, 1, true, 2),
                        new Step(51, 1, 1, 0, true, 2),
                        new Step(90, 2, 1, 0, true, 0)));
    }

    @Property(tries = 200, shrinking = ShrinkingMode.BOUNDED)
    void answersLikeTheNaiveTableWithinSmallLimits(@ForAll("steps") List<Step> steps) throws Exception {
        new Run(SMALL, true).play(steps);
    }

    @Property(tries = 200, shrinking = ShrinkingMode.BOUNDED)
    void answersLikeTheNaiveTableWhereOwnersAskForSeveralLocksAtOnce(@ForAll("steps") List<Step> steps)
            throws Exception {
        new Run(WIDE, false).play(steps);
    }

    /** A table, its model, and the answers so far. */
    private static final class Run {
        private final LockLimits limits;
        private final boolean keyed;
        private final NaiveLockTable model;
        private final LockTable table;
        /** The same table, which is sometimes restored from its snapshot. */
        private LockTable twin;

        private final List<Object> twinsEffects = new ArrayList<>();
        private final List<Object> effects = new ArrayList<>();
        private final Map<CommandId, Answer> answers = new LinkedHashMap<>();
        private final Map<CommandId, Answer> told = new HashMap<>();
        private final List<LockOwner> requesters = new ArrayList<>();
        private final List<CommandId> acquireIds = new ArrayList<>();
        private final Set<String> tokens = new HashSet<>();
        private final Map<String, Long> lastToken = new HashMap<>();
        private final Map<String, Long> lastExclusiveToken = new HashMap<>();
        private final Map<Long, LockCommand> keys = new HashMap<>();
        private final Set<CommandId> acceptingCycles = new HashSet<>();
        private boolean isCycleAccepted;
        private long index;
        private long stamp = 1_000;

        Run(LockLimits limits, boolean keyed) {
            this.limits = limits;
            this.keyed = keyed;
            this.table = new LockTable(limits);
            this.twin = new LockTable(limits);
            this.model = new NaiveLockTable(limits);
        }

        void play(List<Step> steps) throws MalformedMessageException {
            for (int session = 0; session < 3; session++) {
                run(new LockCommand.OpenSession("s" + session, 30_000, "", NodeId.of("n" + session)));
            }
            for (Step step : steps) {
                stamp += step.number();
                // In some steps the replicated state is at its budget.
                fullAt(step.kind() % 17 == 16 ? 1_000 : 0);
                perform(step);
                if (step.number() == 9) {
                    restart();
                }
            }
        }

        private void fullAt(long budgetBytes) {
            table.fullAt(budgetBytes);
            twin.fullAt(budgetBytes);
            model.fullAt(budgetBytes);
        }

        private void perform(Step step) throws MalformedMessageException {
            LockOwner owner = new LockOwner("s" + step.session(), "o" + step.owner());
            String lock = "lock" + step.lock();
            if (step.kind() < 45) {
                acquire(owner, lock, step);
            } else if (step.kind() < 70) {
                NaiveLockTable.Hold hold = heldBy(owner, lock, step);
                long token = hold == null ? index : step.number() == 0 ? hold.token - 1 : hold.token;
                LockOwner who = hold == null ? owner : hold.owner;
                String which = hold == null ? lock : hold.lock;
                if (step.kind() == 63) {
                    run(new LockCommand.RevokeHold(who, which, token));
                    return;
                }
                run(
                        step.kind() < 64
                                ? new LockCommand.Release(who, which, token, remember(step, who, lock))
                                : new LockCommand.Downgrade(who, which, token, remember(step, who, lock, "down")));
            } else if (step.kind() < 88) {
                cancel(step);
            } else if (step.kind() < 92) {
                run(new LockCommand.CloseSession(owner.session()));
            } else if (step.kind() < 94) {
                run(new LockCommand.ExpireSession(owner.session(), step.number() < 5 ? 1 : 2));
            } else if (step.kind() < 98) {
                run(new LockCommand.OpenSession(owner.session(), 1_000, "again", NodeId.of("n1")));
            } else if (step.kind() == 98) {
                run(new LockCommand.ForceRelease(lock));
            } else {
                endWaits(step);
            }
        }

        /** Half of the releases name an existing hold of any owner. */
        private NaiveLockTable.Hold heldBy(LockOwner owner, String lock, Step step) {
            return step.exclusive() && !model.holds.isEmpty()
                    ? model.holds.get(step.kind() % model.holds.size())
                    : model.hold(owner, lock);
        }

        private void acquire(LockOwner owner, String lock, Step step) throws MalformedMessageException {
            LockMode mode = step.exclusive() ? LockMode.EXCLUSIVE : LockMode.SHARED;
            DeadlockPolicy policy = step.kind() == 44 ? DeadlockPolicy.WAIT : DeadlockPolicy.REJECT;
            Optional<Remember> remember = remember(step, owner, lock, step.exclusive());
            LockCommand acquire = new Acquire(
                    owner, lock, mode, step.number() == 8 ? 0 : -1, "x", policy, remember, terms(owner, lock, step));
            if (step.kind() % 4 == 0) {
                String other = "lock" + (step.lock() + 1) % 3;
                acquire = new LockCommand.AcquireAll(
                        owner,
                        List.of(
                                new LockCommand.Wanted(lock, mode),
                                new LockCommand.Wanted(
                                        other, step.kind() % 8 == 0 ? LockMode.SHARED : LockMode.EXCLUSIVE)),
                        step.number() == 8 ? 0 : -1,
                        "x",
                        policy,
                        remember);
            }
            // Half of the requests with a key repeat the request for which the key was created.
            LockCommand request = acquire;
            LockCommand first = remember.map(r -> keys.putIfAbsent(step.session() * 10L + step.number(), request))
                    .orElse(null);
            if (first != null && step.kind() % 2 == 0) {
                run(first);
            } else {
                run(request);
            }
        }

        /** Some requests have a limit of holders, a minimum hold time, or a token to upgrade. */
        private LockCommand.Terms terms(LockOwner owner, String lock, Step step) {
            NaiveLockTable.Hold hold = model.hold(owner, lock);
            return switch (step.kind()) {
                case 1, 2 -> new LockCommand.Terms(step.exclusive() ? 0 : 1 + step.number() % 2, 0, 0);
                case 5, 6, 7 -> new LockCommand.Terms(0, step.number() * 3L, 0);
                case 9, 10 ->
                    step.exclusive()
                            ? new LockCommand.Terms(0, 0, hold == null ? 1 : hold.token)
                            : LockCommand.Terms.USUAL;
                default -> LockCommand.Terms.USUAL;
            };
        }

        /** The fingerprint represents the whole request. Sometimes a key is used for a different request. */
        private Optional<Remember> remember(Step step, Object... contents) {
            return step.number() < 3 && keyed
                    ? Optional.of(new Remember("key" + step.number(), step.kind() == 0 ? -1 : Objects.hash(contents)))
                    : Optional.empty();
        }

        private void cancel(Step step) throws MalformedMessageException {
            List<CommandId> waiting = model.waitingIds();
            List<CommandId> from = step.number() < 6 && !waiting.isEmpty() ? waiting : acquireIds;
            if (!from.isEmpty()) {
                int at = from == waiting
                        ? step.kind() % waiting.size()
                        : Math.max(0, from.size() - 1 - (step.kind() - 70) / 2);
                run(
                        step.number() % 3 == 1
                                ? new LockCommand.CloseGrant(from.get(at))
                                : new LockCommand.CancelWait(from.get(at), step.exclusive(), step.owner() == 0));
            }
        }

        private void endWaits(Step step) {
            answers.clear();
            NodeId origin = NodeId.of("n" + step.session());
            long below = 1 + step.number() % 3;
            index++;
            onBoth((each, sink) -> each.endWaitsOf(origin, below, index, stamp, sink));
            model.endWaitsOf(origin, below, index, stamp);
            compare();
        }

        private void run(LockCommand command) throws MalformedMessageException {
            answers.clear();
            index++;
            CommandId id = new CommandId(NodeId.of("n" + index % 3), 1 + index / 40, index);
            if (command instanceof Acquire || command instanceof LockCommand.AcquireAll) {
                NaiveLockState.Request request = NaiveLockState.Request.of(command);
                requesters.add(request.owner);
                acquireIds.add(id);
                if (request.onDeadlock == DeadlockPolicy.WAIT) {
                    acceptingCycles.add(id);
                }
            }
            LockTable.Snapshot before = table.snapshot();
            onBoth((each, sink) -> each.apply(id, command, index, 1, stamp, sink));
            model.apply(id, command, index, 1, stamp);
            compare();
            boolean isKept = before.locks().stream().anyMatch(lock -> lock.keptUntilMillis() != 0);
            if (answers.get(id) instanceof LockAnswer.NotHolder && !isKept) {
                assertEquals(before, table.snapshot(), "L10 a refused release must not change the table");
            }
        }

        private void restart() {
            LockTable.Snapshot snapshot = twin.snapshot();
            twin = LockLoader.restore(limits, snapshot);
            assertEquals(snapshot, twin.snapshot());
        }

        private void onBoth(BiConsumer<LockTable, LockSink> step) {
            effects.clear();
            twinsEffects.clear();
            step.accept(table, new Recorder(effects));
            step.accept(twin, new Recorder(twinsEffects));
            assertEquals(effects, twinsEffects, "a restored table must give the same answers");
            assertEquals(table.snapshot(), twin.snapshot());
            assertEquals(recount(table.snapshot()), table.bytes(), "the running size must equal a new count");
            assertEquals(table.bytes(), twin.bytes(), "a restored table must have the same size");
            for (Object effect : effects) {
                if (effect instanceof Answered answered) {
                    assertNull(answers.put(answered.id(), answered.answer()), "answered twice");
                }
            }
        }

        /** Counts the heap of the table from its contents. */
        private static long recount(LockTable.Snapshot snapshot) {
            long bytes = 0;
            for (LockRecord.SessionImage session : snapshot.sessions()) {
                bytes += LockState.SESSION_BYTES
                        + 88
                        + session.session().length()
                        + session.label().length();
                for (String owner : session.owners()) {
                    bytes += LockState.OWNER_BYTES + 44 + owner.length();
                }
                for (LockRecord.RememberedImage remembered : session.remembered()) {
                    bytes += LockState.REMEMBERED_BYTES
                            + 2 * (44 + remembered.key().length());
                }
            }
            for (LockRecord.LockImage lock : snapshot.locks()) {
                bytes += LockState.LOCK_BYTES + 44 + lock.lock().length();
                for (LockRecord.HoldImage hold : lock.holders()) {
                    bytes += LockState.HOLD_BYTES
                            + (long) LockState.LEVEL_BYTES
                                    * Math.max(0, hold.levels().size() - 1);
                    for (LockRecord.LevelImage level : hold.levels()) {
                        bytes += textSize(level.key())
                                + LockState.GRANT_BYTES * (long) level.ids().size();
                    }
                }
                bytes += recount(lock.upgrades()) + recount(lock.queue()) + recount(lock.covered());
            }
            for (LockGraph.RefusedCycle cycle : snapshot.refusedCycles()) {
                bytes += LockAnswer.Deadlock.heapBytes(cycle.cycle());
            }
            return bytes;
        }

        private static long recount(List<LockRecord.WaitImage> waits) {
            long bytes = 0;
            for (LockRecord.WaitImage wait : waits) {
                bytes += LockState.WAIT_BYTES
                        + 44
                        + wait.label().length()
                        + textSize(wait.remember().map(Remember::key));
                // The parts of one request have the same tickets.
                bytes += (wait.part() > 1
                                ? 0
                                : LockState.TICKET_BYTES * (long) wait.tickets().size())
                        + recount(wait.followers());
            }
            return bytes;
        }

        private static long textSize(Optional<String> text) {
            return text.map(t -> 44 + t.length()).orElse(0);
        }

        private void compare() {
            assertEquals(model.answers.keySet(), answers.keySet(), "the same commands must be answered");
            answers.forEach((id, answer) -> {
                assertNull(told.put(id, answer), "L11 a command was answered twice");
                Answer expected = model.answers.get(id);
                if (expected instanceof LockAnswer.Deadlock) {
                    LockAnswer.Deadlock deadlock = assertInstanceOf(LockAnswer.Deadlock.class, answer);
                    LockOwner requester = requesters.get(acquireIds.indexOf(id));
                    assertNull(model.refusals.get(id).flaw(deadlock.cycle(), requester), "L9");
                } else {
                    assertEquals(expected, answer);
                }
            });
            checkTokens();
            GraphView graph = (GraphView) table.read(new LockCommand.ReadGraph(), stamp);
            // An upgrade that accepts cycles may close one by its grant: waiting readers now wait for it.
            isCycleAccepted |= answers.entrySet().stream()
                    .anyMatch(answer ->
                            acceptingCycles.contains(answer.getKey()) && !(answer.getValue() instanceof Refusal));
            isCycleAccepted &= model.graph().hasCycle();
            LockInvariants.check(table.snapshot(), graph, isCycleAccepted);
            assertEquals(
                    model.refusedAt,
                    graph.deadlocks().stream()
                            .map(LockGraph.RefusedCycle::atMillis)
                            .toList());
            compareViews();
            compareRememberedKeys();
        }

        /** Their order decides which key is forgotten next, and an answer may show that only much later. */
        private void compareRememberedKeys() {
            for (LockRecord.SessionImage session : table.snapshot().sessions()) {
                List<LockRecord.RememberedImage> expected = model.sessions.get(session.session()).kept.stream()
                        .map(kept -> new LockRecord.RememberedImage(
                                kept.release(), kept.name().key(), kept.name().fingerprint(), kept.answer()))
                        .toList();
                assertEquals(expected, session.remembered(), "the same keys must be remembered");
            }
        }

        /**
         * L3: a new hold's token is greater than every earlier exclusive token, and an exclusive hold's token is
         * greater than every earlier token.
         */
        private void checkTokens() {
            for (Granted granted : granted()) {
                if (tokens.add(granted.lock() + granted.owner() + granted.token())) {
                    boolean exclusive = granted.mode() == LockMode.EXCLUSIVE;
                    long below = (exclusive ? lastToken : lastExclusiveToken).getOrDefault(granted.lock(), 0L);
                    assertTrue(granted.token() > below, "L3 the token " + granted.token() + " after " + below);
                    lastToken.merge(granted.lock(), granted.token(), Math::max);
                    if (exclusive) {
                        lastExclusiveToken.put(granted.lock(), granted.token());
                    }
                }
            }
        }

        private List<Granted> granted() {
            List<Granted> granted = new ArrayList<>();
            for (Answer answer : answers.values()) {
                if (answer instanceof Granted one) {
                    granted.add(one);
                } else if (answer instanceof LockAnswer.GrantedAll all) {
                    granted.addAll(all.locks());
                }
            }
            return granted;
        }

        private void compareViews() {
            List<LockAnswer.LockView> expected =
                    model.lockNames().stream().map(model::view).toList();
            LockCommand all = new LockCommand.ReadLocks("", "", 100);
            assertEquals(new LockAnswer.LockViews(expected, ""), table.read(all, stamp));
            assertEquals(
                    model.sessions.keySet().stream().toList(),
                    table.sessions().stream().map(TimedSession::session).toList());
            assertEquals(model.waitingIds().size(), table.waitCount());
            assertEquals(expected.size(), table.lockCount());
        }
    }

    private record Answered(CommandId id, Answer answer) {}

    private record Recorder(List<Object> effects) implements LockSink {
        @Override
        public void answer(CommandId id, Answer answer) {
            effects.add(new Answered(id, answer));
        }

        @Override
        public void changed(String lock, LockOwner owner, String what) {
            assertTrue(List.of("granted", "downgraded", "released", "waiting", "deadlock", "expired")
                    .contains(what));
            effects.add(what + lock + owner);
        }
    }
}
