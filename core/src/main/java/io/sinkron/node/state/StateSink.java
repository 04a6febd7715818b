package io.sinkron.node.state;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.View;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.queue.DroppedMessages;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Receives the effects that an applied command has at this node. */
@NullMarked
public interface StateSink {
    /** Ignores everything: for entries that are applied a second time. */
    StateSink NOBODY = new StateSink() {
        @Override
        public void answered(CommandId id, Answer answer) {}

        @Override
        public void waiting(CommandId id) {}

        @Override
        public void viewChanged(View current, View active) {}

        @Override
        public void sessionOpened(String session, long ttlMillis) {}

        @Override
        public void sessionEnded(String session) {}

        @Override
        public void lockChanged(String lock, LockOwner owner, String what) {}

        @Override
        public void memberTooSmall(CommandId report, long budgetBytes, long stateBytes) {}
    };

    /** A command has an answer, either at once or through a later command. */
    void answered(CommandId id, Answer answer);

    /** A command was applied and waits. */
    void waiting(CommandId id);

    /** The view was prepared, or became active. */
    void viewChanged(View current, View active);

    /** A session was opened. */
    void sessionOpened(String session, long ttlMillis);

    /** A session is over. */
    void sessionEnded(String session);

    /** Follows {@link #sessionEnded}, and names the node at which the session was opened. */
    default void sessionOfNodeEnded(String session, NodeId node) {}

    /** A grant has ended without its holder. */
    default void grantRevoked(String session, CommandId grant) {}

    /** Queues were changed without their owners. */
    default void queuesChanged(QueueCommand.Direct command) {}

    /** A lock was touched. */
    void lockChanged(String lock, LockOwner owner, String what);

    /** The member that sent this report has less memory than the state occupies, and must stop. */
    void memberTooSmall(CommandId report, long budgetBytes, long stateBytes);

    /** Something has happened that operators should find in the log. */
    default void noteworthy(NodeEvent event) {}

    /** A queue without a dead-letter queue has dropped messages, at this cluster time. */
    default void dropped(String queue, Map<DroppedMessages.Cause, Long> counts, long stampMillis) {}
}
