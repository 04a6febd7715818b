package io.sinkron.common;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * A map from names to numbers that also keeps the names sorted by their numbers, with ties broken by name. An update
 * costs O(log n). Not thread-safe.
 */
@NullMarked
public final class Ranking {
    private static final Comparator<Rank> ORDER =
            Comparator.comparingLong(Rank::value).thenComparing(Rank::name);

    /** A name and its number. */
    public record Rank(String name, long value) {}

    private final long none;
    private final Map<String, Rank> byName = new HashMap<>();
    private final TreeSet<Rank> inOrder = new TreeSet<>(ORDER);

    /** @param none the number that {@link #get} returns for an absent name. Setting a name to this number removes it */
    public Ranking(long none) {
        this.none = none;
    }

    /** Returns the number of a name. */
    public long get(String name) {
        Rank rank = byName.get(name);
        return rank == null ? none : rank.value;
    }

    /** Sets the number of a name. */
    public void set(String name, long value) {
        if (value == get(name)) {
            return;
        }
        Rank rank = new Rank(name, value);
        Rank before = value == none ? byName.remove(name) : byName.put(name, rank);
        if (before != null) {
            inOrder.remove(before);
        }
        if (value != none) {
            inOrder.add(rank);
        }
    }

    /** Returns the name with the lowest number. */
    public Optional<Rank> lowest() {
        return inOrder.isEmpty() ? Optional.empty() : Optional.of(inOrder.first());
    }

    /** Returns the names with the highest numbers, the highest first. */
    public List<Rank> highest(int count) {
        return inOrder.descendingSet().stream().limit(count).toList();
    }
}
