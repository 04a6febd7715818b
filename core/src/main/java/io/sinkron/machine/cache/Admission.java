package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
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
 * Keeps this node's writes from outrunning eviction. Main memory sees a write up to a second late, so each member has
 * a share of the room that the last survey has found, and counts its writes against it: those of loaded values in one
 * account, and those of each bounded cache in another.
 *
 * <p>When a quarter of a share is unsaved, it is written back at once. When a share is used up, writes wait for the
 * next survey with room. If none comes for {@link #STALL_NANOS}, they go on: a bounded cache then exceeds its bound,
 * and a loaded value is refused. Machine only.
 */
@NullMarked
final class Admission {
    /** The longest that writes wait while eviction makes no progress. */
    static final long STALL_NANOS = 500_000_000;

    private static final int FLUSH_PART = 4;

    private final Context context;
    private final Account loads = new Account();
    private final Map<String, Account> bounded = new LinkedHashMap<>();

    /** The accounts that have unsent values or waiting calls. */
    private final Set<Account> busy = new LinkedHashSet<>();

    /** By the numbers of their calls. */
    private final Map<Long, Reservation> reservations = new HashMap<>();

    /** The writes that have waited here and aren't performed yet, by key. An admitted one may wait for its line again. */
    private final Map<Bytes, Delayed> delayed = new HashMap<>();

    private Set<String> keeping = Set.of();
    private long budgetBytes;
    private boolean isSurveyWanted;

    /** The bytes of loaded values that eviction leaves. If this is 0, it makes no room, and loads don't wait for any. */
    private long targetBytes;

    private static final class Account {
        final Map<Line, Long> unsaved = new LinkedHashMap<>();
        final Set<Line> unsent = new LinkedHashSet<>();
        final PendingCall.Queue waiting = new PendingCall.Queue();

        /** The room of all members together. */
        long roomBytes = Long.MAX_VALUE;

        long unsentBytes;

        /** The bytes that are unsaved, or were saved after the last survey began. */
        long openBytes;

        long savedBytes;

        /** The size of the last value, which stands for those that aren't known yet. */
        long lastBytes;

        /** The saved bytes that the survey under way includes. */
        long surveyedBytes;

        long stalledAt;
        Timers.@Nullable Timer<Runnable> timer;
    }

    /** The writes of one key, of which {@code last} is the furthest back in the account's queue. */
    private record Delayed(Account account, Set<PendingCall> writes, PendingCall last) {}

    /** Room for the value of an update whose change isn't chosen yet. */
    private record Reservation(Account account, long bytes) {}

    Admission(Context context) {
        this.context = context;
    }

    /** Notes that a survey begins, which sees all that is saved. */
    void surveyBegins() {
        isSurveyWanted = false;
        loads.surveyedBytes = loads.savedBytes;
        bounded.values().forEach(account -> account.surveyedBytes = account.savedBytes);
    }

    /** Takes the result of the survey. */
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
        account.savedBytes -= account.surveyedBytes;
        account.openBytes -= account.surveyedBytes;
        account.surveyedBytes = 0;
        if (account.unsentBytes > Math.max(0, share(account) / FLUSH_PART)) {
            busy.add(account);
        }
    }

    /** Whether a survey would give this node more room soon, or tell it of a new bound. */
    boolean isSurveyWanted() {
        return isSurveyWanted;
    }

    /** Keeps a write that is about to be performed, if it must wait for room or behind an earlier write of its key. */
    boolean delays(PendingCall call) {
        release(call);
        CacheRequest request = call.request;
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
        // A write that needs no room follows its predecessor directly, or a busy key would never leave the queue.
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

    /** Whether a call is among the waiting loads only to keep its place. */
    private boolean needsNoRoom(Account account, PendingCall call) {
        return account == loads && waitedFor(call) != loads;
    }

    /** An update waits for its cache before its function runs, because the function must not run again for that. */
    private @Nullable Account waitedFor(PendingCall call) {
        CacheRequest request = call.request;
        if (budgetBytes == 0 || request instanceof CacheRequest.Evict || CacheKeys.isGenerationKey(request.key())) {
            return null;
        }
        boolean isLoad = isLoadClaim(request) || CacheKeys.isLoaded(request.key(), value(call));
        if (isLoad && targetBytes > 0 && !hasRoom(loads, bytes(loads, call)) && !keeps(request)) {
            return loads;
        }
        return call.run == null ? boundOf(request.key()) : null;
    }

    private @Nullable Account boundOf(Bytes key) {
        return bounded.isEmpty() ? null : bounded.get(CacheKeys.region(key));
    }

    /** Keeps room for an update whose function begins, so that many such updates don't count as none. */
    void reserve(PendingCall call) {
        Account account = boundOf(call.request.key());
        if (account != null) {
            long bytes = bytes(account, call);
            reservations.put(call.id, new Reservation(account, bytes));
            account.openBytes += bytes;
        }
    }

    /** Ends a call's reservation, and its place ahead of its key's later writes. */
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
        return call.run != null && call.run.change instanceof Change.Replace replace ? replace.value() : Bytes.EMPTY;
    }

    /** Returns about how many bytes a write needs. The put of a client is an update whose limit is the value's size. */
    private long bytes(Account account, PendingCall call) {
        long bytes = StoredKey.bytes(call.request.key(), MemoryValue.ABSENT);
        if (call.request instanceof CacheRequest.Update update && value(call).isEmpty()) {
            return update.maxValueBytes() < context.maxValueBytes
                    ? bytes + update.maxValueBytes()
                    : Math.max(bytes, account.lastBytes);
        }
        return bytes + value(call).size();
    }

    /** A value that is larger than a share has room if this node has no other. So has any value of a bounded cache. */
    private boolean hasRoom(Account account, long bytes) {
        return account.openBytes + bytes <= share(account)
                || (account.openBytes == 0 && (account == loads ? bytes : 1) <= account.roomBytes);
    }

    private long share(Account account) {
        return account.roomBytes / Math.max(1, context.view.members().size());
    }

    /** Returns the budget to name in the refusal of this write; 0 if it isn't refused. */
    long refusal(CacheRequest request, MemoryValue current, MemoryValue written) {
        boolean isLoaded = !written.deleted() && CacheKeys.isLoaded(request.key(), written.value());
        boolean grows =
                current.deleted() || written.value().size() > current.value().size();
        if (!isLoadClaim(request) && !(isLoaded && grows)) {
            return 0;
        }
        long bytes = StoredKey.bytes(request.key(), written);
        // A value above the target would drive out all other loaded values, and then be evicted itself.
        return (bytes > targetBytes || !hasRoom(loads, bytes)) && !keeps(request) ? budgetBytes : 0;
    }

    /** Counts the value that a request has written to its line. */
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

    /** Notes that a line has no unsaved value any more. */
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
     * Ends a turn.
     *
     * @param admitted takes the calls that wait no longer
     * @param writeBack takes the lines that must go to main memory at once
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

    /** A line whose older value is on its way stays unsent until a later turn. */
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

            account.waiting.remove(call);
            call.isAdmitted = true;
            admitted.accept(call);
        }
        if (hasProgressed) {
            progressed(account);
        }
    }

    /** The timer only causes a turn, whose end admits the calls. */
    private void progressed(Account account) {
        account.stalledAt = context.now + STALL_NANOS;
        account.timer = context.timers.reschedule(account.timer, account.stalledAt, () -> {});
    }
}
