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
 * Admission control: delays or refuses the calls of a member or client that the cluster has no capacity for. Without
 * it, an overloaded cluster serves each call just after its caller has given up, and releases and acknowledgements wait
 * behind all that work. A call that is refused here has certainly had no effect.
 *
 * <p>The calls of one {@link CallKind} to one queue or cache form a <em>backlog</em>, whose {@link AdaptiveLimit} says
 * how many may be <em>in flight</em> (started but not yet answered). The others wait in <em>lanes</em>, which are FIFO
 * queues. A cache has a lane for each key, and the lanes are served round-robin, so that a hot key doesn't hold up the
 * others. Other backlogs have a single lane.
 *
 * <p>The sends to all queues also share the node's limit of open calls, in which each takes one <em>place</em>. A queue
 * leaves some of the free places to other queues, so that a queue whose member is down can't block them.
 *
 * <p>The number and size of the waiting calls are not limited here, but on the callers' threads. Uses no threads,
 * clocks or I/O. Only {@link #refusal} is thread-safe.
 */
@NullMarked
public final class Entrance implements Outputs.Progress {
    /** When a backlog has this many bytes in flight, its further calls normally wait, even if its limit allows more. */
    private static final long MAX_FLYING_BYTES = 16 << 20;

    /**
     * One {@link #advance} stops after it has started this many calls, not counting those of {@link #flyFollowers}.
     * This and the next two limits keep each iteration of the event loop short.
     */
    private static final int TURN_CALLS = 128;

    private static final int TURN_REFUSALS = 64;

    /** The most steps of one {@link #advance}. A step tries to start a waiting call, or refuses an expired one. */
    private static final int TURN_STEPS = 2_048;

    /**
     * When a backlog is shedding load and this many calls are waiting, it is <em>crowded</em>, and refuses new calls on
     * arrival if they are likely to time out.
     */
    private static final int CROWD = 4_096;

    /**
     * The limit for {@link CallKind#LOOKUP} calls in flight. It can be low, because the first answer is cached locally
     * and then serves the waiting lookups.
     */
    private static final int MAX_FLYING_LOOKUPS = 256;

    /**
     * If more keys than this are waiting, {@link #flyFollowers} may start several writes of one key together, up to
     * {@link #MAX_FOLLOWING_BYTES}.
     */
    private static final int FEW_LANES = 16;

    private static final int MAX_FOLLOWING_BYTES = 64 << 10;

    /**
     * A call that fails this close to its deadline counts as timed out, because a member may end a client's call up to
     * 250 ms early. The margin is capped at a quarter of the call's timeout.
     */
    private static final long DEADLINE_MARGIN_NANOS = 300_000_000L;

    /**
     * The time spent waiting here is deducted from an acquire's wait for the lock, but normally not below this. A wait
     * that expired before the acquire reached the lock would cost an extra command to cancel it.
     */
    private static final long MIN_WAIT_NANOS = 2_000_000_000L;

    private static final Refusal STALLED =
            new Refusal.Unavailable("the cluster has not answered this node's earlier calls", 500);

    /**
     * The number of places that sends leave free for other calls. Another {@code SPARE_PLACES} places are reserved for
     * queues that have no send in flight.
     */
    private static final int SPARE_PLACES = 128;

    /**
     * Limits one queue's share of the places. A queue may start another send while it has fewer than this many in
     * flight for each place that is still free. The places that {@link #SPARE_PLACES} reserves don't count as free.
     */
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

    /**
     * The queues that have no send in flight and are waiting for a free place, in order of arrival. A queue normally
     * rejoins {@link #due} when one of its sends is answered, which can't happen to these.
     */
    private final Set<Backlog> unplaced = new LinkedHashSet<>();

    /**
     * The limits of backlogs whose last call was refused here while they were shedding. They are kept for reuse,
     * because a fresh limit would let the next flood of calls start all at once.
     */
    private final Map<Subject, AdaptiveLimit> resting = new HashMap<>();

    /**
     * Refusals that have yet to be reported to their callers. Each costs an exception, so they are reported a few at a
     * time, and don't delay the calls that can start.
     */
    private final ArrayDeque<Runnable> refused = new ArrayDeque<>();

    /**
     * The backlogs that refuse new calls on arrival, each with the longest timeout that it refuses. Other threads read
     * this map, so it is replaced and never modified.
     */
    private volatile Map<Subject, Long> crowded = Map.of();

    private int flyingSends;
    private boolean isServing;
    private long now;

    private record Subject(CallKind kind, String name) {
        static Subject of(Call call, CallKind kind) {
            return new Subject(kind, call instanceof Call.Queue to ? to.queue() : CacheKeys.region(keyOf(call)));
        }
    }

    /** The open calls of one kind to one queue or cache. It is removed when its last call ends. */
    private static final class Backlog {
        final Subject subject;
        final AdaptiveLimit limit;
        final Map<Bytes, Lane> lanes = new HashMap<>();

        /**
         * The lanes with waiting calls, in the order in which they are served. A lane that has used up its share
         * ({@link Entrance#hasItsShare}) is left out for the time being.
         */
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

        /** The timer for the call's deadline; null unless the call is waiting. */
        Timers.@Nullable Timer<Entry> timer;

        Entry(Call call, Backlog backlog, Lane lane, long now) {
            this.call = call;
            this.backlog = backlog;
            this.lane = lane;
            this.bytes = CallKind.payloadBytes(call);
            this.arrivedNanos = now;
        }

        /** Adds this call to its backlog's counts of calls and bytes in flight, or removes it from them. */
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

    /**
     * Creates a member's entrance. It keeps the total number of sends in flight below four times {@code maxFlying},
     * which leaves room for the calls of the member's clients.
     */
    public Entrance(int maxFlying, Outputs outputs, Consumer<Call> begin) {
        this(maxFlying, sends -> 4 * maxFlying - sends, outputs, begin);
    }

    /**
     * Creates an entrance. The caller must {@linkplain Outputs#watch register} the entrance with {@code outputs}, which
     * then notifies it when calls end.
     *
     * @param maxFlying the most calls that one backlog may have in flight, although cache loads and batched writes of
     *     one key can exceed it. The value should be below the limit at which the node refuses calls
     * @param freePlaces is given the number of sends in flight, and returns how many more calls the node accepts
     * @param begin starts a call by passing it to its service
     */
    public Entrance(int maxFlying, IntUnaryOperator freePlaces, Outputs outputs, Consumer<Call> begin) {
        this.maxFlying = maxFlying;
        this.freePlaces = freePlaces;
        this.outputs = outputs;
        this.begin = begin;
    }

    /** Sets the current time, which the other methods use. The node calls this before it processes an input. */
    public void at(long time) {
        now = time;
    }

    /**
     * Starts a call, queues it, or refuses it. A call that a member makes for a client (it has a negative id) starts
     * immediately, because it has already passed that client's entrance.
     */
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
     * Returns the refusal for a new call whose backlog is too crowded to accept it, and otherwise empty. The caller's
     * thread checks this first, because an application can make calls faster than the node's thread can refuse them.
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

    /**
     * Whether a call must wait because its cache key already has calls in flight and three quarters of the limit are in
     * use. The last quarter is reserved for keys that have none in flight.
     */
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

    /** Removes a call from its lane's waiting calls. Returns false if it wasn't waiting. */
    private boolean stopWaiting(Entry entry) {
        if (entry.timer == null) {
            return false;
        }
        deadlines.cancel(entry.timer);
        entry.timer = null;
        entry.backlog.waiting--;
        return entry.lane.waiting.remove(entry);
    }

    /**
     * Updates the bookkeeping after a lane has changed: schedules the lane if it has waiting calls, and removes the
     * lane and its backlog once they have no calls.
     */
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

    /**
     * Stops counting a call as in flight while it runs a function of the application, such as that of a cache update.
     * The function may be slow or make calls itself.
     */
    @Override
    public void computes(long call) {
        occupy(call, false);
    }

    /** Counts a call as in flight again, because its application function has returned. */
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
        // After a cache miss, the caller may time out while it loads the value, which this class doesn't see. So in a
        // backlog that has had loads, a read that is answered close to its deadline also counts as timed out.
        boolean isTimeout = isServed
                ? backlog.hasLoads && left < now - entry.begunNanos
                : left <= Math.min(DEADLINE_MARGIN_NANOS, entry.timeoutNanos() / 4);
        // Ignore timeouts while the node isn't serving, because they don't indicate overload. The exception is a very
        // large backlog, which may itself be the reason why the node has lost its lease.
        boolean isCrowded = backlog.waiting >= CROWD;
        if (isTimeout && (isServing || isCrowded)) {
            backlog.limit.timedOut(entry.timeoutNanos(), entry.begunNanos, backlog.open, isCrowded, now);
        }
    }

    /**
     * Starts the waiting calls for which there is room, and refuses those that are too late. Call this once in every
     * iteration of the event loop.
     *
     * @param isNodeServing false while the node has no valid lease or no leader, or is a client without a serving
     *     member. Waiting calls are then refused only at their deadlines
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

    /** Tries to start a backlog's next waiting call, and returns whether it was started. */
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
     * Starts further small writes of the key whose write has just started, so that the key doesn't wait for all other
     * lanes between its writes. This is done only if many keys are waiting, mostly with one write each, as in a bulk
     * import. If most keys had several writes waiting, a few keys would use up the limit of calls in flight.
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

    /** Cancels a call if it is still waiting here. Does nothing if it has already started. */
    public void cancel(long call) {
        Entry entry = entries.get(call);
        if (entry != null && entry.timer != null) {
            outputs.complete(call, new Refusal.Cancelled());
        }
    }

    /**
     * Starts all waiting calls regardless of the limits, so that a stopping node ends them like its other open calls.
     * Also reports all pending refusals.
     */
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
