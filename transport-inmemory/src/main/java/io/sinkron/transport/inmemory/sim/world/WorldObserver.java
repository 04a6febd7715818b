package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.node.Call;
import io.sinkron.node.core.Node;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.Message;

/**
 * Sees what nodes do, from outside: enough to know each node's log, in memory and on disk, without asking it. Called in the order of the
 * events; may throw a {@link Violation}.
 */
public interface WorldObserver {
    /** A node has started with what its disk held. */
    default void started(NodeId node, LogStore.Recovered recovered) {}

    /** A node has asked for a write; it is in the node's log from now on, but not durable. */
    default void writing(NodeId node, RaftEffects.Write write) {}

    /** A node's log store said that this write and all before it are durable. */
    default void durable(NodeId node, long sequence) {}

    /** A message has left a node. */
    default void sent(NodeId from, NodeId to, Message message) {}

    /** A node takes a message from its mailbox. */
    default void received(NodeId node, NodeId from, Message message) {}

    /** A node told its listeners something. */
    default void published(NodeId node, NodeEvent event) {}

    /** A thread of an application calls its node. */
    default void called(NodeId node, Thread caller, long id, Call call) {}

    /** An application gets an object of the API. Returns that object, or a wrapper that behaves alike. */
    default Object handedOut(Object service) {
        return service;
    }

    /** A node answers a call of an application. */
    default void answered(NodeId node, long id, Answer answer) {}

    /** A member or a client has ended a call that it took at this true time, whoever made it. */
    default void ended(SimulatedHost host, Call call, long takenNanos, Answer answer) {}

    /** A node has decided what to do in a turn; nothing of it is done yet, and may not be for long. */
    default void decided(NodeId node, Node machine) {}

    /** A node has ended a turn; all its effects are performed. */
    default void turned(NodeId node, Node machine) {}

    /** The disk of a node that is down was replaced by an empty one. */
    default void wiped(NodeId node) {}

    /** A node is gone, with everything that it had in memory. */
    default void stopped(NodeId node) {}

    /** The process of a client has started. Of the methods above, only those about applications concern clients. */
    default void clientStarted(NodeId client) {}

    /** The process of a client is gone. */
    default void clientStopped(NodeId client) {}

    /** A client told its listeners something. */
    default void clientPublished(NodeId client, NodeEvent event) {}
}
