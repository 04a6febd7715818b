package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.HeapSize;
import io.sinkron.machine.cache.CacheMessage.Backup;
import io.sinkron.machine.cache.CacheMessage.BackupAck;
import io.sinkron.machine.cache.CacheMessage.BackupQuery;
import io.sinkron.machine.cache.CacheMessage.BackupRelease;
import io.sinkron.machine.cache.Context.Outbox.MemoryUse;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The values that this node holds as backups for other writers, one for each key and writer. A backup is released only
 * when its writer reports that main memory has the value. If a new view has lost a writer, that writer's values go to
 * main memory <em>before</em> this node reports the view as installed. So when the view becomes active, before its
 * first grant, no acknowledged value is missing.
 *
 * <p>They are stored in the last epoch in which this node knew the writer as a member. If main memory was read in a
 * later epoch, then a view without this node was active in between, and the writer had another backup holder since. So
 * if a fence refuses the value, the value is outdated.
 *
 * <p>The backups take at most as many bytes as this node's own lines may. A backup beyond that counts as a lost message:
 * its writer gets no answer, and saves the value in main memory instead. Machine only.
 */
final class BackupKeeper {
    private final Context context;
    private final Map<Slot, Held> held = new LinkedHashMap<>();
    private long bytes;
    private int recovering;
    private boolean isSweeping;

    /** Backups up to this version aren't taken in this view. Their writers save them in main memory instead. */
    private long settled;

    /** The key and the writer of a backup. */
    record Slot(Bytes key, NodeId writer) {}

    private static final class Held {
        private MemoryValue value;
        private long epoch;
        private long incarnation;
        private long heardAt;
        private boolean isRecovering;
    }

    BackupKeeper(Context context) {
        this.context = context;
    }

    /** Returns how many values must reach main memory before this node has installed the view. */
    int recovering() {
        return recovering;
    }

    /** Takes a writer's newest value. */
    void backup(NodeId writer, Backup backup) {
        if (backup.value().version() <= settled) {
            return;
        }
        Slot place = new Slot(backup.key(), writer);
        Held slot = held.containsKey(place) ? held.get(place) : new Held();
        if (slot.isRecovering) {
            return;
        }
        if (slot.value == null || slot.value.version() <= backup.value().version()) {
            long before = slot.value == null ? 0 : bytes(place, slot.value);
            long after = bytes(place, backup.value());
            // One value always has room, however large it is.
            if (after > before && bytes > before && bytes - before + after > context.options.maxBytes()) {
                return;
            }
            bytes += after - before;
            held.put(place, slot);
            slot.value = backup.value();
            slot.epoch = context.epoch();
            slot.incarnation = context.view.member(writer).orElseThrow().incarnation();
            slot.heardAt = context.now;
        }
        context.outbox.send(
                writer,
                new BackupAck(context.epoch(), backup.key(), backup.value().version()));
        sweepLater();
    }

    private static long bytes(Slot slot, MemoryValue value) {
        return HeapSize.ENTRY + 2 * HeapSize.OBJECT + HeapSize.of(slot.key()) + value.heapBytes();
    }

    private void drop(Slot slot) {
        Held dropped = held.remove(slot);
        bytes -= dropped == null ? 0 : bytes(slot, dropped.value);
    }

    /** Takes no more backups up to a version. Returns whether none is held any more. */
    boolean settle(long version) {
        // At first their releases are still on the way. Later they may have been lost.
        boolean isRepeated = version <= settled;
        settled = Math.max(settled, version);
        boolean isSettled = true;
        for (Map.Entry<Slot, Held> entry : held.entrySet()) {
            long heldVersion = entry.getValue().value.version();
            isSettled &= heldVersion > version;
            if (isRepeated && heldVersion <= version) {
                context.outbox.send(
                        entry.getKey().writer(),
                        new BackupQuery(context.epoch(), entry.getKey().key(), heldVersion));
            }
        }
        return isSettled;
    }

    /** Releases a backup, because main memory has this version. */
    void release(NodeId writer, BackupRelease release) {
        Slot slot = new Slot(release.key(), writer);
        Held known = held.get(slot);
        // planted: cache-03
        if (known != null && !known.isRecovering && known.value.version() <= release.version()) {
            drop(slot);
        }
    }

    /**
     * Takes a new view: the values of writers that it has lost go to main memory. If this node may have missed a view,
     * all other values do as well, because their writers may have continued without this node.
     *
     * @param isNext whether the view directly follows the last one, and this node is a member of both
     */
    void viewInstalled(boolean isNext) {
        settled = 0;
        for (Map.Entry<Slot, Held> entry : held.entrySet()) {
            Held value = entry.getValue();
            if (value.isRecovering) {
                continue;
            }
            if (isNext && context.view.has(entry.getKey().writer(), value.incarnation)) {
                value.epoch = context.epoch();
            } else {
                value.isRecovering = true;
                recovering++;
                recover(entry.getKey(), value);
            }
        }
    }

    private void recover(Slot slot, Held value) {
        // planted: cache-04
        context.outbox.memory(
                new MemoryOp.PutIfNewer(slot.key(), value.epoch, value.value),
                new MemoryUse.Recover(slot.key(), slot.writer(), value.value.version()));
    }

    /** Drops a value that main memory has stored or refused as outdated. */
    void recovered(MemoryUse.Recover use, MemoryAnswer answer) {
        drop(new Slot(use.key(), use.writer()));
        recovering--;
    }

    /** Repeats the write later, because main memory couldn't be reached. */
    void recoverFailed(MemoryUse.Recover use) {
        Slot slot = new Slot(use.key(), use.writer());
        context.timers.schedule(context.retryAt(), () -> recover(slot, held.get(slot)));
    }

    private void sweepLater() {
        if (!isSweeping) {
            isSweeping = true;
            context.timers.schedule(context.now + context.options.backupQueryNanos(), this::sweep);
        }
    }

    /** Asks the writers of old backups whether they still need them, because a release may have been lost. */
    private void sweep() {
        isSweeping = false;
        List<Map.Entry<Slot, Held>> all = new ArrayList<>(held.entrySet());
        for (Map.Entry<Slot, Held> entry : all) {
            Held value = entry.getValue();
            NodeId writer = entry.getKey().writer();
            boolean isOld = context.now - value.heardAt - context.options.backupQueryNanos() >= 0;
            if (isOld && !value.isRecovering && context.view.has(writer, value.incarnation)) {
                context.outbox.send(
                        writer, new BackupQuery(context.epoch(), entry.getKey().key(), value.value.version()));
            }
        }
        if (!held.isEmpty()) {
            sweepLater();
        }
    }
}
