package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Reports a finding when calls keep failing for a reason that no other finding explains, such as a network link that is
 * slow or loses large packets. Successful calls in between don't clear the finding, because the problem may affect only
 * some queues or keys. Thread-safe.
 */
@NullMarked
public final class FailingCalls {
    /** How long calls must keep failing to be reported. It is longer than a single call's default timeout. */
    private static final long LASTING_NANOS = Duration.ofSeconds(7).toNanos();

    /**
     * The maximum duration that is counted for one failed call, so that a single call with a long timeout can't reach
     * {@link #LASTING_NANOS}. It equals the default timeout of a call.
     */
    private static final long CALL_NANOS = Duration.ofSeconds(5).toNanos();

    /** A failed call continues a streak if it began at most this long after the previous failed call ended. */
    private static final long GAP_NANOS = Duration.ofSeconds(2).toNanos();

    private final Map<ServiceKind, Streak> failing = new EnumMap<>(ServiceKind.class);

    /** For each service, the last time at which another finding explained its failures. */
    private final Map<ServiceKind, Long> explained = new EnumMap<>(ServiceKind.class);

    private record Streak(long sinceNanos, long untilNanos, long count, Refusal last) {}

    FailingCalls() {}

    /** Records a call that was refused as unavailable, or whose outcome is unknown. */
    synchronized void failed(ServiceKind service, Refusal refusal, long madeNanos, long now) {
        long sinceExplained = now - explained.getOrDefault(service, madeNanos);
        long began = now - Math.min(Math.min(now - madeNanos, sinceExplained), CALL_NANOS);
        Streak before = failing.get(service);
        failing.put(
                service,
                before != null && began - before.untilNanos <= GAP_NANOS
                        ? new Streak(before.sinceNanos, now, before.count + 1, refusal)
                        : new Streak(began, now, 1, refusal));
    }

    /** Whether a finding explains why the calls of a service are refused as unavailable or time out. */
    public static boolean isExplainedBy(Finding finding, ServiceKind service) {
        // A hanging disk also makes lock calls fail, because acquiring or releasing a lock needs a write. DISK_HANGS
        // doesn't list the lock service (sessions stay alive without the disk), so it is checked separately.
        return finding.stops(service)
                || FindingCode.DISK_HANGS.matches(finding)
                || ((FindingCode.MEMBER_UNREACHABLE.matches(finding) || FindingCode.TAKEOVER_DELAYED.matches(finding))
                        && finding.services().contains(service));
    }

    /** Returns a finding for each service whose calls keep failing, unless one of {@code others} explains that. */
    synchronized List<Finding> findings(List<Finding> others, long now) {
        for (Finding other : others) {
            for (ServiceKind service : ServiceKind.values()) {
                if (isExplainedBy(other, service)) {
                    failing.remove(service);
                    explained.put(service, now);
                }
            }
        }
        failing.values().removeIf(streak -> now - streak.untilNanos > CALL_NANOS + GAP_NANOS);
        List<Finding> findings = new ArrayList<>(0);
        failing.forEach((service, streak) -> {
            long nanos = streak.untilNanos - streak.sinceNanos;
            if (nanos >= LASTING_NANOS) {
                String name = service.name().toLowerCase(Locale.ROOT);
                String message = streak.count + " calls of " + name + " have failed within "
                        + Duration.ofNanos(nanos).toSeconds() + " s; the last one: " + streak.last.detail();
                findings.add(FindingCode.CALLS_FAILING.finding(name, message).withServices(Set.of(service)));
            }
        });
        return findings;
    }
}
