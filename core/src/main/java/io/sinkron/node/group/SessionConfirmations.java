package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Setting;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand.AgeSessions;
import io.sinkron.machine.cluster.ClusterCommand.ConfirmSessions;
import io.sinkron.machine.lock.LockMessage.KeepAlive;
import io.sinkron.machine.lock.SessionKeeper;
import io.sinkron.machine.lock.SessionKeeper.TimedSession;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.UnconfirmedSessions;
import io.sinkron.node.state.UnconfirmedSessions.Silence;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries the silence of sessions from one leader to the next ({@link UnconfirmedSessions}), so that a dead session ends
 * however often the leader changes. A living session doesn't wait for the log:
 *
 * <ol>
 * <li>A new leader answers the first keepalive of a session at once, and reports it to the log afterwards.
 * <li>When no leader has heard a session for half of its time to live, the leader marks the silent sessions, once in
 *     its term. {@link AgeSessions} marks all, and the commands right behind it exempt the others.
 * <li>A marked session doesn't get its time again from the next leader. So its keepalive waits until the log has
 *     removed the mark.
 * </ol>
 *
 * <p>Each node measures the time since it applied the last {@code AgeSessions} by its own monotonic clock. That is at
 * most the time since the command was committed, so no session ends early, whatever the wall clocks show. Pure.
 */
@NullMarked
final class SessionConfirmations {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How long a report waits for others, so that they share a command. */
    private static final long GATHER_NANOS = 20 * NANOS_PER_MILLI;

    /** After this time a command that is not applied is proposed again. */
    private static final long REPEAT_NANOS = 1_000 * NANOS_PER_MILLI;

    /** The characters of ids after which a command is full: about a hundred sessions. */
    private static final int BATCH_CHARS = 4_096;

    /** A character has three bytes at most, and a command has a head. */
    private static final int COMMAND_BYTES_PER_CHAR = 8;

    private final int batchChars;

    /** The sessions that this leader has heard, with the time from which each may be reported again. Never iterated. */
    private final Map<String, Long> heard = new HashMap<>();

    private final Set<String> unreported = new LinkedHashSet<>();

    /** The latest keepalive of each session that waits for the log, oldest first. */
    private final Map<String, Held> held = new LinkedHashMap<>();

    /** When each session becomes a reason for marking, unless it is heard before. Empty once this leader has marked. */
    private final PriorityQueue<Suspect> suspects = new PriorityQueue<>();

    private UnconfirmedSessions table = new UnconfirmedSessions();
    private long term;
    private boolean isStarting;
    private long startedNanos;
    private long aloneNanos;
    private long reportNanos;

    /** The command that this leader has proposed and not applied yet. */
    private @Nullable AgeSessions aging;

    private long repeatNanos;
    private long repeatPauseNanos;
    private long agedTerm;
    private long agedNanos;
    private boolean hasAppliedAll;
    private long seenChanges;
    private boolean mayAnswer;

    /** A keepalive that waits for its answer. */
    record Held(NodeId from, KeepAlive question) {}

    private record Suspect(long nanos, String session) implements Comparable<Suspect> {
        @Override
        public int compareTo(Suspect other) {
            return Long.signum(nanos - other.nanos);
        }
    }

    SessionConfirmations(int maxCommandBytes) {
        batchChars = Math.min(BATCH_CHARS, maxCommandBytes / COMMAND_BYTES_PER_CHAR);
    }

    /** Follows the applied state, in any role. */
    void observe(ReplicatedState state, long now) {
        table = state.unconfirmed();
        if (table.term() != agedTerm) {
            agedTerm = table.term();
            agedNanos = now;
        }
        if (aging != null && aging.term() == agedTerm) {
            aging = null;
        }
        mayAnswer |= table.changes() != seenChanges;
        seenChanges = table.changes();
    }

    /** Notes whether this node has applied all entries that it knows to be committed. */
    void hasAppliedAll(boolean isSo) {
        mayAnswer |= isSo && !hasAppliedAll;
        hasAppliedAll = isSo;
    }

    /**
     * Begins to time the open sessions.
     *
     * @param alone when earlier leaders have stopped extending sessions; not before {@code now}
     */
    void leaderStarted(long itsTerm, ReplicatedState state, SessionKeeper keeper, long alone, long now) {
        term = itsTerm;
        startedNanos = now;
        aloneNanos = alone;
        reportNanos = now;
        List<TimedSession> open = state.locks().sessions();
        keeper.leaderStarted(
                open.stream().filter(each -> !isMarked(each.session())).toList(), alone);
        for (TimedSession each : open) {
            OptionalLong left = table.leftMillis(each.session());
            if (left.isPresent()) {
                long since = agedNanos + (left.getAsLong() - each.ttlMillis()) * NANOS_PER_MILLI;
                keeper.opened(each.session(), each.ttlMillis(), since);
            }
        }
        isStarting = state.level() >= FeatureLevel.V3 && !open.isEmpty();
    }

    private void findSuspects(ReplicatedState state, long clusterMillis, long now) {
        for (TimedSession each : state.locks().sessions()) {
            Optional<Silence> silence = table.silence(each.session());
            if (isMarked(each.session())) {
                // The next leader may have restarted, so the log must learn at once how much time has passed.
                suspects.add(new Suspect(now, each.session()));
            } else if (silence.isPresent()) {
                long silentMillis = silence.get().term() == term
                        ? 0
                        : clusterMillis - silence.get().sinceMillis();
                long patienceMillis = Math.max(0, each.ttlMillis() / 2 - silentMillis);
                suspects.add(new Suspect(now + patienceMillis * NANOS_PER_MILLI, each.session()));
            }
        }
    }

    void leaderStopped() {
        isStarting = false;
        aging = null;
        heard.clear();
        unreported.clear();
        held.clear();
        suspects.clear();
    }

    /** Takes a new session. A proposed {@link AgeSessions} may stand behind it in the log, without an exemption for it. */
    void opened(String session) {
        if (aging != null) {
            unreported.add(session);
        }
    }

    void ended(String session) {
        heard.remove(session);
        unreported.remove(session);
    }

    /** Takes a keepalive of an open session. Keeps it if it must not be answered yet, and returns whether it did. */
    boolean holds(NodeId from, KeepAlive question, long now) {
        String session = question.session();
        boolean isListed = isMarked(session) || table.silence(session).isPresent();
        // Each keepalive of a session that the log still lists makes up for a report that was dropped.
        if (isListed && now - heard.getOrDefault(session, now) >= 0) {
            heard.put(session, now + REPEAT_NANOS);
            unreported.add(session);
        }
        boolean isHeld = mustWait(session);
        if (isHeld) {
            held.put(session, new Held(from, question));
        }
        return isHeld;
    }

    /**
     * No node counts the time of a mark before its {@link AgeSessions} is committed, so a proposal alone delays no answer.
     * But a leader that is behind with applying can't tell whether a follower counts already.
     */
    private boolean mustWait(String session) {
        // planted: session-01
        return isMarked(session) || (aging != null && !hasAppliedAll);
    }

    private boolean isMarked(String session) {
        return table.leftMillis(session).isPresent();
    }

    /** Returns the keepalives that need not wait any longer, once. */
    List<Held> takeConfirmed() {
        if (!mayAnswer || held.isEmpty()) {
            return List.of();
        }
        mayAnswer = false;
        List<Held> confirmed = held.values().stream()
                .filter(each -> !mustWait(each.question().session()))
                .toList();
        confirmed.forEach(each -> held.remove(each.question().session()));
        return confirmed;
    }

    /** Adds the commands that are due. */
    void addDue(List<CommandBody> commands, ReplicatedState state, long clusterMillis, long now) {
        if (isStarting) {
            isStarting = false;
            findSuspects(state, clusterMillis, now);
            // The first entry of a term carries no time, so this command dates the term for the next leader.
            commands.add(new ConfirmSessions(List.of()));
        }
        if (isAnySilent(state, now)) {
            suspects.clear();
            aging = aging(state, now);
            repeatNanos = now;
            repeatPauseNanos = REPEAT_NANOS;
        }
        if (aging != null && now - repeatNanos >= 0) {
            // The pause grows, because a slow log would otherwise get ever more copies of the exemptions.
            repeatNanos = now + repeatPauseNanos;
            repeatPauseNanos *= 2;
            commands.add(aging);
            List<String> exempt = state.locks().sessions().stream()
                    .filter(each -> isExempt(each, now))
                    .map(TimedSession::session)
                    .toList();
            addBatches(commands, exempt, ConfirmSessions::exempting);
        }
        if (!unreported.isEmpty() && now - reportNanos >= 0) {
            reportNanos = now + GATHER_NANOS;
            addBatches(commands, unreported, ConfirmSessions::new);
            unreported.clear();
        }
    }

    private boolean isAnySilent(ReplicatedState state, long now) {
        while (!suspects.isEmpty() && now - suspects.element().nanos() >= 0) {
            String session = suspects.remove().session();
            if (!heard.containsKey(session) && state.locks().hasSession(session)) {
                return true;
            }
        }
        return false;
    }

    /**
     * The overlap covers the leaders that may still answer keepalives when a node applies the command: earlier ones, and
     * this one if its successor was elected early and commits the command. A quorum ends within an election timeout.
     */
    private AgeSessions aging(ReplicatedState state, long now) {
        long passedMillis = agedTerm == 0 ? 0 : Math.max(0, now - agedNanos) / NANOS_PER_MILLI;
        long ofEarlierMillis = (aloneNanos - now) / NANOS_PER_MILLI + 1;
        return new AgeSessions(
                term, passedMillis, Math.max(ofEarlierMillis, state.settings().get(Setting.ELECTION_MIN_MILLIS)));
    }

    /**
     * A session is marked if it was silent for a whole earlier term, or in this one for half of its time to live. So one
     * that a leader has spared because another fell silent first is marked by the next leader at the latest.
     */
    private boolean isExempt(TimedSession timed, long now) {
        String session = timed.session();
        boolean isOverdue = (now - startedNanos) / NANOS_PER_MILLI >= timed.ttlMillis() / 2;
        boolean isSilent = table.silence(session)
                .filter(silence -> silence.term() != term || isOverdue)
                .isPresent();
        return heard.containsKey(session) || !(isSilent || isMarked(session));
    }

    private void addBatches(
            List<CommandBody> commands, Collection<String> sessions, Function<List<String>, CommandBody> command) {
        List<String> batch = new ArrayList<>();
        int chars = 0;
        for (String session : sessions) {
            batch.add(session);
            chars += session.length() + 1;
            if (chars > batchChars) {
                commands.add(command.apply(batch));
                batch.clear();
                chars = 0;
            }
        }
        if (!batch.isEmpty()) {
            commands.add(command.apply(batch));
        }
    }

    /** Returns when {@link #addDue} is next needed, if that is before {@code far}. */
    long deadline(long far) {
        long first = suspects.isEmpty() ? far : earlier(suspects.element().nanos(), far);
        first = isStarting ? earlier(startedNanos, first) : first;
        first = aging == null ? first : earlier(repeatNanos, first);
        return unreported.isEmpty() ? first : earlier(reportNanos, first);
    }

    private static long earlier(long one, long other) {
        return one - other < 0 ? one : other;
    }
}
