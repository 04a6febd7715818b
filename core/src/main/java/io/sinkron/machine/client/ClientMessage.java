package io.sinkron.machine.client;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.cluster.Settings;
import io.sinkron.cluster.View;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A message between a client and its member, apart from those of the cache. A connection loses nothing, so no
 * message is repeated or acknowledged for that reason. It keeps the order within each {@code ClientStream}. Immutable.
 */
@NullMarked
public sealed interface ClientMessage extends Message {
    // From the client

    /** Begins a connection. Answered with {@link Welcome} or {@link Goodbye}. */
    record Hello(NodeId client) implements ClientMessage {}

    /** Asks for a {@link Pong}. */
    record Ping(long sentNanos) implements ClientMessage {}

    /**
     * A command whose origin is the client. Answered with {@link Applied}, {@link Waiting} or {@link WaitEnded}. The
     * client repeats it until then, at any member.
     *
     * @param answeredBelow as in {@link io.sinkron.common.Command}
     * @param untilMillis as in {@link io.sinkron.common.Command}
     * @param isWaiting whether the client knows that the command was applied, and only asks how it has ended
     */
    record Propose(long sequence, long answeredBelow, long untilMillis, boolean isWaiting, CommandBody command)
            implements ClientMessage {}

    /** Asks once for {@link Grants}, because the client has missed losses while it had no member. */
    record AskGrants() implements ClientMessage {}

    /**
     * A call that the member makes for the client. Ends with {@link Answered} or {@link Returned}.
     *
     * @param attempt 1, and one more for each earlier attempt that may have had an effect
     */
    record Request(long id, long remainingMillis, int attempt, ClientRequest request) implements ClientMessage {}

    /** Ends the wait of a {@link Request}, which is answered all the same. */
    record Cancel(long id) implements ClientMessage {}

    /** States that the client has the first so many {@link Answered} of this connection, and won't repeat their calls. */
    record Confirm(long answers) implements ClientMessage {}

    /** Takes the place of {@link Confirm} from version 2 on, where answers overtake each other. It names their requests. */
    record ConfirmEach(List<Long> ids) implements ClientMessage {}

    /** Asks for {@link Event}s. */
    record Subscribe() implements ClientMessage {}

    /** Asks for no more {@link Event}s; from version 2 on. */
    record Unsubscribe() implements ClientMessage {}

    // From the member

    /** Accepts a client. The member has applied every entry that was committed before the {@link Hello}. */
    record Welcome(long clusterId, long clusterMillis, Status status) implements ClientMessage {}

    /**
     * The cluster as the member knows it; see {@code NodeStatus}. It precedes the answer of a call that changed it.
     *
     * @param isServing whether the member has a lease and knows a leader
     * @param storeFindings the member's findings about the stores of queues and caches. Version 1 has only the messages
     *     of the critical ones
     */
    record Status(
            NodeId member,
            boolean isServing,
            Optional<NodeId> leader,
            long term,
            long commitIndex,
            long appliedIndex,
            View view,
            View active,
            Configuration group,
            Settings settings,
            int level,
            StateUse state,
            Map<NodeId, Integer> clients,
            List<Finding> storeFindings)
            implements ClientMessage {}

    /** Answers a {@link Ping}. */
    record Pong(long sentNanos, long clusterMillis) implements ClientMessage {}

    /** A command has its answer. */
    record Applied(long sequence, Answer answer) implements ClientMessage {}

    /** A command was applied, and waits. */
    record Waiting(long sequence) implements ClientMessage {}

    /** An acquire neither waits nor holds all its locks, and its answer isn't kept. */
    record WaitEnded(long sequence) implements ClientMessage {}

    /** The client's sessions, each with the sequences of its grants and the number of locks that they hold. */
    record Grants(Map<String, Map<Long, Integer>> sessions) implements ClientMessage {}

    /** A grant has ended without its holder. */
    record GrantLost(String session, long sequence) implements ClientMessage {}

    /** A session that the client has opened is over. */
    record SessionEnded(String session) implements ClientMessage {}

    /** A {@link Request} has its answer. */
    record Answered(long id, Answer answer) implements ClientMessage {}

    /** A {@link Request} must be made again: at another member, or here once the client has confirmed its answers. */
    record Returned(long id, boolean maybeDone) implements ClientMessage {}

    /** An event of the whole cluster, for a client that has subscribed. */
    record Event(NodeEvent event) implements ClientMessage {
        /** Whether clients get events of this kind. They derive those of leaders, views and members from {@link Status}. */
        public static boolean isPassedOn(NodeEvent event) {
            return event instanceof NodeEvent.LockChanged
                    || event instanceof NodeEvent.LockForced
                    || event instanceof NodeEvent.SessionExpired
                    || event instanceof NodeEvent.StateFilling
                    || event instanceof NodeEvent.IdsForgotten
                    || event instanceof NodeEvent.QueueMoved;
        }
    }

    /** Asks the client to go to another member as soon as its requests have ended. */
    record Leave(String reason) implements ClientMessage {}

    /** Says why the member closes the connection. */
    record Goodbye(String reason) implements ClientMessage {}
}
