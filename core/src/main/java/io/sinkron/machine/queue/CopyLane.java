package io.sinkron.machine.queue;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The state of the copies that may wait at a topic for one queue. Only {@code TopicOwner} changes it. */
@NullMarked
final class CopyLane {
    final String to;

    /** The copies that have arrived or expired, by their ids. They must still be removed from the topic. */
    final List<String> arrived = new ArrayList<>();

    /** The calls of {@code unbind} that wait until all copies are discarded. Empty unless that is under way. */
    final List<Work> unbinds = new ArrayList<>();

    long discarded;

    /** How many copies wait, not counting those that an earlier owner has made. */
    long waiting;

    @Nullable
    MoveTransfer transfer;

    /** The number of copies that {@link #transfer} was given. */
    int offered;

    /** Why the queue has refused copies since it last took a whole page; empty if it hasn't. */
    String obstacle = "";

    /** The number of consecutive transfers that have moved nothing. */
    int failures;

    boolean isBackingOff;

    /** The queue's count of dead letters when a full store began to take its copies; the maximum if the store has room. */
    long deadWhenFull = Long.MAX_VALUE;

    CopyLane(String to) {
        this.to = to;
    }
}
