package io.sinkron.node.log;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand.ReportBudget;
import io.sinkron.machine.queue.Bodies;
import io.sinkron.machine.queue.Payload;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.snapshot.SnapshotStep.Outcome.Filed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Moves the oldest bodies of waiting messages from this member's heap to its files, one batch at a time, and keeps track
 * of how full those files and their disk are. It does nothing below feature level 9, or if the log store has no such
 * files. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class BodyFiling {
    /** How often the files are looked after while no bodies have to move, or while the disk is full. */
    private static final long IDLE_NANOS = Duration.ofSeconds(1).toNanos();

    /** How often the disk is measured while there are no files and no new entries. */
    private static final long UNUSED_NANOS = Duration.ofSeconds(30).toNanos();

    /** Bodies stay in memory up to this part of the budget. At twice as much, no further entry is applied. */
    private static final int KEPT_PART = 16;

    private static final int BATCH_PART = 4;

    /** The files may exceed one and a half times the backlog by so many files before a snapshot compacts them. */
    private static final int SPARE_FILES = 3;

    private final NodeLimits limits;
    private final long keptBytes;
    private Map<String, List<String>> lost = Map.of();
    private @Nullable List<Payload> writing;
    private @Nullable Filed last;
    private long lastNanos;
    private long lastIndex;
    private boolean isDiskFull;

    /** Lets entries be applied while the bodies that were in memory at the rise of the level are still being moved. */
    private long inheritedBytes;

    BodyFiling(NodeLimits limits) {
        this.limits = limits;
        this.keptBytes = Math.min(limits.stateBudgetBytes() / KEPT_PART, limits.residentBodyBytes());
    }

    boolean usesFiles() {
        return limits.backlogBytes() > 0;
    }

    /** Begins to move the bodies of a state that is new, or has just reached level 9. Returns whether it did. */
    public boolean begin(ReplicatedState state) {
        if (!mustBegin(state)) {
            return false;
        }
        state.queues().useFiles();
        lost = state.queues().lost();
        inheritedBytes = bodies(state).residentBytes();
        return true;
    }

    private boolean mustBegin(ReplicatedState state) {
        return usesFiles() && state.level() >= FeatureLevel.V9 && !bodies(state).isTracking();
    }

    private static Bodies bodies(ReplicatedState state) {
        return state.queues().bodies();
    }

    /** Whether entries must wait, because the bodies of earlier ones take too much heap, or aren't tracked yet. */
    boolean isBehind(ReplicatedState state) {
        // A full disk is emptied by consuming, which needs entries to be applied.
        long allowed = isDiskFull ? limits.stateBudgetBytes() : limits.stateBudgetBytes() / KEPT_PART * 2;
        return mustBegin(state) || bodies(state).residentBytes() - inheritedBytes > allowed;
    }

    /** Frees the memory of bodies that are in files, and returns the next step if one is due. */
    public Optional<SnapshotStep> step(ReplicatedState state, long now) {
        boolean isUnused = last != null && last.usedBytes() == 0 && !isDiskFull && state.appliedIndex() == lastIndex;
        boolean isDue = last == null || now - lastNanos >= (isUnused ? UNUSED_NANOS : IDLE_NANOS);
        if (writing != null || !bodies(state).isTracking() || (isDiskFull && !isDue)) {
            return Optional.empty();
        }
        List<Payload> batch = bodies(state).evict(keptBytes, Math.max(1, keptBytes / BATCH_PART));
        inheritedBytes = Math.clamp(bodies(state).residentBytes() - keptBytes, 0, inheritedBytes);
        if (batch.isEmpty() && !isDue) {
            return Optional.empty();
        }
        writing = batch;
        List<Bytes> encoded = new ArrayList<>(batch.size());
        batch.forEach(
                payload -> encoded.add(Objects.requireNonNull(payload.frame().inline())));
        return Optional.of(new SnapshotStep.FileBodies(encoded));
    }

    /** Takes the result of the last step. */
    public void filed(Filed result, ReplicatedState state, long now) {
        List<Payload> batch = Objects.requireNonNull(writing);
        writing = null;
        last = result;
        lastNanos = now;
        lastIndex = state.appliedIndex();
        isDiskFull = !batch.isEmpty() && result.position() == BodyRef.LOST;
        if (!isDiskFull) {
            long position = result.position();
            for (Payload payload : batch) {
                payload.storedAt(position);
                position += payload.length();
            }
        }
        long before = bodies(state).residentBytes();
        bodies(state).evict(keptBytes, 0);
        // New entries get only half of the freed heap, or a replay would keep refilling all of it.
        inheritedBytes = Math.max(0, inheritedBytes - (before - bodies(state).residentBytes()) / 2);
    }

    /** Whether the files have so much waste that a snapshot should be taken to free it. */
    public boolean isWasteful(ReplicatedState state) {
        return last != null
                && last.usedBytes() > state.queues().sizes().backlog() / 2 * 3 + SPARE_FILES * last.fileBytes();
    }

    /**
     * Returns the backlog's limit for this member's {@link ReportBudget}; empty until it has measured its disk.
     */
    public OptionalLong limitBytes(ReplicatedState state) {
        if (state.level() < FeatureLevel.V9) {
            return OptionalLong.of(ReportBudget.BELOW_LEVEL_9);
        } else if (!usesFiles()) {
            return OptionalLong.of(0);
        } else if (last == null) {
            return OptionalLong.empty();
        }
        // The state needs two snapshots and the log between them. Of the rest, the files take up to one and a half
        // times the backlog, and a snapshot from the leader brings a second copy.
        long space = last.spaceBytes();
        long forState = (long) Math.min(space / 2.0, 4.0 * limits.stateBudgetBytes() + limits.maxLogBytes());
        long ofDisk = space == Long.MAX_VALUE ? space : (space - forState) / 5 * 2;
        return OptionalLong.of(Math.clamp(ofDisk, 1, limits.backlogBytes()));
    }

    /** Returns a command that removes messages whose bodies a repair has given up, as long as any is left. */
    public Optional<QueueCommand> removal(ReplicatedState state) {
        return lost.entrySet().stream()
                .flatMap(queue -> state.queues().removal(queue.getKey(), queue.getValue()).stream())
                .findFirst()
                .map(part -> state.queues().bindings().isTopic(part.queue())
                        ? part // a topic takes no direct commands
                        : new QueueCommand.Direct(state.view().active().epoch(), List.of(part)));
    }
}
