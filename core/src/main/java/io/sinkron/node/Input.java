package io.sinkron.node;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.cluster.Setting;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.node.state.SnapshotResult;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.Message;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Something that happens to a node: the argument of {@code Node.step}. A client's {@link Call} is one. Immutable. */
@NullMarked
public sealed interface Input
        permits Call,
                Input.Cancel,
                Input.Shutdown,
                Input.PublishLocks,
                Input.Received,
                Input.Reached,
                Input.PeerClosed,
                Input.Connected,
                Input.Arrived,
                Input.Disconnected,
                Input.Tick,
                Input.Persisted,
                Input.Fetched,
                Input.DiskHolds,
                Input.SnapshotDone,
                Input.Computed,
                Input.Stored,
                Input.StoreReached,
                Input.StoreTroubles,
                Input.ClockGap,
                Input.MemoryServer {
    /** A client has given up its call. The call is still completed when its result is known. */
    record Cancel(long call) implements Input {}

    /**
     * Begins an orderly stop: the node takes no more calls and hands over leadership, queues, cache lines and the
     * lease. The call is completed with {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when no other node needs
     * this one, or when the patience is over; then the process may end.
     */
    record Shutdown(long call, long patienceNanos) implements Input {}

    /** Asks for a {@link NodeEffect.Publish} at each change of a lock. Other events are always published. */
    record PublishLocks(boolean isWanted) implements Input {}

    /** A message from a peer. It is dropped if a later start of the peer is known. */
    record Received(NodeId from, long incarnation, Message message) implements Input {}

    /**
     * A connection between a client and a member has opened.
     *
     * @param connection above 0 and never used again; a client has chosen it in {@link NodeEffect.Connect}, a member's
     *     driver chooses it
     * @param address that of the other end, for people
     * @param version the {@link io.sinkron.common.ClientVersion} of its messages
     */
    record Connected(long connection, String address, int version) implements Input {}

    /** A message of a connection, with its encoded size. It is dropped if the machine has closed the connection. */
    record Arrived(long connection, Message message, int bytes) implements Input {}

    /** A connection has ended, or never opened. Harmless after a {@link NodeEffect.Disconnect}. */
    record Disconnected(long connection, String reason, boolean isOfAnotherCluster) implements Input {
        /** Creates the end of a connection that no other cluster has refused. */
        public Disconnected(long connection, String reason) {
            this(connection, reason, false);
        }
    }

    /** A node, possibly this one, has answered at this transport address. */
    record Reached(NodeId node, String address) implements Input {}

    /** All connections from this start of a peer have closed. The peer may be alive. */
    record PeerClosed(NodeId node, long incarnation) implements Input {}

    /**
     * Time has passed. Harmless at any time; needed at the node's deadline.
     *
     * @param heardUntil a time up to which all received inputs have been taken; it decides whether other nodes are
     *     silent
     */
    record Tick(long heardUntil) implements Input {}

    /** This write of {@link NodeEffect.Persist} and all earlier ones are durable. */
    record Persisted(long sequence) implements Input {}

    /** The answer to a {@link NodeEffect.ReadLog}; no entries if the log store doesn't have all of them. */
    record Fetched(RaftEffects.Fetch fetch, List<LogEntry> entries) implements Input {}

    /** The node's disk can hold a replicated state of this size: {@link io.sinkron.spi.LogStore#stateRoomBytes}. */
    record DiskHolds(long bytes) implements Input {}

    /** The result of a {@link NodeEffect.Offload}. */
    record SnapshotDone(SnapshotResult result) implements Input {}

    /** The result of a {@link NodeEffect.Compute}, or the reason why the function can't run. */
    record Computed(long call, int run, Updater.Change change) implements Input {}

    /** An external store has answered or failed. */
    record Stored(NodeEffect.CallStore call, Answer answer) implements Input {}

    /** The external store that this setting needs has answered, and belongs to this cluster. */
    record StoreReached(Setting place) implements Input {}

    /** The stores of queues and caches have these findings, which the member's clients list too. */
    record StoreTroubles(List<Finding> troubles) implements Input {}

    /** The wall clock is this far ahead of the cluster's time; negative if it is behind. */
    record ClockGap(long millis) implements Input {}

    /** Names the server of the external main memory, before the node's first turn. */
    record MemoryServer(String server) implements Input {}
}
