package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The messages between the caches of two nodes. Every message names the view in which it was sent, and a receiver in
 * another view drops it; the sender repeats it in the new view if it is still needed. Messages may be lost, duplicated
 * or reordered. Immutable.
 */
public sealed interface CacheMessage extends Message {
    /** Returns the epoch of the view that the sender has installed. */
    long epoch();

    /** Returns the key that the message concerns; empty if there is none. */
    default Bytes key() {
        return Bytes.EMPTY;
    }

    /** Asks the home for a copy, to read the line. */
    record BusRd(long epoch, Bytes key, long request) implements CacheMessage {}

    /** Asks the home for the only copy, to write the line without having a copy. */
    record BusRdX(long epoch, Bytes key, long request) implements CacheMessage {}

    /** Asks the home to invalidate all other copies, to write a line that the sender holds as S. */
    record BusUpgr(long epoch, Bytes key, long request) implements CacheMessage {}

    /**
     * Asks a cache to give up its copy ({@code exclusive}) or to share it.
     *
     * @param txn the number of the home's transaction; grows within an epoch
     */
    record Snoop(long epoch, Bytes key, long txn, boolean exclusive) implements CacheMessage {}

    /**
     * Answers a {@link Snoop}.
     *
     * @param keptShared whether the cache still has a readable copy
     * @param dirty the value that main memory must store
     * @param backedUp whether another node holds this value as a backup, so that readers needn't wait for main memory
     */
    record SnoopResponse(
            long epoch, Bytes key, long txn, boolean keptShared, Optional<MemoryValue> dirty, boolean backedUp)
            implements CacheMessage {}

    /**
     * Gives the requester its permission.
     *
     * @param request the answered request; the grant is valid for no other
     * @param data the newest value; empty only with {@link Permission#MODIFY_IN_PLACE}
     * @param stored whether main memory has the value; otherwise its writer and a backup have it
     */
    record Grant(
            long epoch,
            Bytes key,
            long request,
            long txn,
            Permission permission,
            Optional<MemoryValue> data,
            boolean stored)
            implements CacheMessage {
        /** Rejects a grant that lacks the data its permission needs. */
        public Grant {
            Objects.requireNonNull(permission, "permission");
            if (data.isEmpty() != (permission == Permission.MODIFY_IN_PLACE)) {
                throw new IllegalArgumentException("a grant of " + permission + " with data: " + data.isPresent());
            }
        }
    }

    /** The requester's answer to a grant; ends the transaction ("Unblock" in gem5's protocols). */
    record GrantAck(long epoch, Bytes key, long txn, boolean accepted) implements CacheMessage {}

    /** Dirty data on its way to main memory, through the home. The sender keeps it until it is acknowledged. */
    record WriteBack(long epoch, Bytes key, MemoryValue value) implements CacheMessage {}

    /** Reports that main memory has the version that was written back, or that came with a {@link SnoopResponse}. */
    record WriteBackAck(long epoch, Bytes key, long version) implements CacheMessage {}

    /** Asks another node to hold the writer's newest value as a backup. */
    record Backup(long epoch, Bytes key, MemoryValue value) implements CacheMessage {}

    /** Confirms that the sender holds the value of this version. */
    record BackupAck(long epoch, Bytes key, long version) implements CacheMessage {}

    /** Reports that main memory has this version, so that backups up to it aren't needed any more. */
    record BackupRelease(long epoch, Bytes key, long version) implements CacheMessage {}

    /** Asks the writer whether a backup is still needed, because its release may have been lost. */
    record BackupQuery(long epoch, Bytes key, long version) implements CacheMessage {}

    /**
     * Announces the caches whose changes the sender listens to.
     *
     * @param generation grows with each announcement of another content
     * @param regions the caches' names, empty for the unnamed one; at most {@link #MAX_REGIONS}, in order
     */
    record Interest(long epoch, long generation, List<String> regions) implements CacheMessage {
        /** The most caches that one node may listen to. */
        public static final int MAX_REGIONS = 1_024;

        /** Takes an immutable copy; rejects too many. */
        public Interest {
            regions = List.copyOf(regions);
            if (regions.size() > MAX_REGIONS) {
                throw new IllegalArgumentException(regions.size() + " caches, at most " + MAX_REGIONS + " are allowed");
            }
        }
    }

    /**
     * Tells a listener that a key was written.
     *
     * @param generation the receiver's announcement that the sender knew while it owned the line
     * @param sequence counts the sender's notifications to the receiver
     * @param evicted whether the change is an eviction
     */
    record Changed(
            long epoch, Bytes key, long version, ChangeKind kind, long generation, long sequence, boolean evicted)
            implements CacheMessage {
        /** Rejects a missing kind. */
        public Changed {
            Objects.requireNonNull(kind, "kind");
        }
    }

    /**
     * Answers an {@link Interest}: see {@link ChangeGaps}.
     *
     * @param generation the receiver's newest announcement that the sender knows
     * @param sequence that of the sender's last {@link Changed} to the receiver
     * @param idleNanos the time since the sender's last write; {@link Long#MAX_VALUE} if there was none
     */
    record ChangesSent(long epoch, long generation, long sequence, long idleNanos) implements CacheMessage {}

    /**
     * Prepares a step of eviction: see {@link MemoryTrimmer}.
     *
     * @param version asks the member to write only higher versions, and to save its values up to this one; 0 for none
     * @param candidates the keys that are about to be evicted; at most {@link #MAX_CANDIDATES}
     */
    record Settle(long epoch, long round, long version, List<Bytes> candidates) implements CacheMessage {
        /** The most keys of one step. */
        public static final int MAX_CANDIDATES = 256;

        /** Takes an immutable copy. */
        public Settle {
            candidates = List.copyOf(candidates);
        }
    }

    /**
     * Answers a {@link Settle}.
     *
     * @param version that of the question if the member has no unsaved value and no backup up to it; otherwise 0
     * @param used the candidates that were read at the member since it was last asked for them
     */
    record Settled(long epoch, long round, long version, List<Bytes> used) implements CacheMessage {
        /** Takes an immutable copy. */
        public Settled {
            used = List.copyOf(used);
        }
    }

    /** Asks for the state of a line. */
    record StateQuery(long epoch, Bytes key, long query) implements CacheMessage {}

    /** The state of a line at the sender. */
    record StateReply(long epoch, Bytes key, long query, LineState state) implements CacheMessage {}

    /** Asks a node for its copy of a line that the home audits. */
    record AuditQuery(long epoch, Bytes key, long audit) implements CacheMessage {}

    /** Returns the sender's copy as of the query, which changes nothing. */
    record AuditReply(long epoch, Bytes key, long audit, AuditedCopy copy) implements CacheMessage {}

    /** The permission in a grant. */
    enum Permission {
        /** To read, while others may read too: S. */
        SHARED,
        /** To read as the only holder: E. */
        EXCLUSIVE,
        /** To write, with data: M. */
        MODIFY,
        /**
         * To write the requester's own copy, which is still valid: M. Only a home that knows the copy to be valid may
         * grant this.
         */
        MODIFY_IN_PLACE
    }

    /**
     * A node's answer about its copy of a line in an audit. Immutable.
     *
     * @param state the state as others see it; I for a node that may not serve
     * @param dirty whether the node has data that main memory may lack; even in I it may keep some until main memory
     *     has it
     * @param serving whether the node's lease was valid
     * @param present false if the value is a tombstone or has expired, or if there is none
     * @param version the newest version at the node, visible to readers or not; 0 for none, and for a key that main
     *     memory doesn't know
     * @param hash XXH64 of the newest value's bytes, with its expiry and whether it is a tombstone as the seed; 0 for
     *     none
     * @param grantEpoch the view in which the node was last granted the line, 0 for none
     * @param grantTxn the home's transaction that granted it
     */
    public record AuditedCopy(
            LineState state,
            boolean dirty,
            boolean serving,
            boolean present,
            long version,
            long hash,
            long grantEpoch,
            long grantTxn) {
        /** Rejects a copy without a state. */
        public AuditedCopy {
            Objects.requireNonNull(state, "state");
        }

        /** Whether reads may be served from it. */
        boolean isReadable() {
            return state != LineState.I;
        }

        /** Whether it permits writes. */
        boolean isOwner() {
            return state == LineState.E || state == LineState.M;
        }

        /** Whether there is a value to compare. */
        boolean hasValue() {
            return dirty || isReadable();
        }
    }
}
