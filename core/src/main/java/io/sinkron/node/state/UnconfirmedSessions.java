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
 * The sessions that a leader has marked as silent, with the time that each has left. A leader answers a keepalive for a
 * marked session only after the log has confirmed it, which removes the mark. So the next leader knows that these
 * sessions were silent, and doesn't give them their time to live again. Part of the replicated state, from feature level
 * 3 on.
 *
 * <p>It also notes since which change of the leader each session was not reported as heard. That only tells a leader
 * when to mark, and no command depends on it. So it is in no snapshot, and replicas may differ in it.
 */
@NullMarked
public final class UnconfirmedSessions {
    private static final int SESSIONS_A_RECORD = 64;

    private final TreeMap<String, Long> leftMillis = new TreeMap<>();
    /** Never iterated. */
    private final Map<String, Silence> silences = new HashMap<>();

    private long term;
    private long changes;

    /** The silence that began with the last term, until a report has dated it. */
    private Optional<Silence> undated = Optional.empty();

    /**
     * The first term in which no leader has reported a session's keepalive.
     *
     * @param sinceMillis the cluster time of that term's first report, or else of the last command before that term
     */
    public record Silence(long term, long sinceMillis) {}

    /** Returns since when a session is silent; empty if it was opened or heard in the last term, or is unknown. */
    public Optional<Silence> silence(String session) {
        return Optional.ofNullable(silences.get(session));
    }

    /** Returns a number that grows whenever marks may have been removed. */
    public long changes() {
        return changes;
    }

    /** Takes the first entry of a leader, which has heard none of the open sessions yet. */
    void termBegan(long itsTerm, long stampMillis, List<TimedSession> open) {
        Silence silence = new Silence(itsTerm, stampMillis);
        open.forEach(each -> silences.putIfAbsent(each.session(), silence));
        undated = Optional.of(silence);
    }

    /** Returns the term of the last leader that has aged the sessions; 0 if none has. */
    public long term() {
        return term;
    }

    /** Returns the time that a session had left at the last {@link AgeSessions}; empty if it is confirmed or unknown. */
    public OptionalLong leftMillis(String session) {
        Long left = leftMillis.get(session);
        return left == null ? OptionalLong.empty() : OptionalLong.of(left);
    }

    /** Makes all open sessions unconfirmed. A repetition in the same term has no effect. */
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

    /** Returns the content as an immutable value, for checks. */
    List<Object> content() {
        return List.of(term, new TreeMap<>(leftMillis));
    }

    /** Writes the table as records of this type, and runs {@code written} after each. */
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

    /** Reads one record after its type. */
    void load(WireReader in) throws MalformedMessageException {
        term = in.varint("term", 1, Long.MAX_VALUE);
        for (int count = in.count(2); count > 0; count--) {
            leftMillis.put(in.text(), in.varint("time left", 0, Long.MAX_VALUE));
        }
    }
}
