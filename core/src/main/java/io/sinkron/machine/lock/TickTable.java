package io.sinkron.machine.lock;

import io.sinkron.common.Command.CommandId;
import io.sinkron.common.HeapSize;
import io.sinkron.lock.LastTick;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.lock.LockRecord.OfTick;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Records the last tick for which each lock was granted, so that a job runs only once for each tick. A <em>tick</em> is
 * a number that identifies one run of a job, usually its scheduled time.
 *
 * <p>An entry stays after the lock is released and its session has ended. It also keeps the previous tick, which is
 * restored if the grant never reached its caller, however long that caller's node was disconnected. Not thread-safe.
 */
@NullMarked
final class TickTable {
    /**
     * The estimated heap size of an entry, including its last and previous tick, its command id and its index entries,
     * but not the lock's name.
     */
    private static final int ENTRY_BYTES = 400;

    private final ImageWalk image;
    private final ImageList<Entry> list;
    private final TreeMap<String, Entry> byName = new TreeMap<>(Names::compare);
    /**
     * The entries by the command that was granted the tick. Never iterated, so its order can't make replicas differ.
     */
    private final HashMap<CommandId, Entry> byGrant = new HashMap<>();

    private long bytes;

    private static final class Entry extends ImageElement<Entry> {
        final OfTick value;

        Entry(OfTick value) {
            this.value = value;
        }
    }

    TickTable(ImageWalk image) {
        this.image = image;
        this.list = new ImageList<>(image, entry -> image.write(entry.value));
    }

    /** Adds the entries to the snapshot that has just begun. */
    void beginImage() {
        image.add(list);
    }

    /** Returns the last tick of a lock; empty if it has none. */
    Optional<LastTick> last(String lock) {
        return Optional.ofNullable(byName.get(lock)).map(entry -> entry.value.last());
    }

    /** Whether {@code tick} is present and not later than the lock's last tick. */
    boolean isPast(String lock, OptionalLong tick) {
        return tick.isPresent()
                && last(lock).filter(last -> tick.getAsLong() <= last.tick()).isPresent();
    }

    /**
     * Records a lock's new last tick and the command that was granted it, and keeps the previous tick for
     * {@link #giveBack}.
     */
    void granted(LastTick tick, CommandId grant) {
        add(new OfTick(tick, Optional.of(grant), forget(tick.name())));
    }

    /** Records a lock's last tick, as when its job has finished, in a way that {@link #giveBack} can't undo. */
    void finished(LastTick tick) {
        forget(tick.name());
        add(new OfTick(tick, Optional.empty(), Optional.empty()));
    }

    /**
     * Undoes {@link #granted} for a grant whose job never began. Does nothing if another tick has been recorded since.
     */
    void giveBack(CommandId grant) {
        Entry entry = byGrant.get(grant);
        if (entry != null) {
            forget(entry.value.last().name());
            entry.value.before().ifPresent(before -> add(new OfTick(before, Optional.empty(), Optional.empty())));
        }
    }

    /** Adds the entry of a lock that has none. */
    void add(OfTick value) {
        Entry entry = new Entry(value);
        list.add(entry);
        byName.put(value.last().name(), entry);
        value.grant().ifPresent(grant -> byGrant.put(grant, entry));
        bytes += ENTRY_BYTES + HeapSize.of(value.last().name());
    }

    /** Removes the entry of a lock, and returns its last tick. */
    Optional<LastTick> forget(String lock) {
        Entry entry = byName.remove(lock);
        if (entry == null) {
            return Optional.empty();
        }
        list.remove(entry);
        entry.value.grant().ifPresent(byGrant::remove);
        bytes -= ENTRY_BYTES + HeapSize.of(lock);
        return Optional.of(entry.value.last());
    }

    /**
     * Returns the last ticks of up to {@code limit} locks whose names have the prefix and sort after {@code after}, in
     * order of those names.
     */
    List<LastTick> page(String prefix, String after, int limit) {
        SortedMap<String, Entry> rest =
                Names.compare(prefix, after) > 0 ? byName.tailMap(prefix, true) : byName.tailMap(after, false);
        // A loop is used because a stream would first compute the size of the tail map, which visits all its entries.
        List<LastTick> page = new ArrayList<>();
        for (Entry entry : rest.values()) {
            if (page.size() == limit || !entry.value.last().name().startsWith(prefix)) {
                break;
            }
            page.add(entry.value.last());
        }
        return page;
    }

    /** Returns all entries, in order of their names. */
    List<OfTick> all() {
        return byName.values().stream().map(entry -> entry.value).toList();
    }

    int size() {
        return byName.size();
    }

    long bytes() {
        return bytes;
    }
}
