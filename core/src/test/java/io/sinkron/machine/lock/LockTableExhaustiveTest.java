package io.sinkron.machine.lock;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockAnswer.Deadlock;
import io.sinkron.machine.lock.LockAnswer.GraphView;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.AcquireAll;
import io.sinkron.machine.lock.LockCommand.CancelWait;
import io.sinkron.machine.lock.LockCommand.LockSink;
import io.sinkron.machine.lock.LockCommand.Release;
import io.sinkron.machine.lock.LockCommand.Wanted;
import io.sinkron.machine.lock.LockRecord.HoldImage;
import io.sinkron.machine.lock.LockRecord.LockImage;
import io.sinkron.machine.lock.LockRecord.WaitImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/**
 * Tries every sequence of commands of three owners on three locks, breadth-first up to a depth. The invariants must
 * hold in each state, and the table must report a deadlock exactly when an exhaustive search of the naive graph finds a
 * cycle. States that differ only in tokens, ids, ranks, or names count as one.
 */
class LockTableExhaustiveTest {
    private static final int DEPTH = 6;
    private static final List<String> SESSIONS = List.of("1", "2", "3");
    private static final List<String> LOCKS = List.of("A", "B", "C");
    private static final LockLimits LIMITS = new LockLimits(3, 3, 9, 2, 4, 9, 1, 1, 9, 99);

    private final List<LockCommand> actions = actions();
    private final Set<String> seen = new HashSet<>();
    private int maxStates;
    private int transitions;
    private int deadlocks;

    private static List<LockCommand> actions() {
        List<LockCommand> actions = new ArrayList<>();
        for (String session : SESSIONS) {
            LockOwner owner = new LockOwner(session, "o");
            for (String lock : LOCKS) {
                for (LockMode mode : List.of(LockMode.SHARED, LockMode.EXCLUSIVE)) {
                    actions.add(new Acquire(owner, lock, mode, -1, "", DeadlockPolicy.REJECT, Optional.empty()));
                }
                actions.add(new Release(owner, lock, 0, Optional.empty()));
                actions.add(new LockCommand.Downgrade(owner, lock, 0, Optional.empty()));
                // Represents the cancel of the owner's place in this lock.
                actions.add(new LockCommand.ReadLocks(session, lock, 0));
            }
            for (LockMode mode : List.of(LockMode.SHARED, LockMode.EXCLUSIVE)) {
                // The first lock in this mode, the second exclusive. Other pairs are equivalent after renaming.
                for (String first : LOCKS) {
                    for (String second : LOCKS) {
                        if (!first.equals(second) && (mode == LockMode.SHARED || first.compareTo(second) < 0)) {
                            actions.add(new AcquireAll(
                                    owner,
                                    List.of(new Wanted(first, mode), new Wanted(second, LockMode.EXCLUSIVE)),
                                    -1,
                                    "",
                                    DeadlockPolicy.REJECT,
                                    Optional.empty()));
                        }
                    }
                }
            }
            actions.add(new LockCommand.ExpireSession(session, 1));
        }
        return actions;
    }

    @Test
    void theShortestSequencesKeepTheInvariants(TestReporter reporter) {
        search(500, reporter);
        assertTrue(deadlocks > 0, "the search must reach a deadlock");
    }

    @Test
    @Tag("slow")
    void everySequenceOfThreeOwnersOnThreeLocksKeepsTheInvariants(TestReporter reporter) {
        assertTrue(search(Effort.scale(6_000), reporter) >= 4, "the search must take enough steps");
        assertTrue(deadlocks > 1_000, "the search must reach enough deadlocks");
    }

    /** Returns the depth at which the search has found this many states. */
    private int search(int states, TestReporter reporter) {
        maxStates = states;
        LockTable empty = new LockTable(LIMITS);
        for (String session : SESSIONS) {
            apply(empty, new LockCommand.OpenSession(session, 1_000, "", NodeId.of("n")), 1);
        }
        List<LockTable.Snapshot> frontier = List.of(empty.snapshot());
        int depth = 0;
        while (depth < DEPTH && !frontier.isEmpty() && seen.size() < maxStates) {
            frontier = expand(frontier, depth * 10L + 10);
            depth++;
        }
        reporter.publishEntry(Map.of(
                "depth", "" + depth,
                "states", "" + seen.size(),
                "transitions", "" + transitions,
                "deadlocks", "" + deadlocks,
                "exhausted", "" + frontier.isEmpty()));
        return depth;
    }

    private List<LockTable.Snapshot> expand(List<LockTable.Snapshot> frontier, long index) {
        List<LockTable.Snapshot> next = new ArrayList<>();
        for (LockTable.Snapshot state : frontier) {
            for (LockCommand action : actions) {
                LockCommand command = concrete(state, action);
                if (command != null) {
                    LockTable.Snapshot reached = step(state, command, index);
                    if (seen.size() < maxStates && seen.add(canonical(reached))) {
                        next.add(reached);
                    }
                }
            }
        }
        return next;
    }

    private LockTable.Snapshot step(LockTable.Snapshot state, LockCommand command, long index) {
        transitions++;
        LockTable table = LockLoader.restore(LIMITS, state);
        Map<CommandId, Answer> answers = apply(table, command, index);
        if (command instanceof LockCommand.ExpireSession expired) {
            apply(table, new LockCommand.OpenSession(expired.session(), 1_000, "", NodeId.of("n")), index + 1);
        }
        LockTable.Snapshot reached = table.snapshot();
        LockInvariants.check(reached, (GraphView) table.read(new LockCommand.ReadGraph(), 0));
        if (command instanceof Acquire acquire) {
            List<Wanted> one = List.of(new Wanted(acquire.lock(), acquire.mode()));
            checkDeadlock(state, reached, acquire.owner(), one, answers.get(id(index)));
        } else if (command instanceof AcquireAll acquire) {
            checkDeadlock(state, reached, acquire.owner(), acquire.locks(), answers.get(id(index)));
        }
        return reached;
    }

    /**
     * Checks that the naive graph, with the request in its places, has a cycle exactly if the table reports one, and
     * that it contains the reported cycle.
     */
    private void checkDeadlock(
            LockTable.Snapshot before, LockTable.Snapshot after, LockOwner owner, List<Wanted> wanted, Answer answer) {
        if (!(answer instanceof Deadlock deadlock)) {
            return; // LockInvariants found no cycle in the state that it led to.
        }
        deadlocks++;
        assertNull(LockInvariants.graph(with(before, owner, wanted)).flaw(deadlock.cycle(), owner));
        assertTrue(before.locks().equals(after.locks()), "a refused acquire must not change the table");
    }

    private static LockTable.Snapshot with(LockTable.Snapshot state, LockOwner owner, List<Wanted> wanted) {
        List<LockImage> locks = new ArrayList<>();
        for (LockImage lock : state.locks()) {
            LockMode mode = wanted.stream()
                    .filter(each -> each.lock().equals(lock.lock()))
                    .map(Wanted::mode)
                    .findFirst()
                    .orElse(null);
            HoldImage hold = hold(state, owner, lock.lock());
            if (mode == null || hold != null && (hold.mode() == LockMode.EXCLUSIVE || mode == LockMode.SHARED)) {
                locks.add(lock);
                continue;
            }
            WaitImage wait = new WaitImage(
                    owner,
                    mode,
                    "",
                    DeadlockPolicy.REJECT,
                    Optional.empty(),
                    LockCommand.Terms.USUAL,
                    0,
                    0,
                    List.of(),
                    List.of());
            List<WaitImage> upgrades = new ArrayList<>(lock.upgrades());
            List<WaitImage> queue = new ArrayList<>(lock.queue());
            (hold != null ? upgrades : queue).add(wait);
            locks.add(new LockImage(lock.lock(), lock.holders(), upgrades, queue, lock.covered(), 0));
        }
        return new LockTable.Snapshot(
                state.lastOrder(), state.sessions(), locks, List.of(), state.ticks(), state.jobs());
    }

    /** Returns the action's command in this state; null if it would be refused or have no effect. */
    private static LockCommand concrete(LockTable.Snapshot state, LockCommand action) {
        if (action instanceof Release release) {
            HoldImage hold = hold(state, release.owner(), release.lock());
            return hold == null ? null : new Release(release.owner(), release.lock(), hold.token(), Optional.empty());
        }
        if (action instanceof LockCommand.Downgrade downgrade) {
            HoldImage hold = hold(state, downgrade.owner(), downgrade.lock());
            return hold == null || hold.mode() == LockMode.SHARED
                    ? null
                    : new LockCommand.Downgrade(downgrade.owner(), downgrade.lock(), hold.token(), Optional.empty());
        }
        if (action instanceof LockCommand.ReadLocks cancel) {
            WaitImage wait = place(state, cancel.prefix(), cancel.after());
            return wait == null ? null : new CancelWait(wait.tickets().get(0).id(), true, true);
        }
        return action;
    }

    private static HoldImage hold(LockTable.Snapshot state, LockOwner owner, String name) {
        for (LockImage lock : state.locks()) {
            for (HoldImage hold : lock.holders()) {
                if (lock.lock().equals(name) && hold.owner().equals(owner)) {
                    return hold;
                }
            }
        }
        return null;
    }

    private static WaitImage place(LockTable.Snapshot state, String session, String name) {
        for (LockImage lock : state.locks()) {
            List<WaitImage> line = new ArrayList<>(lock.upgrades());
            line.addAll(lock.queue());
            for (WaitImage wait : line) {
                if (lock.lock().equals(name) && wait.owner().session().equals(session)) {
                    return wait;
                }
            }
        }
        return null;
    }

    private static CommandId id(long index) {
        return new CommandId(NodeId.of("n"), 1, index);
    }

    private static Map<CommandId, Answer> apply(LockTable table, LockCommand command, long index) {
        Map<CommandId, Answer> answers = new HashMap<>();
        // Waiting commands have ids of lower indexes, because each depth has its own ids.
        table.apply(id(index), command, index, 1, 0, new LockSink() {
            @Override
            public void answer(CommandId id, Answer answer) {
                assertNull(answers.put(id, answer), "answered twice");
            }

            @Override
            public void changed(String lock, LockOwner owner, String what) {
                assertNotNull(owner);
            }
        });
        return answers;
    }

    /** Returns the smallest description of a state over all renamings of sessions and locks. */
    private static String canonical(LockTable.Snapshot state) {
        String least = null;
        for (String names : List.of("123", "132", "213", "231", "312", "321")) {
            for (String locks : List.of("ABC", "ACB", "BAC", "BCA", "CAB", "CBA")) {
                String text = describe(state, locks.substring(0, 1), names) + "|"
                        + describe(state, locks.substring(1, 2), names) + "|"
                        + describe(state, locks.substring(2), names);
                least = least == null || text.compareTo(least) < 0 ? text : least;
            }
        }
        return least;
    }

    private static String describe(LockTable.Snapshot state, String name, String names) {
        StringBuilder text = new StringBuilder();
        for (LockImage lock : state.locks()) {
            if (lock.lock().equals(name)) {
                for (HoldImage hold : lock.holders()) {
                    text.append(renamed(hold.owner(), names))
                            .append(hold.mode().ordinal())
                            .append(hold.depth());
                }
                text.append('^');
                lock.upgrades().forEach(wait -> describe(wait, names, text));
                text.append('<');
                lock.queue().forEach(wait -> describe(wait, names, text));
                text.append('=');
                lock.covered().forEach(wait -> describe(wait, names, text));
            }
        }
        return text.toString();
    }

    private static void describe(WaitImage wait, String names, StringBuilder text) {
        text.append(renamed(wait.owner(), names)).append(wait.mode().ordinal());
        text.append(wait.part() > 0 ? "*" : "");
        wait.followers()
                .forEach(follower -> text.append('+').append(follower.mode().ordinal()));
    }

    private static char renamed(LockOwner owner, String names) {
        return names.charAt(owner.session().charAt(0) - '1');
    }
}
