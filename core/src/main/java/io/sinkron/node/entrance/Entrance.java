package io.sinkron.node.entrance;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Timers;
import io.sinkron.node.Call;
import io.sinkron.node.Outputs;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the calls of a member or client that the cluster has no capacity for. Without it, an overloaded cluster
 * serves each call just after its caller has given up, and releases and acknowledgements wait behind all that work. A
 * call that ends here has certainly had no effect.
 *
 * <p>The calls of one {@link CallKind} and one queue or cache form a <em>backlog</em>, whose {@link AdaptiveLimit} says
 * how many may be in flight. The others wait in <em>lanes</em>, which keep their order. A cache has a lane for each
 * key, and the lanes take turns, so that a hot key doesn't hold up the others. Other backlogs have a single lane.
 *
 * <p>The sends to all queues also share the node's room for open calls. A queue leaves a part of the free room to the
 * others, so that one whose owner is down doesn't stop them.
 *
 * <p>The callers bound the number and the bytes of the waiting calls, on their own threads. Pure; only {@link
 * #refusal} is thread-safe.
 */
@NullMarked
public final class Entrance implements Outputs.Progress {
    /** The bytes in flight from which a backlog's calls wait, whatever its limit. */
    private static final long MAX_FLYING_BYTES = 16 << 20;

    /** The most waiting calls that one turn begins, and the most refusals that it reports, so that it stays short. */
    private static final int TURN_CALLS = 128;

    private static final int TURN_REFUSALS = 64;

    /** The most waiting calls that one turn looks at. */
    private static final int TURN_STEPS = 2_048;

    /** A backlog that sheds calls takes no new ones while so many wait. */
    private static final int CROWD = 4_096;

    /** The first answer to a lookup leaves a local copy, which answers the waiting ones. */
    private static final int MAX_FLYING_LOOKUPS = 256;

    /** With more waiting keys, a key's turn covers several writes, of so many bytes. */
    private static final int FEW_LANES = 16;

    private static final int MAX_FOLLOWING_BYTES = 64 << 10;

    /** A member ends a client's call up to 250 ms before its deadline. */
    private static final long DEADLINE_MARGIN_NANOS = 300_000_000L;

    /** The wait that an acquire keeps. One whose wait ends on its way to the lock costs a cancellation. */
    private static final long MIN_WAIT_NANOS = 2_000_000_000L;

    private static final Refusal STALLED =
            new Refusal.Unavailable("the cluster has not answered this node's earlier calls", 500);

    /** The places that sends leave to other calls. As many again are only for queues with no send in flight. */
    private static final int SPARE_PLACES = 128;

    /** One queue's sends may take this many times the places that remain free. */
    private static final int SHARE_OF_FREE = 15;

    private final int maxFlying;
    private final IntUnaryOperator freePlaces;
    private final Outputs outputs;
    private final Consumer<Call> begin;
    private final Map<Subject, Backlog> backlogs = new HashMap<>();
    private final Map<Long, Entry> entries = new HashMap<>();
    private final Timers<Entry> deadlines = new Timers<>();

    /** The backlogs that may have room for a waiting call. */
    private final Set<Backlog> due = new LinkedHashSet<>();

    /** The queues that wait for a place, in order. They have no send in flight whose answer would make them due. */
    private final Set<Backlog> unplaced = new LinkedHashSet<>();

    /** The limits of backlogs that have shed their last call. Without them, the next calls would all begin at once. */
    private final Map<Subject, AdaptiveLimit> resting = new HashMap<>();

    /** Reporting a refusal costs exceptions, so the calls behind a large number of them don't wait for that. */
    private final ArrayDeque<Runnable> refused = new ArrayDeque<>();

    /** The backlogs that take no new calls, each with the longest timeout that it refuses. Never changed in place. */
    private volatile Map<Subject, Long> crowded = Map.of();

    private int flyingSends;
    private boolean isServing;
    private long now;

    private record Subject(CallKind kind, String name) {
        static Subject of(Call call, CallKind kind) {
            return new Subject(kind, call instanceof Call.Queue to ? to.queue() : CacheKeys.region(keyOf(call)));
        }
    }

    /** Exists while it has open calls. */
    private static final class Backlog {
        final Subject subject;
        final AdaptiveLimit limit;
        final Map<Bytes, Lane> lanes = new HashMap<>();

        /** The lanes with waiting calls, in the order of their turns, except those that have their share in flight. */
        final Set<Lane> ready = new LinkedHashSet<>();

        int open;
        int waiting;
        int flying;
        long flyingBytes;
        boolean hasLoads;

        Backlog(Subject subject, AdaptiveLimit limit) {
            this.subject = subject;
            this.limit = limit;
        }
    }

    private static final class Lane {
        final Bytes key;
        final Set<Entry> waiting = new LinkedHashSet<>(2);
        int flying;

        Lane(Bytes key) {
            this.key = key;
        }
    }

    private final class Entry {
        final Call call;
        final Backlog backlog;
        final Lane lane;
        final int bytes;
        final long arrivedNanos;
        long begunNanos;
        boolean isFlying;

        /** Null unless the call waits. */
        Timers.@Nullable Timer<Entry> timer;

        Entry(Call call, Backlog backlog, Lane lane, long now) {
            this.call = call;
            this.backlog = backlog;
            this.lane = lane;
            this.bytes = CallKind.payloadBytes(call);
            this.arrivedNanos = now;
        }

        /** Takes or frees a place among the backlog's calls in flight. */
        void occupy(boolean isTaken) {
            int change = (isTaken ? 1 : 0) - (isFlying ? 1 : 0);
            backlog.flying += change;
            flyingSends += backlog.subject.kind == CallKind.SEND ? change : 0;
            backlog.flyingBytes += (long) change * bytes;
            isFlying = isTaken;
        }

        long timeoutNanos() {
            return call.deadlineNanos() - arrivedNanos;
        }
    }

    /** Creates a member's entrance. Its sends may fill four backlogs, which leaves room for its clients' calls. */
    public Entrance(int maxFlying, Outputs outputs, Consumer<Call> begin) {
        this(maxFlying, sends -> 4 * maxFlying - sends, outputs, begin);
    }

    /**
     * Creates an entrance, which must be {@linkplain Outputs#watch told} what becomes of its calls.
     *
     * @param maxFlying the most calls of one backlog in flight, below the limit at which the node refuses them
     * @param freePlaces takes the number of sends in flight, and returns how many more calls the node accepts
     * @param begin passes a call on to its service
     */
    public Entrance(int maxFlying, IntUnaryOperator freePlaces, Outputs outputs, Consumer<Call> begin) {
        this.maxFlying = maxFlying;
        this.freePlaces = freePlaces;
        this.outputs = outputs;
        this.begin = begin;
    }

    /** Sets the time of the node's present step. */
    public void at(long time) {
        now = time;
    }

    /** Begins a call, or lets it wait. A call that a member makes for a client has passed that client's entrance. */
    public void enter(Call call) {
        outputs.called();
        boolean isOfLoad = CallKind.isOfLoad(call);
        CallKind kind = isOfLoad ? CallKind.READ : CallKind.of(call);
        if (kind == CallKind.EXEMPT || call.id() < 0) {
            begin.accept(call);
            return;
        }
        if (now - call.deadlineNanos() >= 0) {
            refused.add(() -> begin.accept(call)); // the node refuses it as too late
            return;
        }
        Optional<Refusal.Overloaded> refusal = refusal(call, now);
        if (refusal.isPresent()) {
            refused.add(() -> outputs.complete(call.id(), refusal.get()));
            return;
        }
        Backlog backlog = backlogs.computeIfAbsent(Subject.of(call, kind), this::newBacklog);
        Lane lane = backlog.lanes.computeIfAbsent(keyOf(call), Lane::new);
        Entry entry = new Entry(call, backlog, lane, now);
        boolean isFree = lane.waiting.isEmpty() && backlog.ready.isEmpty() && hasRoom(entry) && !hasItsShare(entry);
        entries.put(call.id(), entry);
        backlog.open++;
        backlog.hasLoads |= isOfLoad;
        if (isFree || isOfLoad) {
            fly(entry);
        } else {
            entry.timer = deadlines.schedule(call.deadlineNanos(), entry);
            lane.waiting.add(entry);
            backlog.waiting++;
            update(backlog, lane);
        }
    }

    private Backlog newBacklog(Subject subject) {
        AdaptiveLimit rested = resting.remove(subject);
        return new Backlog(
                subject, rested != null && rested.isShedding(now) ? rested : new AdaptiveLimit(subject.kind, now));
    }

    /**
     * Returns why a new call would be refused at once. Its caller's thread asks first, because a loop can make calls
     * faster than the node's thread can refuse them.
     */
    public Optional<Refusal.Overloaded> refusal(Call call, long time) {
        Map<Subject, Long> closed = crowded;
        if (closed.isEmpty() || isAdministration(call)) {
            return Optional.empty();
        }
        CallKind kind = CallKind.of(call);
        return Optional.ofNullable(closed.get(Subject.of(call, kind)))
                .filter(hopeless -> call.deadlineNanos() - time <= hopeless)
                .map(hopeless -> new Refusal.Overloaded("waiting " + kind.plural, CROWD));
    }

    private static Bytes keyOf(Call call) {
        return call instanceof Call.Cache to ? to.request().key() : Bytes.EMPTY;
    }

    private static boolean isAdministration(Call call) {
        return call instanceof Call.Queue to && !to.request().isSend();
    }

    private int limit(Entry entry) {
        Backlog backlog = entry.backlog;
        return Math.min(
                backlog.subject.kind == CallKind.LOOKUP ? MAX_FLYING_LOOKUPS : maxFlying,
                backlog.limit.calls(entry.timeoutNanos(), backlog.open, backlog.waiting > 0, now));
    }

    private boolean hasRoom(Entry entry) {
        return entry.backlog.flying < limit(entry)
                && entry.backlog.flyingBytes < MAX_FLYING_BYTES
                && (entry.backlog.subject.kind != CallKind.SEND || hasPlace(entry.backlog));
    }

    private boolean hasPlace(Backlog queue) {
        long free = (long) freePlaces.applyAsInt(flyingSends) - SPARE_PLACES;
        boolean isNext = unplaced.isEmpty() || unplaced.iterator().next().equals(queue);
        return queue.flying == 0 ? isNext && free > 0 : queue.flying < SHARE_OF_FREE * (free - SPARE_PLACES);
    }

    /** Returns the backlog whose next call may have room; null if there is none. */
    private @Nullable Backlog nextDue() {
        Set<Backlog> next = !unplaced.isEmpty() && hasPlace(unplaced.iterator().next()) ? unplaced : due;
        return next.isEmpty() ? null : next.iterator().next();
    }

    /** Cache keys that have calls in flight leave a quarter of the room to the others. */
    private boolean hasItsShare(Entry entry) {
        return !entry.lane.key.isEmpty() && entry.lane.flying > 0 && 4L * entry.backlog.flying >= 3L * limit(entry);
    }

    private void fly(Entry entry) {
        entry.begunNanos = now;
        entry.lane.flying++;
        entry.occupy(true);
        Call call = entry.call;
        if (stopWaiting(entry)) {
            entry.backlog.ready.remove(entry.lane);
            update(entry.backlog, entry.lane);
            if (call instanceof Call.Replicate acquire) {
                long least = Math.min(acquire.waitNanos(), Math.min(MIN_WAIT_NANOS, (call.deadlineNanos() - now) / 2));
                long rest = Math.max(least, acquire.waitNanos() - (now - entry.arrivedNanos));
                call = new Call.Replicate(call.id(), call.deadlineNanos(), acquire.command(), rest);
            }
        }
        begin.accept(call);
    }

    /** Returns false if the call wasn't waiting. */
    private boolean stopWaiting(Entry entry) {
        if (entry.timer == null) {
            return false;
        }
        deadlines.cancel(entry.timer);
        entry.timer = null;
        entry.backlog.waiting--;
        return entry.lane.waiting.remove(entry);
    }

    /** Gives a lane that has changed its turn, or forgets it. */
    private void update(Backlog backlog, Lane lane) {
        if (lane.waiting.isEmpty()) {
            backlog.ready.remove(lane);
            if (lane.flying == 0) {
                backlog.lanes.remove(lane.key);
            }
        } else {
            backlog.ready.add(lane);
        }
        if (backlog.flying > 0 || backlog.ready.isEmpty()) {
            unplaced.remove(backlog);
        }
        if (!backlog.ready.isEmpty()) {
            due.add(backlog);
        } else if (backlog.open == 0) {
            backlogs.remove(backlog.subject);
        }
        publish(backlog);
    }

    private void publish(Backlog backlog) {
        boolean isCrowded = backlog.waiting >= CROWD && backlog.limit.hopelessNanos() > 0;
        if (isCrowded) {
            backlog.limit.prolong(now);
        }
        if (isCrowded != crowded.containsKey(backlog.subject)) {
            Map<Subject, Long> next = new HashMap<>(crowded);
            next.compute(backlog.subject, (subject, before) -> isCrowded ? backlog.limit.hopelessNanos() : null);
            crowded = next;
        }
    }

    @Override
    public void ended(long call, Answer answer) {
        boolean hasFailed = answer instanceof Refusal.Unavailable
                || answer instanceof Refusal.OutcomeUnknown
                || answer instanceof Refusal.Overloaded
                || answer instanceof Refusal.Cancelled;
        leave(call, !hasFailed);
    }

    @Override
    public void waits(long call) {
        leave(call, true);
    }

    /** Frees the call's place meanwhile, because the function may be slow, or make calls itself. */
    @Override
    public void computes(long call) {
        occupy(call, false);
    }

    /** Notes that a call's function has returned. */
    public void computed(long call) {
        occupy(call, true);
    }

    private void occupy(long call, boolean isTaken) {
        Entry entry = entries.get(call);
        if (entry != null) {
            entry.occupy(isTaken);
            update(entry.backlog, entry.lane);
        }
    }

    private void leave(long call, boolean isServed) {
        Entry entry = entries.remove(call);
        if (entry == null) {
            return;
        }
        Backlog backlog = entry.backlog;
        if (stopWaiting(entry)) {
            entry.begunNanos = now;
        } else {
            entry.lane.flying--;
            entry.occupy(false);
        }
        if (!CallKind.isOfLoad(entry.call)) {
            measure(entry, isServed);
        }
        backlog.open--;
        update(backlog, entry.lane);
    }

    private void measure(Entry entry, boolean isServed) {
        Backlog backlog = entry.backlog;
        long left = entry.call.deadlineNanos() - now;
        if (isServed) {
            backlog.limit.served(entry.arrivedNanos, entry.begunNanos, now);
        }
        // A load outlives its reader, whose timeout shows only as a miss that leaves no time for the load.
        boolean isTimeout = isServed
                ? backlog.hasLoads && left < now - entry.begunNanos
                : left <= Math.min(DEADLINE_MARGIN_NANOS, entry.timeoutNanos() / 4);
        // A crowd of waiting calls may be the very reason why the node has lost its lease.
        boolean isCrowded = backlog.waiting >= CROWD;
        if (isTimeout && (isServing || isCrowded)) {
            backlog.limit.timedOut(entry.timeoutNanos(), entry.begunNanos, backlog.open, isCrowded, now);
        }
    }

    /**
     * Begins or refuses the calls whose turn has come. Call it once in every turn.
     *
     * @param isNodeServing false while the node is cut off or has no leader. Calls then wait until their deadlines
     */
    public void advance(boolean isNodeServing) {
        isServing = isNodeServing;
        for (int steps = 0, begun = 0; steps < TURN_STEPS && begun < TURN_CALLS; steps++) {
            Entry expired = deadlines.poll(now);
            Backlog next = nextDue();
            if (expired != null) {
                refuse(expired);
            } else if (next == null) {
                break;
            } else if (beginsNext(next)) {
                begun++;
            }
        }
        report(TURN_REFUSALS);
    }

    /** Looks at a backlog's next call, and returns whether it has begun. */
    private boolean beginsNext(Backlog backlog) {
        due.remove(backlog);
        if (backlog.ready.isEmpty()) {
            return false;
        }
        Entry first = backlog.ready.iterator().next().waiting.iterator().next();
        if (hasItsShare(first)) {
            backlog.ready.remove(first.lane);
            due.add(backlog);
        } else if (hasRoom(first)) {
            long left = first.call.deadlineNanos() - now;
            if (!isServing || isAdministration(first.call) || !backlog.limit.sheds(first.timeoutNanos(), left, now)) {
                fly(first);
                flyFollowers(backlog, first.lane);
                return true;
            }
            refuse(first);
        } else if (backlog.subject.kind == CallKind.SEND && backlog.flying == 0) {
            unplaced.add(backlog);
        }
        return false;
    }

    /**
     * Begins a key's further small writes too, if an import of mostly distinct keys puts its next turn far away. Among
     * many busy keys, a few would take all the room, although a client sends the writes of a key one at a time.
     */
    private void flyFollowers(Backlog backlog, Lane lane) {
        if (backlog.subject.kind != CallKind.WRITE
                || backlog.ready.size() <= FEW_LANES
                || backlog.waiting - lane.waiting.size() > 2 * backlog.ready.size()
                || backlog.limit.isShedding(now)) {
            return;
        }
        for (int calls = 0, bytes = 0; calls < TURN_CALLS && !lane.waiting.isEmpty(); calls++) {
            Entry next = lane.waiting.iterator().next();
            bytes += next.bytes;
            if (bytes > MAX_FOLLOWING_BYTES) {
                return;
            }
            fly(next);
        }
    }

    private void refuse(Entry entry) {
        Backlog backlog = entry.backlog;
        Refusal refusal = backlog.limit.isStalled(now)
                ? STALLED
                : new Refusal.Overloaded(backlog.subject.kind.plural + " in flight", limit(entry));
        refused.add(() -> outputs.complete(entry.call.id(), refusal));
        leave(entry.call.id(), false);
        if (backlog.open == 0 && isServing && backlog.limit.isShedding(now)) {
            resting.values().removeIf(limit -> !limit.isShedding(now));
            resting.put(backlog.subject, backlog.limit);
        }
    }

    private void report(int most) {
        for (int i = 0; i < most && !refused.isEmpty(); i++) {
            refused.remove().run();
        }
    }

    /** Ends a call if it waits here. */
    public void cancel(long call) {
        Entry entry = entries.get(call);
        if (entry != null && entry.timer != null) {
            outputs.complete(call, new Refusal.Cancelled());
        }
    }

    /** Begins all waiting calls, so that a node that stops treats them like its other open calls. */
    public void flush() {
        entries.values().stream()
                .filter(entry -> entry.timer != null)
                .sorted(Comparator.comparingLong(entry -> entry.call.id()))
                .toList()
                .forEach(this::fly);
        report(refused.size());
    }

    /** Returns when {@link #advance} is next needed, or {@code far} if that is earlier. */
    public long deadline(long far) {
        return deadlines.earliest((nextDue() == null && refused.isEmpty()) || far - now < 0 ? far : now);
    }
}
