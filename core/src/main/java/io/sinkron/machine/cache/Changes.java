package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.cluster.Member;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Timers;
import io.sinkron.common.XxHash64;
import io.sinkron.machine.cache.CacheMessage.Changed;
import io.sinkron.machine.cache.CacheMessage.Interest;
import io.sinkron.machine.cache.Line.Unannounced;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.spi.MemoryValue;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The listeners of caches' changes, and their notification. A listening node announces its interest to every member,
 * itself included, repeatedly. A node that has written a key notifies the listeners when the write is safe: backed up,
 * or in main memory. Best effort: a notification may be lost, several changes of one key may be combined, and those of
 * a failed node may never come. But none comes twice, and those of one key come in the order of their versions.
 *
 * <p>To keep that order, a listener stores the last reported version of each key in a bounded table. When the table is
 * full it is emptied, and the node announces a higher <em>generation</em>. A writer's notification carries the
 * generation that the writer knew <em>when it wrote</em>. Notifications with a generation from before the table was
 * last emptied are reported as dropped. So every accepted notification belongs to a write after the writer had heard of the new
 * generation. That write came after all changes that were reported before, and has a higher version. Machine only.
 */
final class Changes {
    /** The most keys whose last reported version is stored. */
    static final int MAX_KEYS = 65_536;
    /** The longest interval between repeated announcements; at first they are more frequent. */
    static final long MAX_PAUSE_NANOS = 5_000_000_000L;

    private final Context context;
    private final int maxKeys;

    /** The caches that this node listens to, for itself or for its clients. */
    private final SortedSet<String> listening = new TreeSet<>();

    private Set<String> own = Set.of();
    private Set<String> ofClients = Set.of();
    /** The number of this node's last announcement, 0 if it never listened. */
    private long generation;
    /** The lowest valid generation; writes under an earlier one are dropped. */
    private long validFrom;
    /** The last reported version, by the key's hash. A collision of two keys can only suppress notifications. */
    private final Map<Long, Long> told = new HashMap<>();

    private Timers.Timer<Runnable> announcing;
    private long pause;

    /** The members' interests, as far as this node knows. */
    private final Map<NodeId, Listener> listeners = new TreeMap<>();
    /** The number of announcements heard. Writes record it, to be compared with the listeners. */
    private long heard;

    /** @param regions for each cache, the first of the announcements that have named it without a break */
    private record Listener(long incarnation, Heard last, Map<String, Heard> regions) {}

    /** An announcement, with the value of {@link #heard} after it. */
    private record Heard(long generation, long since) {}

    Changes(Context context) {
        this(context, MAX_KEYS);
    }

    Changes(Context context, int maxKeys) {
        this.context = context;
        this.maxKeys = maxKeys;
    }

    /** Subscribes this node to exactly these caches. */
    void listen(long call, Set<String> regions) {
        if (!listen(regions, ofClients)) {
            context.outbox.complete(call, new Refusal.Overloaded("listened caches", Interest.MAX_REGIONS));
            return;
        }
        announceAgain();
        context.outbox.complete(call, new CacheAnswer.Listening(new TreeSet<>(own)));
    }

    /** Subscribes this node's clients to exactly these caches; false if there are too many. */
    boolean listenForClients(Set<String> regions) {
        Set<String> before = Set.copyOf(listening);
        boolean fits = listen(own, regions);
        if (!listening.equals(before)) {
            announceAgain();
        }
        return fits;
    }

    private boolean listen(Set<String> forItself, Set<String> forClients) {
        Set<String> all = new HashSet<>(forItself);
        all.addAll(forClients);
        if (all.size() > Interest.MAX_REGIONS) {
            return false;
        }
        own = forItself;
        ofClients = forClients;
        listening.clear();
        listening.addAll(all);
        return true;
    }

    /** Whether this node listens to a cache for itself. */
    boolean isOwn(String region) {
        return own.contains(region);
    }

    private void announceAgain() {
        generation++;
        pause = CacheOptions.RETRY_NANOS;
        announce();
    }

    /** Announces this node's interest to the members of a new active view. */
    void viewActive() {
        if (generation > 0) {
            pause = CacheOptions.RETRY_NANOS;
            announce();
        }
    }

    private void announce() {
        context.timers.cancel(announcing);
        announcing = null;
        if (context.placement == null) {
            return;
        }
        Interest interest = interest();
        for (Member member : context.view.members()) {
            context.outbox.send(member.id(), interest);
        }
        boolean isLast = listening.isEmpty() && pause >= MAX_PAUSE_NANOS;
        if (!isLast) {
            announcing = context.timers.schedule(context.now + pause, this::announce);
            pause = Math.min(2 * pause, MAX_PAUSE_NANOS);
        }
    }

    private Interest interest() {
        return new Interest(context.epoch(), generation, List.copyOf(listening));
    }

    /** Forgets members that have left or restarted, because a view is installed. */
    void viewInstalled() {
        listeners
                .entrySet()
                .removeIf(e -> !context.view.has(e.getKey(), e.getValue().incarnation()));
    }

    /** Takes a member's announcement. */
    void announced(NodeId from, Interest interest) {
        Listener known = listeners.get(from);
        if (known == null || known.last().generation() < interest.generation()) {
            long incarnation = context.view.member(from).orElseThrow().incarnation();
            Heard last = new Heard(interest.generation(), ++heard);
            Map<String, Heard> regions = new HashMap<>();
            for (String region : interest.regions()) {
                regions.put(region, known == null ? last : known.regions().getOrDefault(region, last));
            }
            listeners.put(from, new Listener(incarnation, last, regions));
        }
    }

    /**
     * Call this before a write replaces the line's value. The old value counts as reported if no other change is
     * unreported.
     */
    void written(Line line, Work work) {
        if (work.unannounced == null && !listeners.isEmpty()) {
            boolean wasPresent = WriteRules.isPresent(line.value, context.clusterMillis());
            work.unannounced = new Unannounced(wasPresent, line.value.version(), heard);
        }
    }

    /**
     * Notifies the listeners of a key's changes since the last notification, because this value of the line is safe.
     */
    void safe(Line line, Work work, MemoryValue value) {
        Unannounced unannounced = work.unannounced;
        if (unannounced == null || value.version() <= unannounced.version()) {
            return;
        }
        boolean isPresent = !value.deleted();
        work.unannounced = value.version() == line.value.version()
                ? null
                : new Unannounced(isPresent, value.version(), unannounced.heard());
        if (unannounced.wasPresent() || isPresent) {
            ChangeKind kind = isPresent ? ChangeKind.UPDATED : ChangeKind.REMOVED;
            tell(line.key, value.version(), unannounced.wasPresent() ? kind : ChangeKind.CREATED, unannounced.heard());
        }
    }

    private void tell(Bytes key, long version, ChangeKind kind, long heardThen) {
        String region = CacheKeys.region(key);
        listeners.forEach((to, listener) -> {
            Heard first = listener.regions().get(region);
            if (first != null && heardThen >= first.since()) {
                Heard then = heardThen >= listener.last().since() ? listener.last() : first;
                context.outbox.send(to, new Changed(context.epoch(), key, version, kind, then.generation()));
            }
        });
    }

    /** Takes a member's notification that it has written a key. */
    void received(NodeId from, Changed change) {
        if (!listening.contains(CacheKeys.region(change.key()))) {
            context.outbox.send(from, interest());
            return;
        }
        if (change.generation() < validFrom) {
            context.outbox.changed(change.key(), CacheEffect.Changed.DROPPED, change.kind());
            return;
        }
        long hash = XxHash64.hash(change.key().array(), 0);
        Long last = told.get(hash);
        if (last != null && last >= change.version()) {
            return;
        }
        if (last == null && told.size() >= maxKeys) {
            told.clear();
            announceAgain();
            validFrom = generation;
        }
        told.put(hash, change.version());
        context.outbox.changed(change.key(), change.version(), change.kind());
    }
}
