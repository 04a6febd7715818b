package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StoreHealthTest {
    private static final Finding AWAY = FindingCode.REDIS_AWAY.finding("away").withServices(Set.of(ServiceKind.QUEUES));
    private static final Finding FAILED =
            FindingCode.STORE_UNAVAILABLE.finding("failed").withServices(Set.of(ServiceKind.QUEUES));

    private final StoreHealth health = new StoreHealth(ServiceKind.QUEUES);

    @Test
    void aFailureEndsWithTheNextSuccessOrWithoutAnyCall() {
        health.failed("failed", 0);
        assertEquals(List.of(FAILED), health.findings(List.of(), "", StoreHealth.FAILURE_NANOS - 1));
        assertEquals(List.of(), health.findings(List.of(), "", StoreHealth.FAILURE_NANOS));
        health.failed("failed", 0);
        health.succeeded();
        assertEquals(List.of(), health.findings(List.of(), "", 1));
    }

    @Test
    void anOutageThatTheStoreNamesIsOneFindingFromItsBeginToItsEnd() {
        health.failed("failed", 0);
        assertEquals(List.of(AWAY), health.findings(List.of(FindingCode.REDIS_AWAY.finding("away")), "", 1));
        health.failed("failed", 2);
        assertEquals(List.of(), health.findings(List.of(), "", 3));
        health.failed("failed", 1 + StoreHealth.LAG_NANOS);
        assertEquals(List.of(FAILED), health.findings(List.of(), "", 1 + StoreHealth.LAG_NANOS));
    }

    @Test
    void aNodeStaysUnreadyUntilTheReturnedStoreHasAcceptedItsCluster() {
        health.findings(List.of(AWAY), "failed", 0);
        assertEquals(List.of(AWAY), health.findings(List.of(), "failed", 1));
        assertEquals(List.of(FAILED), health.findings(List.of(), "failed", StoreHealth.LAG_NANOS));
        assertEquals(List.of(), health.findings(List.of(), "", StoreHealth.LAG_NANOS));
    }

    @Test
    void aWarningOfTheStoreDoesNotHideAFailure() {
        Finding warning = FindingCode.REDIS_NOT_DURABLE.finding("no file").withServices(Set.of(ServiceKind.QUEUES));
        health.failed("failed", 0);
        assertEquals(List.of(warning, FAILED), health.findings(List.of(warning), "", 1));
    }
}
