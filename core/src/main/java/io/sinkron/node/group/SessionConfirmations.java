package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand.AgeSessions;
import io.sinkron.machine.cluster.ClusterCommand.ConfirmSessions;
import io.sinkron.machine.lock.LockMessage.KeepAlive;
import io.sinkron.machine.lock.SessionKeeper;
import io.sinkron.machine.lock.SessionKeeper.TimedSession;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.UnconfirmedSessions;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries the silence of sessions from one leader to the next ({@link UnconfirmedSessions}). A new leader proposes
 * {@link AgeSessions}. The first keepalive of each session then waits until {@link ConfirmSessions} is applied.
 *
 * <p>Each node measures the time since it applied the last {@code AgeSessions} by its own monotonic clock. That is at
 * most the time since the command was made, so no session ends early, whatever the wall clocks show. Pure.
 */
@NullMarked
final class SessionConfirmations {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** After this time a command that is not applied is proposed again. */
    private static final long REPEAT_NANOS = 200 * NANOS_PER_MILLI;

    /** The characters of ids after which a command is full: about a hundred sessions. */
    private static final int BATCH_CHARS = 4_096;

    /** A character has three bytes at most, and a command has a head. */
    private static final int COMMAND_BYTES_PER_CHAR = 8;

    private final int batchChars;

    /** The latest keepalive of each session that is not in a command yet, oldest first. */
    private final Map<String, Held> waiting = new LinkedHashMap<>();

    private UnconfirmedSessions table = new UnconfirmedSessions();
    private List<Held> proposed = List.of();
    private @Nullable AgeSessions aging;
    private long agedTerm;
    private long agedNanos;
    private long proposeNanos;

    /** A keepalive that waits for its answer. */
    record Held(NodeId from, KeepAlive question) {}

    SessionConfirmations(int maxCommandBytes) {
        batchChars = Math.min(BATCH_CHARS, maxCommandBytes / COMMAND_BYTES_PER_CHAR);
    }

    /** Follows the applied state, in any role. */
    void observe(ReplicatedState state, long now) {
        table = state.unconfirmed();
        if (table.term() != agedTerm) {
            agedTerm = table.term();
            agedNanos = now;
            proposeNanos = now;
        }
        if (aging != null && aging.term() == agedTerm) {
            aging = null;
        }
    }

    /**
     * Begins to time the open sessions.
     *
     * @param alone when earlier leaders have stopped extending sessions; not before {@code now}
     */
    void leaderStarted(long term, ReplicatedState state, SessionKeeper keeper, long alone, long now) {
        List<TimedSession> open = state.locks().sessions();
        List<TimedSession> confirmed =
                open.stream().filter(each -> !isUnconfirmed(each.session())).toList();
        keeper.leaderStarted(confirmed, alone);
        for (TimedSession each : open) {
            OptionalLong left = table.leftMillis(each.session());
            if (left.isPresent()) {
                long since = agedNanos + (left.getAsLong() - each.ttlMillis()) * NANOS_PER_MILLI;
                keeper.opened(each.session(), each.ttlMillis(), since);
            }
        }
        if (state.level() >= FeatureLevel.V3 && !open.isEmpty()) {
            long passedMillis = agedTerm == 0 ? 0 : (now - agedNanos) / NANOS_PER_MILLI;
            aging = new AgeSessions(term, passedMillis, (alone - now) / NANOS_PER_MILLI + 1);
        }
        proposeNanos = now;
    }

    void leaderStopped() {
        aging = null;
        waiting.clear();
        proposed = List.of();
    }

    /** Keeps a keepalive of an open session if it must not be answered yet, and returns whether it did. */
    boolean holds(NodeId from, KeepAlive question) {
        // planted: session-01
        boolean isHeld = aging != null || isUnconfirmed(question.session());
        if (isHeld) {
            waiting.put(question.session(), new Held(from, question));
        }
        return isHeld;
    }

    private boolean isUnconfirmed(String session) {
        return table.leftMillis(session).isPresent();
    }

    /** Returns the keepalives whose sessions the log has confirmed, once. */
    List<Held> takeConfirmed(long now) {
        if (proposed.isEmpty()
                || proposed.stream()
                        .anyMatch(held -> isUnconfirmed(held.question().session()))) {
            return List.of();
        }
        List<Held> confirmed = proposed;
        proposed = List.of();
        proposeNanos = now;
        return confirmed;
    }

    /** Adds the command that is due, if one is. One command is under way at a time. */
    void addDue(List<CommandBody> commands, long now) {
        if (!hasWork() || now - proposeNanos < 0) {
            return;
        }
        proposeNanos = now + REPEAT_NANOS;
        if (aging != null) {
            commands.add(aging);
            return;
        }
        if (proposed.isEmpty()) {
            proposed = takeBatch();
        }
        commands.add(new ConfirmSessions(
                proposed.stream().map(held -> held.question().session()).toList()));
    }

    private List<Held> takeBatch() {
        List<Held> batch = new ArrayList<>();
        int chars = 0;
        for (Iterator<Held> each = waiting.values().iterator(); each.hasNext() && chars <= batchChars; ) {
            Held held = each.next();
            each.remove();
            batch.add(held);
            chars += held.question().session().length() + 1;
        }
        return batch;
    }

    private boolean hasWork() {
        return aging != null || !waiting.isEmpty() || !proposed.isEmpty();
    }

    /** Returns when {@link #addDue} is next needed, if that is before {@code first}. */
    long deadline(long first) {
        return hasWork() && proposeNanos - first < 0 ? proposeNanos : first;
    }
}
