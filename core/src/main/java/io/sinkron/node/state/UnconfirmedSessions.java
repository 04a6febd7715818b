package io.sinkron.node.state;

import io.sinkron.machine.cluster.ClusterCommand.AgeSessions;
import io.sinkron.machine.lock.SessionKeeper.TimedSession;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The sessions that no leader has extended since a change of the leader, with the time that each has left. A leader
 * answers a keepalive for such a session only after the log has confirmed it, which removes it here. So the next leader
 * knows that these sessions were silent, and doesn't give them their time to live again. Part of the replicated state,
 * from feature level 3 on.
 */
@NullMarked
public final class UnconfirmedSessions {
    private static final int SESSIONS_A_RECORD = 64;

    private final TreeMap<String, Long> leftMillis = new TreeMap<>();
    private long term;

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

    /** Removes a session that is confirmed or has ended. */
    void remove(String session) {
        leftMillis.remove(session);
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
