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
 * Slows this member's writes down to the speed of main memory, by limiting the bytes that are written but not saved.
 *
 * <ul>
 *   <li>The <em>hard limit</em> protects the heap.
 *   <li>The <em>soft limit</em> keeps the backlog small enough for the others to save it quickly if this member dies. A
 *       call that is running out of time may exceed it, so a burst succeeds if it fits the heap. It doesn't apply to an
 *       external store, for which a new view waits as long as necessary.
 *   <li>The <em>share</em> of the free budget limits by how much the unsaved values will enlarge the replicated state,
 *       because a write-back is never refused.
 * </ul>
 *
 * <p>A further quarter is divided among the caches, and between their small and large values, so that an import delays no
 * other use. Writes wait at their lines, so the writes of one key keep their order. Machine only.
 */
@NullMarked
final class UnsavedBytes {
    private static final long MAX_SOFT_BYTES = 32 << 20;

    private static final int SMALL_BYTES = 2 << 10;

    /** A call stops waiting for the soft limit when it has this much time left. */
    private static final long URGENT_NANOS = 3_000_000_000L;

    private final Context context;
    private final Set<Line> unsent = new LinkedHashSet<>();
    private final Set<Line> waiting = new LinkedHashSet<>();

    /** The waiting lines that may exceed the soft limit. */
    private final Set<Line> urgent = new LinkedHashSet<>();

    /** The backlog of each account that has one. */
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

    /** In a full state, a write that would enlarge it is refused, and need not wait for that. */
    private long share() {
        return context.isMemoryExternal || context.fullAt > 0
                ? Long.MAX_VALUE
                : Math.max(
                        1 << 20,
                        context.freeBytes / Math.max(1, context.view.members().size()));
    }

    /** Whether the writes that bypass the hard limit have exceeded it by a quarter. */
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

    /** Returns whether a write to an owned line must wait. {@link #finish} resumes the line. */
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
     * A client's put is an update whose limit is the value's size. Any other update may turn out to be a removal, which
     * must not wait for an external store that is full.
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

    /** Returns the refusal of a value that has turned out too large for the heap; null if it may be written. */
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

    /** Notes that main memory has a value of the line, which may have been replaced since. */
    void saved(Line line, MemoryValue value) {
        Charge charge = chargeOf(line);
        count(charge, -1);
        charge.stored = value.value().size();
        charge.isHot = value.version() != line.value.version();
        count(charge, 1);
    }

    /** Counts a line after each of its events. */
    void settled(Line line, Work work) {
        Charge charge = work.charge;
        if (charge == null) {
            return;
        }
        if (!work.waiting.hasStores() && !line.isComputing()) {
            admit(line, charge);
            charge.reserved = 0;
        } else if (charge.timer != null && !line.isComputing()) {
            charge.reserved = 0; // the line must not wait for its own reservation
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
     * Ends a turn.
     *
     * @param resume takes the lines whose writes may proceed
     * @param writeBack takes the lines that must not wait for their timer, because a limit is near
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
