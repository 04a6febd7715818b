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
 * The findings of one service's external store. A store that knows why it can't serve says it better than the failure
 * of a call does, so such a failure is listed only where the store says nothing. Thread-safe.
 */
@NullMarked
final class StoreHealth {
    /** How long a failure counts without another call. An unready node gets no calls that could show the recovery. */
    static final long FAILURE_NANOS = Duration.ofSeconds(5).toNanos();

    /** How long after the store's own finding was last seen a failure still belongs to it. */
    static final long LAG_NANOS = Duration.ofSeconds(2).toNanos();

    private final ServiceKind service;

    /** Why the last call failed; empty if it did not. */
    private String failure = "";

    private long failedAt;

    /** The store's last own findings that stopped the service, and when they were seen. */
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
     * @param own what the store says itself
     * @param refusal why the store has not accepted the cluster yet; empty if it has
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
