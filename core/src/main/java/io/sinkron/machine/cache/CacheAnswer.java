package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.spi.MemoryStore;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/** The answer to a {@link CacheRequest}. Immutable. */
public sealed interface CacheAnswer extends Answer {
    /** Returns the size of the value in any answer; 0 if it has none. */
    static int valueBytes(Answer answer) {
        if (answer instanceof Updated updated) {
            return updated.value().map(Bytes::size).orElse(0);
        }
        return answer instanceof Value read ? read.value().size() : 0;
    }

    /**
     * The value read.
     *
     * @param key the key
     * @param value its value
     * @param version the value's version
     * @param state of this node's copy after the read; I if this node has no valid copy any more, which
     *     {@link ReadMode#STALE_OK} alone can get
     * @param hit whether it was answered by this node alone
     * @param expiresAtMillis in cluster time, 0 for never
     */
    record Value(Bytes key, Bytes value, long version, LineState state, boolean hit, long expiresAtMillis)
            implements CacheAnswer {
        /**
         * {@return whether the value may be out of date, by however long: this node had no lease when it
         * answered}
         */
        public boolean isStale() {
            return state == LineState.I;
        }

        /** {@return the same answer, marked as possibly out of date} */
        public Value asStale() {
            return new Value(key, value, version, LineState.I, hit, expiresAtMillis);
        }
    }

    /**
     * The write is done.
     *
     * @param key the key
     * @param version the version that the write got
     */
    record Written(Bytes key, long version) implements CacheAnswer {}

    /**
     * The delete is done.
     *
     * @param key the key
     * @param deleted whether there was a value to delete
     */
    record Deleted(Bytes key, boolean deleted) implements CacheAnswer {}

    /**
     * The update is done.
     *
     * @param key the key
     * @param effect what it has done
     * @param value what the key has after it; empty if nothing, and for a repetition whose value is no longer
     *     the newest
     * @param version the value's or the tombstone's; 0 if the key was never written
     * @param expiresAtMillis when the value ends, in cluster time, 0 for never
     * @param repeated whether this is the answer of an earlier call with the same idempotency key
     */
    record Updated(
            Bytes key, Effect effect, Optional<Bytes> value, long version, long expiresAtMillis, boolean repeated)
            implements CacheAnswer {
        /** The effect of an update on its key. */
        public enum Effect {
            /** Nothing: the key is as it was. */
            KEPT,
            /** There is a value where none was. */
            CREATED,
            /** There is another value; also the answer to a repetition of an update that wrote one. */
            REPLACED,
            /** The value is gone. */
            REMOVED
        }
    }

    /**
     * The caller is to load the key, and hands what it has loaded over with {@link CacheRequest.Fulfil}.
     *
     * @param key the key
     * @param version of the claim
     * @param millis how long it holds
     */
    record Claimed(Bytes key, long version, long millis) implements CacheAnswer {}

    /**
     * Another caller is loading the key.
     *
     * @param key the key
     * @param version of that claim, for {@link CacheRequest.Await}
     * @param leftMillis how long it holds at most, by this node's knowledge of cluster time; at least 1
     */
    record BeingLoaded(Bytes key, long version, long leftMillis) implements CacheAnswer {}

    /**
     * A load that the caller has waited for has brought no value.
     *
     * @param claimVersion of that load's claim
     * @param failure why it failed; empty if the loader found nothing
     */
    record Fruitless(long claimVersion, String failure) implements CacheAnswer {}

    /** A {@link CacheRequest.Guarded} write was not performed: its generation is over, or this node can't tell. */
    record Outdated() implements CacheAnswer {}

    /**
     * The first update with this idempotency key has no confirmed result; this one was not performed.
     *
     * @param version of the first update
     * @param hash with which the first update described its effect
     * @param isOverwritten whether a later write of the key has begun, and may have built on that effect
     */
    record TakenBack(long version, long hash, boolean isOverwritten) implements CacheAnswer {}

    /** A page of main memory's keys. */
    record Listed(MemoryStore.Page page) implements CacheAnswer {}

    /**
     * A step of a sweep is done.
     *
     * @param removed how many keys are gone
     * @param cursor for the next step; empty if this was the last
     */
    record Swept(int removed, String cursor) implements CacheAnswer {}

    /**
     * This node listens to the changes of these caches, and of no others.
     *
     * @param regions the caches' names
     */
    record Listening(SortedSet<String> regions) implements CacheAnswer {
        /**
         * Takes an immutable copy.
         *
         * @param regions the caches' names
         */
        public Listening {
            regions = Collections.unmodifiableSortedSet(new TreeSet<>(regions));
        }
    }

    /**
     * An {@link CacheRequest.Await} is over.
     *
     * @param key the key
     * @param changed whether something has happened to the key; false if only the time to wait is over
     */
    record Awaited(Bytes key, boolean changed) implements CacheAnswer {}

    /**
     * The states of one line at the nodes of the cluster.
     *
     * @param key the line's key
     * @param home the node that orders the line's writes
     * @param states the state at each node; a node that didn't answer is missing
     */
    record States(Bytes key, NodeId home, SortedMap<NodeId, LineState> states) implements CacheAnswer {}

    /**
     * There is no such key.
     *
     * @param key the key
     * @param version at least as high as any version that the key ever had, unless main memory has moved since its
     *     removal
     */
    record NoSuchKey(Bytes key, long version) implements CacheAnswer, Refusal {
        @Override
        public String code() {
            return "no-such-key";
        }

        @Override
        public String detail() {
            return "There is no such key";
        }
    }

    /**
     * The key has another version: nothing was written.
     *
     * @param key the key
     * @param version the version that it has; 0 if it was never written
     */
    record VersionMismatch(Bytes key, long version) implements CacheAnswer, Refusal {
        @Override
        public String code() {
            return "version-mismatch";
        }

        @Override
        public String detail() {
            return "The write was not applied, because the key has the version " + version
                    + " (0 means absent), and not the expected one";
        }
    }

    /**
     * Something has happened to the key since it was claimed, or the claim is lost with its node's membership: nothing was written.
     *
     * @param key the key
     * @param version the version that it has now
     */
    record ClaimLost(Bytes key, long version) implements CacheAnswer, Refusal {
        @Override
        public String code() {
            return "claim-lost";
        }

        @Override
        public String detail() {
            return "The loaded value was not cached, because the key changed to version " + version
                    + " during the load";
        }
    }

    /**
     * The updater, or the application's function that it asked, has failed: nothing was written.
     *
     * @param key the key
     * @param cause what the updater or the function threw
     */
    record ComputeFailed(Bytes key, Throwable cause) implements CacheAnswer, Refusal {
        @Override
        public String code() {
            return "compute-failed";
        }

        @Override
        public String detail() {
            return "The function failed, and nothing was written: " + cause;
        }
    }

    /**
     * The idempotency key was used for another write: nothing was written.
     *
     * @param key the idempotency key
     */
    record IdempotencyMismatch(String key) implements CacheAnswer, Refusal {
        @Override
        public String code() {
            return "idempotency-mismatch";
        }

        @Override
        public String detail() {
            return "The idempotency key '" + key + "' was used for another request";
        }
    }

    /**
     * The answer of {@link CacheNode#flush} and {@link CacheNode#close}: the written values that main memory doesn't have.
     * Immutable.
     *
     * @param remaining the number of these lines; 0 when all are saved
     * @param atRisk how many of them have no backup at another node either; they are lost if this node stops now
     * @param first the first of them, in the order in which they became dirty; {@link #MAX_LISTED} at most
     */
    record Flushed(int remaining, int atRisk, List<Unsaved> first) implements Answer {
        /** The most lines that are listed. */
        public static final int MAX_LISTED = 100;

        /** All values are saved. */
        public static final Flushed ALL = new Flushed(0, 0, List.of());

        /** Copies the list. */
        public Flushed {
            first = List.copyOf(first);
        }

        /**
         * A line that main memory doesn't have. Immutable.
         *
         * @param key the line's key, as in {@link CacheKeys}
         * @param version the newest version written here
         * @param isBackedUp whether another node holds this version, and will write it to main memory when this node has
         *     left the view
         */
        public record Unsaved(Bytes key, long version, boolean isBackedUp) {}
    }
}
