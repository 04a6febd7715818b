package io.sinkron.snapshot;

import io.sinkron.Bytes;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import org.jspecify.annotations.NullMarked;

/**
 * One step of writing a snapshot whose state comes in pieces: from a leader, or from this node's own tables. A machine gives the steps out in order; the thread that
 * performs them answers with an {@link Outcome}. Immutable.
 */
@NullMarked
public sealed interface SnapshotStep {
    /**
     * {@return the number of the snapshot that the step belongs to} The machine never uses a number twice in
     * one start of a node. Positive for a leader's snapshot, negative for the node's own.
     */
    long file();

    /**
     * Append a piece; the first one of a number begins the snapshot.
     *
     * @param file the snapshot's number
     * @param piece the next bytes of the state
     */
    record Append(long file, Bytes piece) implements SnapshotStep {}

    /**
     * Make it durable, as {@link SnapshotSink#finish} says. A snapshot without any piece has an empty state.
     *
     * @param file the snapshot's number
     * @param index the last log index whose effect the state holds
     * @param term the term of the entry there
     * @param stampMillis the stamp of the entry there, in milliseconds of cluster time
     * @param config the membership of the group at that index, encoded
     */
    record Finish(long file, long index, long term, long stampMillis, Bytes config) implements SnapshotStep {}

    /**
     * Discards its written part.
     *
     * @param file the snapshot's number
     */
    record Discard(long file) implements SnapshotStep {}

    /** The result of a step. There is none of a {@link Discard}, nor of the steps behind a failed one. */
    sealed interface Outcome {
        /** {@return the number of the snapshot that the step belonged to} */
        long file();

        /**
         * Bytes of the state are written, but not durable yet.
         *
         * @param file the snapshot's number
         * @param bytes how many bytes of it are written by now, all together
         */
        record Written(long file, long bytes) implements Outcome {}

        /**
         * It is durable. The machine has it saved by the log store, or its content closed.
         *
         * @param file the snapshot's number
         * @param snapshot what was made durable
         */
        record Finished(long file, StoredSnapshot snapshot) implements Outcome {}

        /**
         * A step failed, and what was written is discarded.
         *
         * @param file the snapshot's number
         * @param reason the error of the disk, for people
         */
        record Failed(long file, String reason) implements Outcome {}
    }
}
