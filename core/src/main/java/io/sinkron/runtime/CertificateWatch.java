package io.sinkron.runtime;

import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.spi.Adapter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;

/**
 * Polls a node's adapters (its transport and its external stores) for their TLS certificates, and reports those that
 * have expired or expire soon as findings. It polls on a separate thread, because an adapter may read files to detect a
 * renewed certificate. Thread-safe.
 */
@NullMarked
final class CertificateWatch {
    private static final Duration WARNING = Duration.ofDays(30);
    private static final long LOOK_NANOS = Duration.ofSeconds(2).toNanos();

    /**
     * The polling interval after a poll in which no adapter had a certificate or threw an exception. It is long, so
     * that the idle polling thread can end between two polls.
     */
    private static final long LOOK_WITHOUT_TLS_NANOS = Duration.ofMinutes(1).toNanos();

    private final Platform platform;
    private final Platform.Pool reader;
    private final Map<Adapter, Set<ServiceKind>> adapters = new LinkedHashMap<>();
    private volatile Seen seen = new Seen(Map.of(), List.of());
    private Runnable cancel = () -> {};
    private boolean isStopped;

    /**
     * The result of one poll: each certificate with the services that depend on it, and a finding for each adapter that
     * threw an exception.
     */
    private record Seen(Map<CertificateExpiry, Set<ServiceKind>> certificates, List<Finding> failures) {}

    CertificateWatch(String name, Platform platform) {
        this.platform = platform;
        this.reader = platform.worker(name + "-certificates", 1);
    }

    /** Registers an adapter with the services that depend on it. Must be called before {@link #start}. */
    void add(Adapter adapter, ServiceKind... services) {
        adapters.computeIfAbsent(adapter, first -> EnumSet.noneOf(ServiceKind.class))
                .addAll(List.of(services));
    }

    /** Polls once on the calling thread, and schedules the further polls. The adapters must have been started. */
    void start() {
        look();
    }

    synchronized void stop() {
        isStopped = true;
        cancel.run();
    }

    private void look() {
        Map<CertificateExpiry, Set<ServiceKind>> found = new LinkedHashMap<>();
        List<Finding> failures = new ArrayList<>(0);
        adapters.forEach((adapter, services) -> {
            try {
                for (CertificateExpiry certificate : List.copyOf(adapter.certificates())) {
                    found.computeIfAbsent(certificate, first -> EnumSet.copyOf(services))
                            .addAll(services);
                }
            } catch (Throwable e) {
                failures.add(Findings.missing(adapter, "certificates", e));
            }
        });
        seen = new Seen(found, failures);
        lookLater(found.isEmpty() && failures.isEmpty() ? LOOK_WITHOUT_TLS_NANOS : LOOK_NANOS);
    }

    private synchronized void lookLater(long nanos) {
        if (!isStopped) {
            cancel = platform.after(nanos, () -> {
                try {
                    reader.execute(this::look);
                } catch (RejectedExecutionException busy) {
                    lookLater(nanos);
                }
            });
        }
    }

    List<CertificateExpiry> certificates() {
        return List.copyOf(seen.certificates().keySet());
    }

    /** Returns the findings of the last poll, comparing the expiry dates with the given wall-clock time. */
    List<Finding> findings(Instant now) {
        Seen last = seen;
        List<Finding> findings = new ArrayList<>(last.failures());
        last.certificates().forEach((certificate, services) -> {
            if (certificate.notAfter().isBefore(now.plus(warning(certificate)))) {
                findings.add(finding(certificate, now).withServices(services));
            }
        });
        return findings;
    }

    /**
     * Returns how long before its expiry a certificate is reported: {@link #WARNING}, but at most a third of its
     * lifetime. A short-lived certificate would otherwise always be reported, and tools usually renew a certificate
     * after two thirds of its lifetime.
     */
    private static Duration warning(CertificateExpiry certificate) {
        Duration third = Duration.between(certificate.notBefore(), certificate.notAfter())
                .abs()
                .dividedBy(3);
        return third.compareTo(WARNING) < 0 ? third : WARNING;
    }

    private static Finding finding(CertificateExpiry certificate, Instant now) {
        String what = certificate.use() + (certificate.isAuthority() ? " authority '" : " certificate '")
                + certificate.subject() + "'";
        Duration left = Duration.between(now, certificate.notAfter());
        if (left.isNegative()) {
            return FindingCode.CERTIFICATE_EXPIRED.finding(
                    what, "the " + what + " expired at " + certificate.notAfter() + ", so new connections fail");
        }
        return FindingCode.CERTIFICATE_EXPIRING.finding(
                what,
                "the " + what + " expires at " + certificate.notAfter() + ", in "
                        + (left.toDays() > 1 ? left.toDays() + " days" : "less than two days"));
    }
}
