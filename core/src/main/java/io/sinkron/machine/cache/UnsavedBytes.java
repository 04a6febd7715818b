package io.sinkron.machine.cache;

import io.sinkron.Refusal;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import io.sinkron.spi.MemoryValue;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Slows this member's cache writes down to the speed of main memory, by limiting the bytes that are written but not yet
 * saved there. Each line (this member's copy of a key) is counted in a {@link Charge}. There are three limits:
 *
 * <ul>
 *   <li>The <em>hard limit</em> protects the heap.
 *   <li>The <em>soft limit</em> keeps the backlog small enough for the other members to save it quickly if this member
 *       dies. A call that is running out of time may exceed it, so a burst succeeds if it fits into the heap. It
 *       doesn't apply to an external store, for which the cluster waits as long as necessary after a member's failure.
 *   <li>This member's <em>share</em> of the free state budget limits how much its unsaved values will enlarge the
 *       replicated state, because a write-back is never refused.
 * </ul>
 *
 * <p>Small amounts may bypass these limits, so that a bulk import doesn't delay other writes. The total allowance is a
 * quarter of the soft limit or of the share, whichever is smaller. It is divided equally among the <em>accounts</em> in
 * use. Each cache has two accounts: one for its small values, and one for its large values. Writes wait in the queue of
 * their line, so the writes of one key keep their order. Not thread-safe.
 */
@NullMarked
final class UnsavedBytes {
    private static final long MAX_SOFT_BYTES = 32 << 20;

    private static final int SMALL_BYTES = 2 << 10;

    /** A call may exceed the soft limit once only this much time is left until its deadline. */
    private static final long URGENT_NANOS = 3_000_000_000L;

    private final Context context;
    private final Set<Line> unsent = new LinkedHashSet<>();
    private final Set<Line> waiting = new LinkedHashSet<>();

    /** The waiting lines that may exceed the soft limit. */
    private final Set<Line> urgent = new LinkedHashSet<>();

    /** The bytes that each account contributes to {@link #backlogBytes}, which the soft limit applies to. */
    private final Map<Account, Long> accounts = new HashMap<>();

    private long totalBytes;
    private long backlogBytes;
    private long growthBytes;

    private record Account(String cache, boolean isSmall) {}

    UnsavedBytes(Context context) {
        this.context = context;
    }

    long bytes() {
        return totalBytes;
    }

    private long softLimit() {
        long hard = context.maxUnsavedBytes();
        return context.isMemoryExternal ? hard : Math.min(MAX_SOFT_BYTES, hard / 2);
    }

    /**
     * Returns by how many bytes this member's unsaved values may enlarge the replicated state. There is no limit with
     * an external store. Nor is there one while the state is full, because a write that would enlarge it is then
     * refused, and shouldn't wait first.
     */
    private long share() {
        return context.isMemoryExternal || context.fullAt > 0
                ? Long.MAX_VALUE
                : Math.max(
                        1 << 20,
                        context.freeBytes / Math.max(1, context.view.members().size()));
    }

    /** Whether the unsaved bytes exceed the hard limit by more than a quarter. */
    private boolean isOverdrawn() {
        return totalBytes - totalBytes / 5 > context.maxUnsavedBytes();
    }

    private boolean hasRoom(Charge charge, boolean isUrgent) {
        return totalBytes < context.maxUnsavedBytes()
                && (isUrgent || backlogBytes < softLimit())
                && (charge.wanted <= charge.stored || growthBytes < share());
    }

    private boolean fitsAccount(Charge charge, long size) {
        long used = accounts.getOrDefault(new Account(charge.cache, size <= SMALL_BYTES), 0L);
        return !isOverdrawn() && used + size <= Math.min(softLimit(), share()) / 4 / Math.max(1, accounts.size());
    }

    private static Charge chargeOf(Line line) {
        Work work = line.work();
        if (work.charge == null) {
            work.charge = new Charge();
            work.charge.cache = CacheKeys.region(line.key);
            work.charge.stored = line.value.value().size();
        }
        return work.charge;
    }

    /**
     * Returns whether a write to a line that this member owns must wait. If so, {@link #finish} resumes the line later.
     */
    boolean delays(Line line, PendingCall call) {
        Charge charge = chargeOf(line);
        long size = expectedSize(line, call);
        charge.wanted = Math.max(charge.wanted, size);
        if (charge.timer == null) {
            if (size <= Math.max(charge.bytes, charge.reserved)
                    || (waiting.isEmpty() && hasRoom(charge, false))
                    || fitsAccount(charge, size)) {
                admit(line, charge);
                return false;
            }
        }
        long urgentAt = call.deadlineNanos - URGENT_NANOS;
        if (waiting.add(line) || urgentAt - charge.urgentAtNanos < 0) {
            charge.urgentAtNanos = urgentAt;
            charge.timer = context.timers.reschedule(charge.timer, urgentAt, () -> urgent.add(line));
        }
        return true;
    }

    /**
     * Estimates the size of the value that a call will write. A client's put may arrive as an update whose
     * {@code maxValueBytes} is the exact size. With an external store, any other update counts as 0, because it may
     * turn out to be a removal, which must not wait when that store is full.
     */
    private long expectedSize(Line line, PendingCall call) {
        if (!(call.request instanceof CacheRequest.Update update)) {
            return Admission.value(call).size();
        } else if (update.maxValueBytes() < context.maxValueBytes) {
            return update.maxValueBytes();
        } else if (context.isMemoryExternal) {
            return 0;
        }
        return line.value.deleted() ? SMALL_BYTES + 1 : line.value.value().size();
    }

    /**
     * Checks a value once its real size is known. Returns a refusal if the value exceeds the bytes counted or reserved
     * for its line by more than {@link #SMALL_BYTES} while {@link #isOverdrawn} is true; null otherwise.
     */
    @Nullable
    Refusal refusal(Line line, MemoryValue written) {
        Charge charge = chargeOf(line);
        return isOverdrawn() && written.value().size() > Math.max(charge.bytes, charge.reserved) + SMALL_BYTES
                ? new Refusal.Overloaded("bytes of unsaved cache writes", context.maxUnsavedBytes())
                : null;
    }

    boolean isWaiting(@Nullable Line line) {
        return waiting.contains(line);
    }

    private void admit(Line line, Charge charge) {
        charge.reserved = Math.max(charge.reserved, charge.wanted);
        charge.wanted = 0;
        if (charge.timer != null) {
            context.timers.cancel(charge.timer);
            charge.timer = null;
            waiting.remove(line);
            urgent.remove(line);
        }
    }

    /** Records that main memory has stored this value. The line may already have a newer one. */
    void saved(Line line, MemoryValue value) {
        Charge charge = chargeOf(line);
        count(charge, -1);
        charge.stored = value.value().size();
        charge.isHot = value.version() != line.value.version();
        count(charge, 1);
    }

    /** Updates the bytes that are counted for a line. Called after each event of the line. */
    void settled(Line line, Work work) {
        Charge charge = work.charge;
        if (charge == null) {
            return;
        }
        if (!work.waiting.hasStores() && !line.isComputing()) {
            admit(line, charge);
            charge.reserved = 0;
        } else if (charge.timer != null && !line.isComputing()) {
            // Free the bytes that are reserved for a waiting line, or the line could wait for room that it occupies
            // itself.
            charge.reserved = 0;
        }
        long bytes = Math.max(
                charge.reserved, line.state.isDirty() ? line.value.value().size() : 0);
        if (bytes != charge.bytes) {
            count(charge, -1);
            charge.bytes = bytes;
            count(charge, 1);
        }
        if (line.state == Line.ControllerState.M && work.writingBack == null && !charge.isHot) {
            unsent.add(line);
        } else {
            unsent.remove(line);
        }
    }

    private void count(Charge charge, int sign) {
        long bytes = sign * charge.bytes;
        totalBytes += bytes;
        if (!charge.isHot && bytes != 0) {
            backlogBytes += bytes;
            accounts.merge(
                    new Account(charge.cache, charge.bytes <= SMALL_BYTES), bytes, (a, b) -> a + b == 0 ? null : a + b);
        }
        growthBytes += sign * Math.max(0, charge.bytes - charge.stored);
    }

    /**
     * Resumes waiting writes that have room, and starts early write-backs. Called after each batch of events.
     *
     * @param resume receives each line whose writes may proceed
     * @param writeBack receives each line that must be saved now instead of after the usual delay, because a limit is
     *     near
     */
    void finish(Consumer<Line> resume, Consumer<Line> writeBack) {
        resume(urgent, true, resume);
        resume(waiting, false, resume);
        boolean isNearLimit = !waiting.isEmpty() || backlogBytes > softLimit() / 4 * 3;
        if (isNearLimit && context.placement != null && !unsent.isEmpty()) {
            List.copyOf(unsent).forEach(writeBack);
        }
    }

    private void resume(Set<Line> lines, boolean areUrgent, Consumer<Line> resume) {
        while (!lines.isEmpty()) {
            Line first = lines.iterator().next();
            if (!hasRoom(chargeOf(first), areUrgent)) {
                return;
            }
            admit(first, chargeOf(first));
            resume.accept(first);
        }
    }
}
