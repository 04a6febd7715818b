package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.machine.cache.CacheMessage.AuditedCopy;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.spi.MemoryOp;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** An action that {@link CacheNode} or {@link ClientCache} requests from its driver. Immutable. */
public sealed interface CacheEffect {
    /** Sends a message to another node, best effort. */
    record Send(NodeId to, CacheMessage message) implements CacheEffect {}

    /**
     * Performs an operation on main memory. {@link CacheNode#memory} or {@link CacheNode#memoryFailed} takes the
     * result.
     *
     * @param mayReadReplica whether this node's replica of main memory may answer, if it has the fence of the
     *     operation's epoch. That holds for a home's read within a transaction. Peeks and audits need the newest state
     */
    record Memory(long operation, MemoryOp op, boolean mayReadReplica) implements CacheEffect {}

    /** Sends a message to a client, on its connection with this number. */
    record ToClient(long client, LoanMessage.FromMember message) implements CacheEffect {}

    /** Sends a client's message to its member. */
    record ToMember(LoanMessage.FromClient message) implements CacheEffect {}

    /** Completes a call. */
    record Complete(long call, Answer answer) implements CacheEffect {}

    /**
     * Runs a function of the application. {@link CacheNode#computed} takes the result. The call may end before the
     * function does.
     *
     * @param run the number of this run of the call's function, from 1
     */
    record Compute(
            long call, int run, Updater.Computation function, Optional<Updater.Present> present, long clusterMillis)
            implements CacheEffect {}

    /** Reports that this node has installed the view. */
    record Installed(long epoch) implements CacheEffect {}

    /**
     * Reports that a key which this node listens to was written, here or elsewhere. Never twice, and in the order of
     * the key's versions.
     */
    record Changed(Bytes key, long version, ChangeKind kind, boolean evicted) implements CacheEffect {
        /** In place of a version: the listeners of the key's cache have missed changes. */
        public static final long DROPPED = 0;
    }

    /** Lists a finding for some minutes. */
    record Report(Finding finding) implements CacheEffect {}

    /** A line of this node was invalidated by another node's write. */
    record Invalidated(Bytes key) implements CacheEffect {}

    /**
     * Reports that the copies of a line contradict each other, the home's knowledge, or main memory. That is a defect
     * in this library or in something it relies on.
     *
     * @param copies the copies of all members, each as of its answer
     * @param stored main memory's value, if it was compared
     */
    record AuditFinding(Bytes key, Anomaly anomaly, SortedMap<NodeId, AuditedCopy> copies, Optional<AuditedCopy> stored)
            implements CacheEffect {
        /** Takes an immutable copy. */
        public AuditFinding {
            copies = Collections.unmodifiableSortedMap(new TreeMap<>(copies));
        }
    }

    /**
     * A contradiction found by an audit. Each is impossible as long as the protocol, its leases and main memory work
     * correctly.
     */
    public enum Anomaly {
        /** Two nodes have the line as E or M: both may write. */
        TWO_OWNERS,
        /** A node may read beside one that may write. */
        COPY_BESIDE_OWNER,
        /** Two readable copies have different versions: one is outdated. */
        COPIES_DIFFER,
        /** Two values have the same version. */
        ONE_VERSION_TWO_VALUES,
        /** A node holds more than the home's snoop filter knows, so it wouldn't be asked. */
        HOLDER_UNKNOWN_TO_HOME,
        /** A clean copy differs from main memory. */
        MEMORY_DIFFERS
    }

    /** Passes a member's answer on to the {@link MemoryTrimmer}. */
    record SettledAt(NodeId member, CacheMessage.Settled answer) implements CacheEffect {}
}
