package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.spi.Adapter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CertificateWatchTest {
    private static final Instant END = Instant.parse("2030-06-30T12:00:00Z");

    private static Adapter store() {
        return store(new CertificateExpiry("redis", true, "CN=ca", END, Instant.EPOCH));
    }

    private static Adapter store(CertificateExpiry certificate) {
        return new Adapter() {
            @Override
            public List<CertificateExpiry> certificates() {
                return List.of(certificate);
            }
        };
    }

    @Test
    void aCertificateThatLivesSixDaysIsAWarningInItsLastTwo() {
        CertificateWatch watch = new CertificateWatch("test", new SystemPlatform("test"));
        watch.add(
                store(new CertificateExpiry("redis", false, "CN=n1", END, END.minus(Duration.ofDays(6)))),
                ServiceKind.QUEUES);
        watch.start();
        watch.stop();
        assertEquals(List.of(), watch.findings(END.minus(Duration.ofHours(49))));
        assertEquals(1, watch.findings(END.minus(Duration.ofHours(47))).size());
    }

    @Test
    void aCertificateIsAWarningInItsLastThirtyDaysAndThenAnError() {
        CertificateWatch watch = new CertificateWatch("test", new SystemPlatform("test"));
        watch.add(store(), ServiceKind.QUEUES);
        watch.add(store(), ServiceKind.CACHES);
        watch.start();
        watch.stop();
        assertEquals(1, watch.certificates().size());
        assertEquals(List.of(), watch.findings(END.minus(Duration.ofDays(30))));

        Finding soon = FindingCode.CERTIFICATE_EXPIRING
                .finding("redis authority 'CN=ca'", "the redis authority 'CN=ca' expires at " + END + ", in 29 days")
                .withServices(Set.of(ServiceKind.QUEUES, ServiceKind.CACHES));
        assertEquals(List.of(soon), watch.findings(END.minus(Duration.ofDays(29))));
        assertEquals(
                List.of(FindingCode.CERTIFICATE_EXPIRED.code()),
                watch.findings(END.plusSeconds(1)).stream().map(Finding::code).toList());
    }
}
