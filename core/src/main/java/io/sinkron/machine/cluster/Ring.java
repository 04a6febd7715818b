package io.sinkron.machine.cluster;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.common.XxHash64;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Maps each queue and cache key to its owner: consistent hashing with virtual nodes (D. Karger et al., "Consistent Hashing and Random Trees", STOC 1997).
 * A pure function of the members' ids and weights and of the seed, the same in every JVM and release; neither incarnations nor addresses
 * nor the order of the members matter, so a restart moves nothing.
 *
 * <p>A member of weight <i>w</i> stands on the circle of 2<sup>64</sup> positions at the points
 * {@code XXH64(utf8("<id>#<i>"), seed)} for <i>i</i> from 0 to 256·<i>w</i> − 1. A key stands at {@code XXH64(key, seed)} and is owned by
 * the member of the first point at its position or after it, positions taken as unsigned numbers and wrapping around; of two members at one
 * point the one of the smaller id is first. With 256 points and equal weights the greatest share is 5 to 12 % above the mean for 3 to 20
 * nodes. A leaving member's keys go to the members that come next at its points, and no other key moves; a joining member takes keys
 * at its own points only.
 *
 * <p>Immutable and thread-safe. Building takes O(p log p) for p points, a look-up O(log p).
 */
@NullMarked
public final class Ring {
    /** Points of a member per unit of its weight. */
    public static final int POINTS_PER_WEIGHT = 256;

    /** The seed that clusters use unless they are told another one. */
    public static final long DEFAULT_SEED = 0;

    private static final double CIRCLE = 0x1p64;

    private final long epoch;
    private final long seed;
    private final List<Member> members;
    /** Positions with the top bit flipped, so that the signed order of the array is the unsigned order of the circle. */
    private final long[] points;
    /** The index in {@code members} of each point's member. */
    private final int[] owners;

    private Ring(View view, long seed) {
        epoch = view.epoch();
        this.seed = seed;
        members = view.members().stream().filter(Member::isOwner).toList();
        int size =
                members.stream().mapToInt(m -> m.weight() * POINTS_PER_WEIGHT).sum();
        points = new long[size];
        owners = new int[size];
        int filled = 0;
        for (int owner = 0; owner < members.size(); owner++) {
            Member member = members.get(owner);
            filled = merge(positions(member, seed), owner, filled);
        }
    }

    private static long[] positions(Member member, long seed) {
        long[] positions = new long[member.weight() * POINTS_PER_WEIGHT];
        byte[] prefix = (member.id().value() + '#').getBytes(StandardCharsets.UTF_8);
        byte[] name = Arrays.copyOf(prefix, prefix.length + 1);
        int longer = 10;
        for (int i = 0; i < positions.length; i++) {
            if (i == longer) {
                name = Arrays.copyOf(prefix, name.length + 1);
                longer *= 10;
            }
            for (int rest = i, at = name.length - 1; at >= prefix.length; at--, rest /= 10) {
                name[at] = (byte) ('0' + rest % 10);
            }
            positions[i] = ordered(XxHash64.hash(name, seed));
        }
        Arrays.sort(positions);
        return positions;
    }

    /** Puts the sorted points of one more member among those that are there, from the back; at one position the earlier member stays first. */
    private int merge(long[] positions, int owner, int filled) {
        int there = filled - 1;
        int at = filled + positions.length - 1;
        for (int next = positions.length - 1; next >= 0; at--) {
            if (there >= 0 && points[there] > positions[next]) {
                points[at] = points[there];
                owners[at] = owners[there];
                there--;
            } else {
                points[at] = positions[next];
                owners[at] = owner;
                next--;
            }
        }
        return filled + positions.length;
    }

    /**
     * {@return the ring of a view}
     *
     * @param view the live nodes
     * @param seed the same on all nodes
     */
    public static Ring of(View view, long seed) {
        return new Ring(view, seed);
    }

    /** {@return the epoch of the view that this is the ring of} */
    public long epoch() {
        return epoch;
    }

    /** {@return the members that have a share of the ring, in order of their ids} */
    public List<Member> members() {
        return members;
    }

    /** {@return whether no member has a share, so that nothing has an owner} */
    public boolean isEmpty() {
        return members.isEmpty();
    }

    /**
     * {@return the owner of the key of this text's UTF-8 form}
     *
     * @param key a queue or a cache key
     * @throws IllegalStateException if the ring is empty
     */
    public NodeId owner(String key) {
        return ownerAt(XxHash64.hash(key, seed));
    }

    /**
     * {@return the owner of a key}
     *
     * @param key a queue or a cache key
     * @throws IllegalStateException if the ring is empty
     */
    public NodeId owner(Bytes key) {
        return ownerAt(XxHash64.hash(key.array(), seed));
    }

    /**
     * {@return the first {@code n} distinct members from the key on, the owner first; all of them if there are fewer}
     *
     * @param key a queue or a cache key
     * @param n how many members
     */
    public List<NodeId> preference(String key, int n) {
        return preferenceAt(XxHash64.hash(key, seed), n);
    }

    /**
     * {@return the first {@code n} distinct members from the key on, the owner first; all of them if there are fewer}
     *
     * @param key a queue or a cache key
     * @param n how many members
     */
    public List<NodeId> preference(Bytes key, int n) {
        return preferenceAt(XxHash64.hash(key.array(), seed), n);
    }

    /** {@return the part of the circle that each member owns; the parts add up to 1} */
    public SortedMap<NodeId, Double> shares() {
        double[] arcs = new double[members.size()];
        for (int i = 0; i < points.length; i++) {
            long arc = points[i] - points[i == 0 ? points.length - 1 : i - 1];
            arcs[owners[i]] += unsigned(arc);
        }
        SortedMap<NodeId, Double> shares = new TreeMap<>();
        for (int i = 0; i < arcs.length; i++) {
            shares.put(members.get(i).id(), members.size() == 1 ? 1.0 : arcs[i] / CIRCLE);
        }
        return shares;
    }

    private NodeId ownerAt(long position) {
        if (members.isEmpty()) {
            throw new IllegalStateException(
                    "No member is live in epoch " + epoch + ", so queues and cache keys cannot be assigned to one");
        }
        return members.get(owners[firstFrom(position)]).id();
    }

    private List<NodeId> preferenceAt(long position, int n) {
        int wanted = Math.min(n, members.size());
        if (wanted <= 0) {
            return List.of();
        }
        List<NodeId> preference = new ArrayList<>(wanted);
        boolean[] taken = new boolean[members.size()];
        for (int at = firstFrom(position); preference.size() < wanted; at = at + 1 == points.length ? 0 : at + 1) {
            int owner = owners[at];
            if (!taken[owner]) {
                taken[owner] = true;
                preference.add(members.get(owner).id());
            }
        }
        return List.copyOf(preference);
    }

    private int firstFrom(long position) {
        long key = ordered(position);
        int found = Arrays.binarySearch(points, key);
        if (found < 0) {
            int next = -found - 1;
            return next == points.length ? 0 : next;
        }
        while (found > 0 && points[found - 1] == key) {
            found--;
        }
        return found;
    }

    private static long ordered(long position) {
        return position ^ Long.MIN_VALUE;
    }

    private static double unsigned(long value) {
        return value >= 0 ? value : (double) value + CIRCLE;
    }
}
