package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.CacheUse;
import io.sinkron.cluster.Member;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cache.CacheMessage.Settle;
import io.sinkron.machine.cache.CacheMessage.Settled;
import io.sinkron.machine.cache.MemoryRoom.Excess;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.MemoryUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps main memory within the marks of {@link MemoryRoom}. Every member surveys main memory, for its {@link Admission}
 * and its status. One member of a view, the home of the empty key, also evicts, in rounds:
 *
 * <pre>
 *   survey ──▶ Settle to all members ──▶ Evict the unused candidates ──▶ survey, with the horizon and the spared keys
 * </pre>
 *
 * <p>An eviction is an ordinary write of a tombstone, at the version that the survey has seen. So it needs no rule of
 * its own in the protocol, and two members that evict at once do no harm.
 *
 * <p>A tombstone would stay for a minute, and a stream of new keys would fill the store with them. So {@link Settle}
 * also names the highest version of a dead key. Once every member has confirmed it, no member has or will write a value
 * up to that version which main memory lacks. The version is then the <em>horizon</em>: main memory can tell a late
 * write-back by its version alone, and forgets the tombstones (rules H1 to H4).
 *
 * <p>From feature level 4 on, main memory forgets no key above the horizon, however old. So the members also confirm the
 * versions of waiting keys, every few seconds. Such a horizon lets dead keys stay for their usual time. Pure.
 */
@NullMarked
public final class MemoryTrimmer {
    /** The most caches in a status. */
    private static final int MAX_LISTED = 1_024;

    /** The numbers of this machine's calls begin here, above those of the node's own. */
    private static final long FIRST_CALL = 1L << 62;

    private static final long MILLISECOND = 1_000_000;

    /** The time between two surveys: while something changes, while it may change unseen, and otherwise. */
    private static final long BUSY_NANOS = 5 * MILLISECOND;

    private static final long WATCHFUL_NANOS = 100 * MILLISECOND;
    private static final long IDLE_NANOS = 1_000 * MILLISECOND;

    /** The evicting member must see a flood in an external store before the writers' patience ends. */
    private static final long EVICTOR_IDLE_NANOS = Admission.STALL_NANOS / 2;

    /**
     * How long a round waits for the members' answers. Without its answer, the entries that a member uses are evicted, so
     * this outlasts a short pause. It ends before the patience of the writers.
     */
    private static final long ANSWER_NANOS = Admission.STALL_NANOS / 5 * 4;

    /** The same after a round that a member has missed, so that a dead member slows only one round down. */
    private static final long HURRIED_ANSWER_NANOS = 100 * MILLISECOND;

    /** How long a round waits for its evictions. */
    private static final long EVICT_NANOS = 2_000 * MILLISECOND;

    /** The time between two horizons for waiting keys. Each one makes the members write their older values back. */
    private static final long WAITING_NANOS = 5_000 * MILLISECOND;

    /**
     * How long no loaded value is evicted when eviction begins with an upgrade. The nodes can't record the options of their
     * caches before that, and do so within this time.
     */
    private static final long UPGRADE_NANOS = 10_000 * MILLISECOND;

    /** The most bytes of one round. Their values pass through this member. */
    private static final long MAX_ROUND_BYTES = 8 << 20;

    /** After so many spared entries in a row, entries in use are evicted, too. */
    private static final int MAX_SPARED = 4_096;

    private final CacheNode cache;
    private final Context context;
    private final Admission admission;

    private Phase phase = Phase.IDLE;
    private long epoch;
    private long dueNanos;
    private long surveyedNanos;
    private boolean isDue;
    private List<CacheUse> caches = List.of();

    /** The excess whose oldest entries the next survey asks for. */
    private Optional<Excess> wanted = Optional.empty();

    private long round;
    private List<MemoryUsage.Entry> candidates = List.of();

    /** Whether the candidates must be loaded values. */
    private boolean onlyLoaded;

    private final Set<NodeId> unanswered = new HashSet<>();
    private final Set<Bytes> used = new HashSet<>();
    private final List<Bytes> spared = new ArrayList<>();
    private long sparedInRow;
    private final Map<Long, Bytes> evicting = new HashMap<>();
    private long lastCall = FIRST_CALL;
    private boolean hasFailed;

    /** The version that the members are asked to confirm; 0 for none. */
    private long proposed;

    /** Whether that version is for waiting keys only. */
    private boolean isProposedForWaiting;

    private long proposedNanos;
    private final Set<NodeId> unsettled = new HashSet<>();
    private long horizon;
    private boolean isHorizonDue;

    /** The highest confirmed version. Unlike {@link #horizon}, it removes no dead key before its time. */
    private long confirmed;

    private boolean isConfirmedDue;

    /** The feature level at this member's last turn in an active view; 0 before the first. */
    private int level;

    /** Whether eviction has begun with an upgrade, and no survey has succeeded since. */
    private boolean isUpgraded;

    /** The time before which no loaded value is evicted; empty if that is over. */
    private OptionalLong pausedUntil = OptionalLong.empty();

    /** Whether evictions have left tombstones that no proposal covers. */
    private boolean hasTombstones;

    private enum Phase {
        IDLE,
        SURVEYING,
        SETTLING,
        EVICTING
    }

    /** Creates the trimmer of a member's cache. */
    public MemoryTrimmer(CacheNode cache) {
        this.cache = cache;
        this.context = cache.context;
        this.admission = cache.controller.admission;
    }

    /** Returns the largest caches as of the last survey, the largest first. */
    public List<CacheUse> caches() {
        return caches;
    }

    /** Notes that the replicated main memory, or the room for it, has changed. An external one is polled instead. */
    public void memoryChanged() {
        dueAt(surveyedNanos + busyNanos());
    }

    /** A survey takes time linear in the number of caches. */
    private long busyNanos() {
        return BUSY_NANOS + caches.size() * MILLISECOND / 10;
    }

    private void dueAt(long nanos) {
        if (phase == Phase.IDLE || phase == Phase.SURVEYING) {
            dueNanos = isDue && dueNanos - nanos < 0 ? dueNanos : nanos;
            isDue = true;
        }
    }

    private boolean isActive() {
        return context.level >= FeatureLevel.V3 && context.isServing && context.placement != null && !cache.isClosing();
    }

    /** Returns when {@link #next} is needed, {@code far} at the latest. */
    public long deadline(long far) {
        boolean waits = phase == Phase.SETTLING || (phase == Phase.IDLE && isDue);
        return waits && isActive() && dueNanos - far < 0 ? dueNanos : far;
    }

    /** Goes on after the events of a turn. Returns a survey that is due; {@link #surveyed} must take its end. */
    public Optional<MemoryUpkeep> next(long now) {
        if (context.level != level && context.placement != null) {
            isUpgraded |= level > 0 && level < FeatureLevel.V3;
            level = context.level;
            dueAt(now);
        }
        if (!isActive() || phase == Phase.SURVEYING) {
            return Optional.empty();
        }
        if (epoch != context.epoch()) {
            viewChanged(now);
        }
        if (phase == Phase.SETTLING && (unanswered.isEmpty() || now - dueNanos >= 0)) {
            evict(now);
        }
        if (phase == Phase.EVICTING && evicting.isEmpty()) {
            boolean isWaiting = hasFailed || (candidates.isEmpty() && !isHorizonDue && !isConfirmedDue);
            // A member that doesn't confirm a version is asked ever less often.
            long pause = Math.min(Math.max(BUSY_NANOS, (now - proposedNanos) / 2), IDLE_NANOS);
            phase = Phase.IDLE;
            isDue = true;
            dueNanos = now + (!isWaiting ? 0 : hasFailed ? WATCHFUL_NANOS : pause);
        }
        if (admission.isSurveyWanted()) {
            dueAt(surveyedNanos + busyNanos());
        }
        return phase == Phase.IDLE && isDue && now - dueNanos >= 0 ? Optional.of(survey(now)) : Optional.empty();
    }

    /** A confirmation counts for its view only. */
    private void viewChanged(long now) {
        epoch = context.epoch();
        phase = Phase.IDLE;
        isDue = true;
        dueNanos = now;
        wanted = Optional.empty();
        proposed = 0;
        proposedNanos = now;
        horizon = 0;
        isHorizonDue = false;
        confirmed = 0;
        isConfirmedDue = false;
    }

    private MemoryUpkeep survey(long now) {
        phase = Phase.SURVEYING;
        isDue = false;
        surveyedNanos = now;
        admission.surveyBegins();
        MemoryUpkeep step = new MemoryUpkeep(
                epoch,
                isHorizonDue ? horizon : isConfirmedDue ? confirmed : 0,
                spared,
                wanted.map(excess -> excess.cache().name()).orElse(""),
                wanted.map(Excess::onlyLoaded).orElse(false),
                wanted.isEmpty() ? 0 : Settle.MAX_CANDIDATES,
                !isHorizonDue && isConfirmedDue);
        spared.clear();
        return step;
    }

    /**
     * Takes the end of a survey.
     *
     * @param usage null if it has failed
     * @param budgetBytes the size at which the replicated state refuses data
     * @param isExternal whether main memory is an external store
     */
    public void surveyed(@Nullable MemoryUsage usage, long budgetBytes, boolean isExternal, long now) {
        phase = Phase.IDLE;
        if (usage == null) {
            isDue = true;
            dueNanos = now + IDLE_NANOS;
            surveyedNanos = now + WATCHFUL_NANOS;
            return;
        }
        if (isUpgraded) {
            isUpgraded = false;
            pausedUntil = OptionalLong.of(now + UPGRADE_NANOS);
        } else if (pausedUntil.isPresent() && now - pausedUntil.getAsLong() >= 0) {
            pausedUntil = OptionalLong.empty();
        }
        MemoryRoom room = new MemoryRoom(usage, budgetBytes);
        caches = withoutExpired(usage)
                .sorted(Comparator.comparingLong(CacheUse::bytes).reversed().thenComparing(CacheUse::name))
                .limit(MAX_LISTED)
                .toList();
        cache.begin(now);
        admission.surveyed(room);
        boolean evicts = isActive()
                && epoch == context.epoch()
                && context.placement.home(Bytes.EMPTY).equals(context.self);
        if (isExternal) {
            long pause = room.hasEvictable() ? WATCHFUL_NANOS : evicts ? EVICTOR_IDLE_NANOS : IDLE_NANOS;
            dueAt(now + pause + caches.size() * MILLISECOND);
        }
        if (evicts) {
            plan(usage, room, now);
        }
        cache.end();
    }

    private static Stream<CacheUse> withoutExpired(MemoryUsage usage) {
        Map<String, MemoryUsage.Expired> expired = new HashMap<>();
        usage.expired().forEach(part -> expired.put(part.cache(), part));
        return usage.caches().stream().map(use -> {
            MemoryUsage.Expired part = expired.get(use.name());
            return part == null
                    ? use
                    : new CacheUse(
                            use.name(),
                            Math.max(0, use.entries() - part.entries()),
                            Math.max(0, use.bytes() - part.bytes()),
                            Math.max(0, use.loadedBytes() - part.loadedBytes()),
                            use.maxStoredBytes(),
                            use.keepsLoaded(),
                            use.evictions());
        });
    }

    private void plan(MemoryUsage usage, MemoryRoom room, long now) {
        MemoryUsage.Dead dead = usage.dead();
        boolean wasHorizonDue = isHorizonDue;
        isHorizonDue = dead.bytes() > 0 && dead.lowestVersion() <= horizon;
        hasTombstones &= dead.bytes() > 0;
        if (proposed == 0
                && dead.highestVersion() > horizon
                && (room.hasManyDead() || (hasTombstones && now - proposedNanos >= IDLE_NANOS))) {
            propose(dead.highestVersion(), false, now);
            hasTombstones = false;
        }
        planForWaiting(level < FeatureLevel.V4 ? MemoryUsage.Waiting.NONE : usage.waiting(), now);
        boolean wasWanted = wanted.isPresent();
        Optional<Excess> surveyed =
                wanted.flatMap(old -> room.excess(old.cache().name(), old.onlyLoaded()));
        candidates = surveyed.filter(excess -> pausedUntil.isEmpty() || !excess.onlyLoaded())
                .map(excess -> covering(usage.oldest(), excess))
                .orElse(List.of());
        onlyLoaded = surveyed.map(Excess::onlyLoaded).orElse(true);
        wanted = candidates.isEmpty() ? room.largestExcess() : surveyed;
        // A store that names no entry for an excess is not asked again at once.
        boolean mayAskAtOnce = !wasWanted || surveyed.isEmpty();
        if (candidates.isEmpty() && wanted.isPresent() && mayAskAtOnce) {
            dueAt(now);
        } else if (!candidates.isEmpty() || proposed != 0) {
            settle(room, now);
        } else if (isHorizonDue) {
            dueAt(now + (wasHorizonDue ? BUSY_NANOS : 0));
        } else if (hasTombstones || wanted.isPresent()) {
            dueAt(now + IDLE_NANOS);
        }
    }

    private void planForWaiting(MemoryUsage.Waiting waiting, long now) {
        isConfirmedDue = waiting.lowestVersion() > 0 && waiting.lowestVersion() <= confirmed;
        if (isConfirmedDue) {
            dueAt(now + BUSY_NANOS);
        }
        if (proposed == 0 && waiting.highestVersion() > confirmed) {
            if (now - proposedNanos >= WAITING_NANOS) {
                propose(waiting.highestVersion(), true, now);
            } else {
                dueAt(proposedNanos + WAITING_NANOS);
            }
        }
    }

    private void propose(long version, boolean isForWaiting, long now) {
        proposed = version;
        isProposedForWaiting = isForWaiting;
        proposedNanos = now;
        setToMembers(unsettled);
    }

    /** Returns as many of the named entries as the excess needs. Entries of other caches are no candidates. */
    private static List<MemoryUsage.Entry> covering(List<MemoryUsage.Entry> named, Excess excess) {
        List<MemoryUsage.Entry> oldest = named.stream()
                .filter(entry ->
                        CacheKeys.region(entry.key()).equals(excess.cache().name()))
                .toList();
        int count = 0;
        for (long sum = 0; count < oldest.size() && sum < Math.min(excess.bytes(), MAX_ROUND_BYTES); count++) {
            long bytes = oldest.get(count).bytes();
            // The margin below the mark only saves rounds, so no entry leaves for it that is larger than the margin.
            if (sum >= excess.leastBytes() && bytes > excess.bytes() - excess.leastBytes()) {
                break;
            }
            sum += bytes;
        }
        return oldest.subList(0, count);
    }

    private void setToMembers(Set<NodeId> nodes) {
        nodes.clear();
        context.view.members().forEach(member -> nodes.add(member.id()));
    }

    private void settle(MemoryRoom room, long now) {
        phase = Phase.SETTLING;
        dueNanos = now + (unanswered.isEmpty() ? ANSWER_NANOS : HURRIED_ANSWER_NANOS);
        used.clear();
        setToMembers(unanswered);
        // Once as many entries as the cache has were spared in a row, all are in use.
        long entries = wanted.map(excess -> excess.cache().entries()).orElse(0L);
        sparedInRow = sparedInRow >= Math.min(entries, MAX_SPARED) && !candidates.isEmpty() ? -1 : sparedInRow;
        wanted = room.largestExcess();
        Settle question = new Settle(
                epoch,
                ++round,
                proposed,
                candidates.stream().map(MemoryUsage.Entry::key).toList());
        for (Member member : context.view.members()) {
            context.outbox.send(member.id(), question);
        }
    }

    /** Takes a member's answer. A confirmation counts also if it is late. */
    public void settled(NodeId member, Settled answer) {
        if (answer.epoch() != epoch) {
            return;
        }

        if (proposed != 0 && answer.version() == proposed && unsettled.remove(member) && unsettled.isEmpty()) {
            confirmed = Math.max(confirmed, proposed);
            if (isProposedForWaiting) {
                isConfirmedDue = true;
            } else {
                horizon = proposed;
                isHorizonDue = true;
            }
            proposed = 0;
        }
        if (answer.round() == round && unanswered.remove(member)) {
            used.addAll(answer.used());
        }
    }

    private void evict(long now) {
        phase = Phase.EVICTING;
        hasFailed = false;
        for (MemoryUsage.Entry entry : candidates) {
            if (sparedInRow >= 0 && used.contains(entry.key())) {
                spared.add(entry.key());
            } else {
                evicting.put(++lastCall, entry.key());
                cache.call(
                        lastCall,
                        new CacheRequest.Evict(entry.key(), entry.version(), onlyLoaded),
                        now + EVICT_NANOS,
                        now);
            }
        }
        hasTombstones |= !evicting.isEmpty();
        sparedInRow = evicting.isEmpty() ? Math.max(0, sparedInRow) + spared.size() : 0;
    }

    /** Takes the end of a call, and lets its line go. Returns false if the call isn't one of this machine. */
    public boolean completed(long call, Answer answer, long now) {
        Bytes key = call > FIRST_CALL ? evicting.remove(call) : null;
        if (key != null && answer instanceof CacheAnswer.Deleted deleted) {
            if (!deleted.deleted()) {
                spared.add(key); // otherwise a wrong candidate would be named in every round
            }
            cache.releaseIfAbsent(key, now);
        } else if (key != null) {
            hasFailed = true;
        }
        return key != null;
    }
}
