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
 * Tells of calls that keep failing for a cause that no other finding names, such as a link that is only slow, or one
 * that loses large packets. Calls that succeed meanwhile don't count, because a trouble may concern only some queues or
 * keys. Thread-safe.
 */
@NullMarked
public final class FailingCalls {
    /** How long calls must fail. One call that times out is too little. */
    private static final long LASTING_NANOS = Duration.ofSeconds(7).toNanos();

    /** The most that one call counts for, because it may have waited on purpose. It is the default timeout. */
    private static final long CALL_NANOS = Duration.ofSeconds(5).toNanos();

    /** Two failures belong together if the second call began this soon after the first one's end. */
    private static final long GAP_NANOS = Duration.ofSeconds(2).toNanos();

    private final Map<ServiceKind, Streak> failing = new EnumMap<>(ServiceKind.class);

    /** When another finding has last explained the failures of a service. */
    private final Map<ServiceKind, Long> explained = new EnumMap<>(ServiceKind.class);

    private record Streak(long sinceNanos, long untilNanos, long count, Refusal last) {}

    FailingCalls() {}

    /** Takes a call that was refused as unavailable, or whose outcome is unknown. */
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

    /** Whether a finding names a cause for which the calls of a service are unavailable or time out. */
    public static boolean isExplainedBy(Finding finding, ServiceKind service) {
        // A hung disk leaves a node ready for locks, for the sake of keepalives. Other calls of locks need a write.
        return finding.stops(service)
                || FindingCode.DISK_HANGS.matches(finding)
                || ((FindingCode.MEMBER_UNREACHABLE.matches(finding) || FindingCode.TAKEOVER_DELAYED.matches(finding))
                        && finding.services().contains(service));
    }

    /** Returns the findings beside the node's other ones. */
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
