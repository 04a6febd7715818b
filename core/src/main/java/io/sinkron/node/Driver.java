package io.sinkron.node;

import io.sinkron.NodeId;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.node.state.SnapshotTask;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * Performs the side effects ({@link NodeEffect}) that a member's state machine asks for, such as sending a message or
 * writing to the log. The driver is the event loop in production, and the simulator in tests. {@link #perform} passes
 * each effect to the method for its type. The methods must not block; their results are passed back to the node as
 * {@link Input}s.
 */
@NullMarked
public interface Driver extends ClientDriver {
    @Override
    default void perform(NodeEffect effect) {
        if (effect instanceof NodeEffect.Send send) {
            send(send.to(), send.message());
        } else if (effect instanceof NodeEffect.Persist persist) {
            persist(persist.write());
        } else if (effect instanceof NodeEffect.CallStore call) {
            callStore(call);
        } else if (effect instanceof NodeEffect.ReadLog read) {
            readLog(read.fetch());
        } else if (effect instanceof NodeEffect.Offload work) {
            offload(work.task());
        } else if (effect instanceof NodeEffect.SendPiece send) {
            sendPiece(send.piece());
        } else if (effect instanceof NodeEffect.Peers peers) {
            peers(peers);
        } else if (effect instanceof NodeEffect.Outnumbered by) {
            outnumbered(by.latest());
        } else {
            ClientDriver.super.perform(effect);
        }
    }

    /** Performs a {@link NodeEffect.Send}. */
    void send(NodeId to, Message message);

    /** Performs a {@link NodeEffect.Persist}. */
    void persist(RaftEffects.Write write);

    /** Performs a {@link NodeEffect.CallStore}. */
    void callStore(NodeEffect.CallStore call);

    /** Performs a {@link NodeEffect.ReadLog}. */
    void readLog(RaftEffects.Fetch fetch);

    /** Performs a {@link NodeEffect.Offload}. */
    void offload(SnapshotTask task);

    /** Performs a {@link NodeEffect.SendPiece}. */
    void sendPiece(RaftEffects.SnapshotPiece piece);

    void peers(NodeEffect.Peers peers);

    /**
     * Handles a report that other nodes know a later start of this node (see {@link NodeEffect.Outnumbered}). Each
     * start has a number, its <em>incarnation</em>, and {@code latest} is the highest one that they know. The node must
     * restart with a higher number, or stop if its current incarnation has ever been in the view of live members.
     */
    void outnumbered(long latest);

    @Override
    void stop(String reason);
}
