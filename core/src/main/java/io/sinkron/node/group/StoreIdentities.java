package io.sinkron.node.group;

import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.Settings;
import io.sinkron.cluster.View;
import io.sinkron.node.Outputs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Detects that this member's external store has other data than the cluster's, as after a mistake in its address. Each
 * member publishes the {@linkplain io.sinkron.spi.IdentifiedStore ids of its stores} in its metadata, so all members
 * find the same ids in the view and elect the same one. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class StoreIdentities {
    /** Begins the keys in a member's metadata. The rest of a key is the label of the store's setting. */
    public static final String KEY_PREFIX = "sinkron.store-id.";

    /** How long a starting member waits for its ids. It joins without them then, because locks need no store. */
    private static final long START_NANOS = Duration.ofSeconds(1).toNanos();

    /** A flushed store gets a new id, which the members notice one by one. So a change suspends the comparison. */
    private static final long CHANGE_NANOS = Duration.ofSeconds(10).toNanos();

    private final NodeId self;
    private final long incarnation;
    private final Outputs outputs;

    /** The ids of this member's stores. An id is empty until its store has answered. */
    private final Map<Setting, String> own = new EnumMap<>(Setting.class);

    private final Set<Setting> differing = EnumSet.noneOf(Setting.class);
    private View view = View.EMPTY;
    private boolean isDue;
    private Optional<Long> waitsSince = Optional.empty();
    private Optional<Long> changedAt = Optional.empty();

    /** Why this member serves no queues or caches; empty if it does. */
    private String refusal = "";

    public StoreIdentities(NodeId self, long incarnation, Outputs outputs) {
        this.self = self;
        this.incarnation = incarnation;
        this.outputs = outputs;
    }

    /** Returns the ids of this member's stores. */
    public Map<Setting, String> own() {
        return Collections.unmodifiableMap(own);
    }

    /** Takes the id of one of this member's stores. Returns whether it is new. */
    public boolean seen(Setting place, String id, long now) {
        String before = own.put(place, id);
        if (before != null && isChange(before, id)) {
            changedAt = Optional.of(now);
        }
        isDue |= !id.equals(before);
        return !id.equals(before);
    }

    private static boolean isChange(String before, String after) {
        return !before.isEmpty() && !before.equals(after);
    }

    /** Whether this member should not ask to join yet. Its first view then has its ids, before it serves anything. */
    boolean delaysJoin(long now) {
        waitsSince = Optional.of(waitsSince.orElse(now));
        return own.containsValue("") && now - waitsSince.get() < START_NANOS;
    }

    /** Adds the ids to this member's entry in the view. A refusing member leaves its share of the ring to the others. */
    Member published(Member member) {
        if (own.isEmpty()) {
            return member;
        }
        Map<String, String> metadata = new TreeMap<>(member.metadata());
        own.forEach((place, id) -> metadata.put(KEY_PREFIX + place.label(), id));
        int weight = refusal.isEmpty() ? member.weight() : 0;
        return new Member(member.id(), member.incarnation(), weight, metadata, member.level());
    }

    /** Whether this member's store differs from the cluster's, even if the cluster doesn't use it yet. */
    public boolean differs(Setting place) {
        return differing.contains(place);
    }

    /** Returns why this member serves no queues or caches; empty if it does. */
    public String refusal() {
        return refusal;
    }

    /** Compares this member's ids with those in the newest view. Views from before its start are ignored. */
    public void compare(View newest, Settings settings, long now) {
        if (own.isEmpty() || (newest.epoch() == view.epoch() && !isDue) || !newest.has(self, incarnation)) {
            return;
        }
        if (newest.members().stream().anyMatch(this::hasChanged)) {
            changedAt = Optional.of(now);
        }
        view = newest;
        isDue = changedAt.filter(at -> now - at < CHANGE_NANOS).isPresent();
        List<String> reasons = new ArrayList<>();
        own.forEach((place, id) -> {
            String elected = elected(place).orElse(id);
            if (id.isEmpty() || id.equals(elected)) {
                differing.remove(place);
            } else if (!isDue) {
                differing.add(place);
            }
            if (differs(place) && settings.is(place)) {
                reasons.add("the external store of member " + self + " has other data than that of "
                        + holders(place, elected) + ", so " + self + " serves no queues or caches");
            }
        });
        report(reasons.isEmpty() ? "" : reasons.get(0));
    }

    private boolean hasChanged(Member member) {
        return view.member(member.id())
                .filter(before -> before.incarnation() == member.incarnation())
                .filter(before ->
                        own.keySet().stream().anyMatch(place -> isChange(idOf(before, place), idOf(member, place))))
                .isPresent();
    }

    private Optional<String> elected(Setting place) {
        return view.members().stream()
                .map(member -> idOf(member, place))
                .filter(id -> !id.isEmpty())
                .min(Comparator.<String>comparingInt(id -> -holders(place, id).size())
                        .thenComparing(Comparator.naturalOrder()));
    }

    private List<NodeId> holders(Setting place, String id) {
        return view.members().stream()
                .filter(member -> idOf(member, place).equals(id))
                .map(Member::id)
                .toList();
    }

    private static String idOf(Member member, Setting place) {
        return member.metadata().getOrDefault(KEY_PREFIX + place.label(), "");
    }

    private void report(String reason) {
        if (reason.isEmpty() && !refusal.isEmpty()) {
            outputs.resolve(FindingCode.STORE_DIFFERS, "");
        } else if (!reason.equals(refusal)) {
            outputs.report(FindingCode.STORE_DIFFERS.finding(reason));
        }
        refusal = reason;
    }
}
