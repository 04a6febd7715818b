package io.sinkron.node.state;

import io.sinkron.machine.cluster.ClusterCommand.AgeSessions;
import io.sinkron.machine.cluster.ClusterCommand.ConfirmSessions;
import io.sinkron.machine.lock.SessionKeeper.TimedSession;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The sessions that are <em>marked</em> as unconfirmed, with the time that each has left. A leader marks all open
 * sessions with {@link AgeSessions}, and then removes the marks of those that send keepalives. A new leader restarts
 * the time to live of unmarked sessions only, so a dead session expires even if leaders change often. That is safe
 * because a leader answers a keepalive of a marked session only after a {@link ConfirmSessions} has removed the mark.
 * Part of the replicated state from feature level 3 on.
 *
 * <p>The table also records since which term no leader has reported a keepalive of each session ({@link Silence}). That
 * only tells a leader when to mark, and no command's result depends on it. It is therefore not in snapshots, and may
 * differ between replicas.
 */
@NullMarked
public final class UnconfirmedSessions {
    private static final int SESSIONS_A_RECORD = 64;

    private final TreeMap<String, Long> leftMillis = new TreeMap<>();
    /** The {@link Silence} of each session that has one. No result depends on the iteration order. */
    private final Map<String, Silence> silences = new HashMap<>();

    private long term;
    private long changes;

    /**
     * The {@link Silence} shared by the sessions that became silent in the latest term. Its start time is only an
     * estimate. The term's first {@link ConfirmSessions} supplies the real time, and clears this field.
     */
    private Optional<Silence> undated = Optional.empty();

    /**
     * The start of a period in which a session is <em>silent</em>: no leader has reported a keepalive for it in a
     * {@link ConfirmSessions} command.
     *
     * @param term the first term without a report for the session
     * @param sinceMillis the cluster time of that term's first {@link ConfirmSessions} or, if it had none, of the last
     *     entry before that term
     */
    public record Silence(long term, long sinceMillis) {}

    /**
     * Returns since when a session has been silent; empty if it was opened or reported in the latest term, or is
     * unknown.
     */
    public Optional<Silence> silence(String session) {
        return Optional.ofNullable(silences.get(session));
    }

    /** Returns a number that grows whenever marks may have been removed. */
    public long changes() {
        return changes;
    }

    /** Called for a new leader's first log entry. Every open session counts as silent until that leader reports it. */
    void termBegan(long itsTerm, long stampMillis, List<TimedSession> open) {
        Silence silence = new Silence(itsTerm, stampMillis);
        open.forEach(each -> silences.putIfAbsent(each.session(), silence));
        undated = Optional.of(silence);
    }

    /** Returns the term of the last {@link AgeSessions} that was applied, or 0 if there was none. */
    public long term() {
        return term;
    }

    /** Returns the time that a marked session had left at the last {@link AgeSessions}; empty if it is not marked. */
    public OptionalLong leftMillis(String session) {
        Long left = leftMillis.get(session);
        return left == null ? OptionalLong.empty() : OptionalLong.of(left);
    }

    /**
     * Marks all open sessions, and reduces the time left of those that were already marked. A second command of the
     * same term has no effect.
     */
    void age(AgeSessions command, List<TimedSession> open) {
        if (command.term() != term) {
            term = command.term();
            leftMillis.replaceAll((session, left) -> Math.max(0, left - command.passedMillis()));
            open.forEach(each -> leftMillis.putIfAbsent(each.session(), each.ttlMillis() + command.overlapMillis()));
        }
    }

    void confirm(ConfirmSessions command, long stampMillis) {
        undated.ifPresent(old -> {
            Silence dated = new Silence(old.term(), stampMillis);
            silences.replaceAll((session, silence) -> silence.equals(old) ? dated : silence);
        });
        undated = Optional.empty();
        changes++;
        command.sessions().forEach(leftMillis::remove);
        if (!command.isExemption()) {
            command.sessions().forEach(silences::remove);
        }
    }

    /** Removes a session that has ended. */
    void remove(String session) {
        changes++;
        leftMillis.remove(session);
        silences.remove(session);
    }

    /** Returns a copy of the replicated content, so that checks can compare replicas. */
    List<Object> content() {
        return List.of(term, new TreeMap<>(leftMillis));
    }

    /** Writes the marks as snapshot records of the given type, and runs {@code written} after each record. */
    void write(WireWriter out, int type, Runnable written) {
        Iterator<Map.Entry<String, Long>> sessions = leftMillis.entrySet().iterator();
        for (int left = leftMillis.size(); term != 0 && left >= 0; left -= SESSIONS_A_RECORD) {
            int count = Math.min(left, SESSIONS_A_RECORD);
            out.u8(type).varint(term).count(count);
            for (int i = 0; i < count; i++) {
                Map.Entry<String, Long> session = sessions.next();
                out.text(session.getKey()).varint(session.getValue());
            }
            written.run();
        }
    }

    /** Loads one snapshot record, whose type byte the caller has already read. */
    void load(WireReader in) throws MalformedMessageException {
        term = in.varint("term", 1, Long.MAX_VALUE);
        for (int count = in.count(2); count > 0; count--) {
            leftMillis.put(in.text(), in.varint("time left", 0, Long.MAX_VALUE));
        }
    }
}
