package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Produces the findings about one service's external store, such as Redis. The store's own findings explain an outage
 * better than the error of a failed call does, so that error is listed only if the store itself reports no outage.
 * Thread-safe.
 */
@NullMarked
final class StoreHealth {
    /**
     * How long a failed call is reported if no other call follows. The report has to expire, because a node that isn't
     * ready may get no calls that could show that the store has recovered.
     */
    static final long FAILURE_NANOS = Duration.ofSeconds(5).toNanos();

    /** For this long after the store last reported an outage, failed calls are still attributed to that outage. */
    static final long LAG_NANOS = Duration.ofSeconds(2).toNanos();

    private final ServiceKind service;

    /** Why the last call failed; empty if it succeeded, or if an outage that the store reports explains the failure. */
    private String failure = "";

    private long failedAt;

    /** The last findings with which the store reported an outage of the service. They were seen at {@link #causeAt}. */
    private List<Finding> cause = List.of();

    private long causeAt;

    StoreHealth(ServiceKind service) {
        this.service = service;
    }

    synchronized void succeeded() {
        failure = "";
    }

    synchronized void failed(String reason, long now) {
        failure = isExplained(now) ? "" : reason;
        failedAt = now;
    }

    private boolean isExplained(long now) {
        return !cause.isEmpty() && now - causeAt < LAG_NANOS;
    }

    /**
     * Returns the findings for this service.
     *
     * @param own the findings that the store itself reports
     * @param refusal why the check that the store belongs to this cluster has failed; empty if it hasn't failed
     */
    synchronized List<Finding> findings(List<Finding> own, String refusal, long now) {
        List<Finding> findings = new ArrayList<>(0);
        own.stream()
                .filter(finding -> finding.services().contains(service))
                .forEach(finding -> findings.add(finding.withServices(Set.of(service))));
        List<Finding> stopping =
                findings.stream().filter(finding -> finding.stops(service)).toList();
        if (!stopping.isEmpty()) {
            cause = stopping;
            causeAt = now;
            failure = "";
        } else if (!refusal.isEmpty()) {
            findings.addAll(isExplained(now) ? cause : List.of(unavailable(refusal)));
        } else if (!failure.isEmpty() && now - failedAt < FAILURE_NANOS) {
            findings.add(unavailable(failure));
        }
        return findings;
    }

    private Finding unavailable(String reason) {
        return FindingCode.STORE_UNAVAILABLE.finding(reason).withServices(Set.of(service));
    }
}
