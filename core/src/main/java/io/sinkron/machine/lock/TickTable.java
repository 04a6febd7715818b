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
 * The last tick for which each lock was granted. It outlives the hold and its session, and so does the way back: a
 * grant that never reached its caller restores the tick before it, however long its node was cut off. Not thread-safe.
 */
@NullMarked
final class TickTable {
    /** The estimated heap of an entry with both ticks, its command and its index entries, without the name. */
    private static final int ENTRY_BYTES = 400;

    private final ImageWalk image;
    private final ImageList<Entry> list;
    private final TreeMap<String, Entry> byName = new TreeMap<>(Names::compare);
    /** Never iterated. */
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

    /** Adds the entries to the image that has just begun. */
    void beginImage() {
        image.add(list);
    }

    /** Returns the last tick of a lock; empty if it has none. */
    Optional<LastTick> last(String lock) {
        return Optional.ofNullable(byName.get(lock)).map(entry -> entry.value.last());
    }

    /** Whether a request names a tick that is not above the lock's last one. */
    boolean isPast(String lock, OptionalLong tick) {
        return tick.isPresent()
                && last(lock).filter(last -> tick.getAsLong() <= last.tick()).isPresent();
    }

    /** Notes that a command was granted the lock for a later tick. */
    void granted(LastTick tick, CommandId grant) {
        add(new OfTick(tick, Optional.of(grant), forget(tick.name())));
    }

    /** Notes that the job of a later tick has returned. Nothing gives such a tick back. */
    void finished(LastTick tick) {
        forget(tick.name());
        add(new OfTick(tick, Optional.empty(), Optional.empty()));
    }

    /** Restores the tick before a grant whose job never began, unless a later tick has begun since. */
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

    /** Returns the first ticks whose names have this prefix and follow {@code after}. */
    List<LastTick> page(String prefix, String after, int limit) {
        SortedMap<String, Entry> rest =
                Names.compare(prefix, after) > 0 ? byName.tailMap(prefix, true) : byName.tailMap(after, false);
        // A stream would first count all entries of the rest.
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
