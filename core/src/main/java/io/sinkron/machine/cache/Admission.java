package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import io.sinkron.spi.MemoryValue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies backpressure to this member's cache writes, so that they don't fill main memory (the shared store of all
 * entries) faster than eviction frees it.
 *
 * <p>Main memory sees a write up to a second late, so it can't enforce a limit itself. Instead, {@link MemoryTrimmer}
 * regularly measures the free space in a <em>survey</em>, and each member may use an equal <em>share</em> of that
 * space. A member counts its writes in <em>accounts</em>: one for the evictable values that loaders have produced, and
 * one for each <em>bounded</em> cache, which is a cache with a size limit. A value is <em>unsaved</em> until main
 * memory has acknowledged it, and <em>unsent</em> until this class has requested its write-back.
 *
 * <p>When the unsent values exceed a quarter of a share, they are written back at once. When a share is used up, writes
 * wait until a survey finds room. A write stops waiting after {@link #STALL_NANOS} without progress, or when half of
 * its timeout has passed. It may then exceed a cache's bound, but a loaded value that still doesn't fit is refused. Not
 * thread-safe.
 */
@NullMarked
final class Admission {
    /** The longest that writes wait while eviction makes no progress. */
    static final long STALL_NANOS = 500_000_000;

    private static final int FLUSH_PART = 4;

    private final Context context;
    private final Account loads = new Account();
    private final Map<String, Account> bounded = new LinkedHashMap<>();

    /** The accounts that {@link #finish} must visit, because they have waiting calls or too many unsent bytes. */
    private final Set<Account> busy = new LinkedHashSet<>();

    /** The room that is reserved for updates in progress, by the ids of their calls. */
    private final Map<Long, Reservation> reservations = new HashMap<>();

    /**
     * The writes that were delayed here and haven't been performed yet, by key. Later writes of the key queue behind
     * them. A write stays in this map after it is admitted, because it may still have to wait for ownership of the key.
     */
    private final Map<Bytes, Delayed> delayed = new HashMap<>();

    private Set<String> keeping = Set.of();
    private long budgetBytes;
    private boolean isSurveyWanted;

    /**
     * The size to which eviction reduces the loaded values. If it is 0, eviction can't make room for new loaded values,
     * so loads don't wait.
     */
    private long targetBytes;

    private static final class Account {
        final Map<Line, Long> unsaved = new LinkedHashMap<>();
        final Set<Line> unsent = new LinkedHashSet<>();
        final PendingCall.Queue waiting = new PendingCall.Queue();

        /** The free space that the last survey found for this account, before it is divided among the members. */
        long roomBytes = Long.MAX_VALUE;

        long unsentBytes;

        /** The bytes that count against the share: reserved, unsaved, or saved too late for the last survey to see. */
        long openBytes;

        long savedBytes;

        /**
         * The stored size of the last written entry, including its key. It is the estimate for updates whose value
         * isn't known yet.
         */
        long lastBytes;

        /** The part of {@link #savedBytes} that was saved before the current survey began. */
        long surveyedBytes;

        /** Whether a wait has ended without progress, and no survey has found room since. */
        boolean isStuck;

        long stalledAt;
        Timers.@Nullable Timer<Runnable> timer;
    }

    /** The delayed writes of one key, of which {@code last} is the furthest back in the account's queue. */
    private record Delayed(Account account, Set<PendingCall> writes, PendingCall last) {}

    /** The room reserved for the value that an update's function has not returned yet. */
    private record Reservation(Account account, long bytes) {}

    Admission(Context context) {
        this.context = context;
    }

    /** Notes that a survey begins. Its result will include all bytes that have been saved so far. */
    void surveyBegins() {
        isSurveyWanted = false;
        loads.surveyedBytes = loads.savedBytes;
        bounded.values().forEach(account -> account.surveyedBytes = account.savedBytes);
    }

    /** Updates the limits and the free space of all accounts from the result of a survey. */
    void surveyed(MemoryRoom room) {
        budgetBytes = room.maxBytes();
        targetBytes = room.targetBytes();
        keeping = room.keepingCaches();
        surveyed(loads, room.forLoads());
        Map<String, Long> rooms = room.forBoundedCaches();
        bounded.forEach((name, account) -> {
            if (!rooms.containsKey(name)) {
                account.roomBytes = Long.MAX_VALUE;
                account.unsent.clear();
            }
        });
        bounded.keySet().retainAll(rooms.keySet());
        rooms.forEach((name, bytes) -> surveyed(bounded.computeIfAbsent(name, first -> new Account()), bytes));
    }

    private void surveyed(Account account, long roomBytes) {
        account.roomBytes = roomBytes;
        account.isStuck &= roomBytes <= 0;
        account.savedBytes -= account.surveyedBytes;
        account.openBytes -= account.surveyedBytes;
        account.surveyedBytes = 0;
        if (account.unsentBytes > Math.max(0, share(account) / FLUSH_PART)) {
            busy.add(account);
        }
    }

    /** Whether a survey should run soon, because it may give this member more room or reveal a cache's new bound. */
    boolean isSurveyWanted() {
        return isSurveyWanted;
    }

    /**
     * Queues a write that must wait for room, or behind an earlier write of its key. Returns false if the write may be
     * performed now.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    boolean delays(PendingCall call) {
        release(call);
        CacheRequest request = call.request;
        // planted: cache-18
        boolean isOrdered = request instanceof CacheRequest.Put
                || request instanceof CacheRequest.Delete
                || request instanceof CacheRequest.Update;
        Delayed ahead = isOrdered && call.run == null ? delayed.get(request.key()) : null;
        Account account = call.isAdmitted ? null : ahead != null ? ahead.account : waitedFor(call);
        if (account == null || (ahead == null && account.waiting.isEmpty() && hasRoom(account, bytes(account, call)))) {
            return false;
        }
        if (isOrdered) {
            Delayed all = delayed.getOrDefault(request.key(), new Delayed(account, new LinkedHashSet<>(2), call));
            all.writes.add(call);
            delayed.put(request.key(), all.account == account ? new Delayed(account, all.writes, call) : all);
        }
        if (account.waiting.isEmpty()) {
            progressed(account);
        }
        // A write normally joins the end of the queue. In the account of loaded values, a write that needs no room goes
        // directly behind its key's previous write. Otherwise a frequently written key would never leave that queue.
        if (ahead != null
                && needsNoRoom(account, call)
                && (ahead.last.isAdmitted || ahead.last.queue == loads.waiting)) {
            account.waiting.addAfter(ahead.last.isAdmitted ? null : ahead.last, call);
        } else {
            account.waiting.add(call);
        }
        busy.add(account);
        isSurveyWanted = true;
        return true;
    }

    /**
     * Whether {@code account} is that of the loaded values, and the call needn't wait for room in it. Such a call may
     * still be queued there, to stay behind an earlier write of its key.
     */
    private boolean needsNoRoom(Account account, PendingCall call) {
        return account == loads && waitedFor(call) != loads;
    }

    /**
     * Returns the account in which a call may have to wait for room; null if there is none. A load gets the account of
     * loaded values if that is too full for it. Otherwise a call gets the account of its cache, if the cache is
     * bounded. An update waits for a bounded cache only before its function has started, because waiting afterwards
     * could force the function to run again.
     */
    private @Nullable Account waitedFor(PendingCall call) {
        CacheRequest request = call.request;
        if (budgetBytes == 0 || request instanceof CacheRequest.Evict || CacheKeys.isGenerationKey(request.key())) {
            return null;
        }
        boolean isLoad = isLoadClaim(request) || CacheKeys.isLoaded(request.key(), value(call));
        if (isLoad && targetBytes > 0 && !hasRoom(loads, bytes(loads, call)) && !keeps(request)) {
            return loads;
        }
        Account bound = call.run == null ? boundOf(request.key()) : null;
        // Entries that a writer holds can't be evicted for seconds. The account of loaded values still limits loads.
        return bound != null && bound.isStuck && isLoad && !keeps(request) ? null : bound;
    }

    private @Nullable Account boundOf(Bytes key) {
        return bounded.isEmpty() ? null : bounded.get(CacheKeys.region(key));
    }

    /**
     * Reserves room in a bounded cache for an update whose function is starting. Otherwise any number of concurrent
     * updates would be admitted, because their values aren't counted until they are written.
     */
    void reserve(PendingCall call) {
        Account account = boundOf(call.request.key());
        if (account != null) {
            long bytes = bytes(account, call);
            reservations.put(call.id, new Reservation(account, bytes));
            account.openBytes += bytes;
        }
    }

    /** Frees the room reserved for a call. New writes of its key no longer have to queue behind it. */
    void release(PendingCall call) {
        delayed.computeIfPresent(
                call.request.key(), (key, all) -> all.writes.remove(call) && all.writes.isEmpty() ? null : all);
        Reservation kept = reservations.isEmpty() ? null : reservations.remove(call.id);
        if (kept != null) {
            kept.account().openBytes -= kept.bytes();
        }
    }

    private static boolean isLoadClaim(CacheRequest request) {
        return request instanceof Claim claim && claim.seenVersion() != Claim.FOR_REMOVAL;
    }

    private boolean keeps(CacheRequest request) {
        return !keeping.isEmpty() && keeping.contains(CacheKeys.region(request.key()));
    }

    /** Returns the value that a call writes; empty if there is none, or if it isn't known yet. */
    static Bytes value(PendingCall call) {
        if (call.request instanceof CacheRequest.Put put) {
            return put.value();
        } else if (call.request instanceof CacheRequest.Fulfil load) {
            return load.value();
        }
        return call.run != null && call.run.change != null ? call.run.change.value() : Bytes.EMPTY;
    }

    /**
     * Estimates the bytes that a write needs. A client's put may arrive as an update whose {@code maxValueBytes} is the
     * exact size of the value.
     */
    private long bytes(Account account, PendingCall call) {
        long bytes = StoredKey.bytes(call.request.key(), MemoryValue.ABSENT);
        if (call.request instanceof CacheRequest.Update update && value(call).isEmpty()) {
            return update.maxValueBytes() < context.maxValueBytes
                    ? bytes + update.maxValueBytes()
                    : Math.max(bytes, account.lastBytes);
        }
        return bytes + value(call).size();
    }

    /**
     * Whether a value fits into this member's share. A value that is larger than the whole share would never fit, so
     * the test is looser while the share is unused. A loaded value must then fit into the free space of all members
     * together, and any value fits into a bounded cache that isn't full.
     */
    private boolean hasRoom(Account account, long bytes) {
        return account.openBytes + bytes <= share(account)
                || (account.openBytes == 0 && (account == loads ? bytes : 1) <= account.roomBytes);
    }

    private long share(Account account) {
        return account.roomBytes / Math.max(1, context.view.members().size());
    }

    /**
     * Checks whether a loaded value, or the {@linkplain ClaimRules claim} that precedes a load, must be refused for
     * lack of room. Returns the size limit of main memory to report in the refusal, or 0 if the write is allowed.
     */
    long refusal(CacheRequest request, MemoryValue current, MemoryValue written) {
        boolean isLoaded = !written.deleted() && CacheKeys.isLoaded(request.key(), written.value());
        boolean grows =
                current.deleted() || written.value().size() > current.value().size();
        if (!isLoadClaim(request) && !(isLoaded && grows)) {
            return 0;
        }
        long bytes = StoredKey.bytes(request.key(), written);
        // A value larger than targetBytes would drive out all other loaded values, and then be evicted itself.
        return (bytes > targetBytes || !hasRoom(loads, bytes)) && !keeps(request) ? budgetBytes : 0;
    }

    /**
     * Called when a value has been written to its line (this member's copy of the key). Counts the value as unsaved in
     * the accounts that apply to it, if any.
     */
    void written(CacheRequest request, Line line) {
        if (budgetBytes == 0 || request instanceof CacheRequest.Evict || CacheKeys.isGenerationKey(line.key)) {
            return;
        }
        long bytes = StoredKey.bytes(line.key, line.value);
        boolean isOfLoad = isLoadClaim(request)
                || request instanceof CacheRequest.Unclaim
                || (!line.value.deleted() && CacheKeys.isLoaded(line.key, line.value.value()));
        if (isOfLoad && !keeps(request)) {
            charge(loads, line, bytes);
        }
        Account account = boundOf(line.key);
        if (account != null) {
            charge(account, line, bytes);
        }
    }

    private void charge(Account account, Line line, long bytes) {
        Long before = account.unsaved.put(line, bytes);
        long more = bytes - (before == null ? 0 : before);
        account.openBytes += more;
        account.lastBytes = bytes;
        account.unsentBytes += account.unsent.add(line) ? bytes : more;
        if (account.unsentBytes > share(account) / FLUSH_PART) {
            busy.add(account);
        }
    }

    /** Notes that main memory has the latest value of a line (this member's copy of a key). */
    void saved(Line line) {
        if (budgetBytes == 0) {
            return;
        }
        isSurveyWanted |= CacheKeys.isGenerationKey(line.key);
        saved(loads, line);
        Account account = boundOf(line.key);
        if (account != null) {
            saved(account, line);
        }
    }

    private void saved(Account account, Line line) {
        Long bytes = account.unsaved.remove(line);
        if (bytes != null) {
            account.savedBytes += bytes;
            account.unsentBytes -= account.unsent.remove(line) ? bytes : 0;
            isSurveyWanted |= account.savedBytes > share(account) / FLUSH_PART || !account.waiting.isEmpty();
        }
    }

    /**
     * Admits waiting calls and starts early write-backs. Called after each batch of events.
     *
     * @param admitted receives each call that may now proceed
     * @param writeBack receives each line that must be written to main memory at once
     */
    void finish(Consumer<PendingCall> admitted, Consumer<Line> writeBack) {
        if (busy.isEmpty()) {
            return;
        }
        for (Account account : List.copyOf(busy)) {
            admit(account, admitted);
            if (!account.waiting.isEmpty() || account.unsentBytes > share(account) / FLUSH_PART) {
                send(account, writeBack);
            }
            if (account.waiting.isEmpty()) {
                context.timers.cancel(account.timer);
                account.timer = null;
                busy.remove(account);
            }
        }
    }

    /**
     * Writes back an account's unsent lines. A line whose older value is still being written back is left for a later
     * call.
     */
    private static void send(Account account, Consumer<Line> writeBack) {
        for (Line line : List.copyOf(account.unsent)) {
            MemoryValue sent = line.work().writingBack;
            if (sent == null || sent.version() == line.value.version()) {
                account.unsent.remove(line);
                account.unsentBytes -= account.unsaved.getOrDefault(line, 0L);
                writeBack.accept(line);
            }
        }
    }

    private void admit(Account account, Consumer<PendingCall> admitted) {
        boolean isStalled = context.now - account.stalledAt >= 0;
        boolean hasProgressed = false;
        for (PendingCall call = account.waiting.first(); call != null; call = account.waiting.first()) {
            boolean fits = hasRoom(account, bytes(account, call));
            if (!fits && !isStalled && !needsNoRoom(account, call) && context.now - call.halfTimeNanos < 0) {
                break;
            }
            hasProgressed |= fits;
            account.isStuck |= !fits && isStalled;
            account.waiting.remove(call);
            call.isAdmitted = true;
            admitted.accept(call);
        }
        if (hasProgressed) {
            progressed(account);
        }
    }

    /**
     * Restarts the time limit of an account's waiting calls. The timer's task is empty, because the timer only has to
     * wake the event loop, which then calls {@link #finish}.
     */
    private void progressed(Account account) {
        account.stalledAt = context.now + STALL_NANOS;
        account.timer = context.timers.reschedule(account.timer, account.stalledAt, () -> {});
    }
}
