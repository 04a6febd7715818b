package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.SystemPlatform;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CallBudgetTest {
    private static Optional<Refusal.Overloaded> take(CallBudget budget, ServiceKind service, long bytes) {
        Optional<Refusal.Overloaded> refusal = budget.refusal(service);
        if (refusal.isEmpty()) {
            budget.take(service, bytes);
        }
        return refusal;
    }

    @Test
    void eachServiceHasItsOwnNumberOfCalls() {
        CallBudget budget = new CallBudget(8L << 30);
        for (ServiceKind service : ServiceKind.values()) {
            for (int i = 0; i < CallBudget.MAX_CALLS; i++) {
                assertEquals(Optional.empty(), take(budget, service, CallBudget.CALL_BYTES));
            }
            budget.giveBack(service, 0);
            assertEquals(
                    Optional.of(new Refusal.Overloaded("open calls", CallBudget.MAX_CALLS)), take(budget, service, 1));
            budget.giveBack(service, CallBudget.CALL_BYTES);
            assertEquals(Optional.empty(), take(budget, service, 1));
        }
    }

    @Test
    void stepsThatHoldAValueAreChargedUntilTheyEnd() {
        CallBudget budget = new CallBudget(10_000);
        Callbacks callbacks = new Callbacks(new SystemPlatform("test"), "test", Runnable::run);
        Operation<String> operation = new Operation<>(null, callbacks, budget, 1_000_000_000, Optional.empty(), null);
        CompletableFuture<String> steps = new CompletableFuture<>();
        CompletableFuture<String> result = operation.holding(ServiceKind.CACHES, 10_000, () -> steps);
        assertTrue(budget.refusal(ServiceKind.CACHES).isPresent());
        steps.complete("done");
        assertEquals("done", result.join());
        assertEquals(Optional.empty(), budget.refusal(ServiceKind.CACHES));
    }

    @Test
    void aServiceThatHasUsedTheBudgetLeavesAPartToTheOthers() {
        CallBudget budget = new CallBudget(1_600);
        assertEquals(Optional.empty(), take(budget, ServiceKind.QUEUES, 1_600));
        assertEquals(
                Optional.of(new Refusal.Overloaded("bytes of open calls", 1_600)), take(budget, ServiceKind.QUEUES, 1));
        assertEquals(Optional.empty(), take(budget, ServiceKind.LOCKS, 100));
        assertTrue(take(budget, ServiceKind.LOCKS, 1).isPresent());
        budget.giveBack(ServiceKind.QUEUES, 101);
        assertEquals(Optional.empty(), take(budget, ServiceKind.QUEUES, 1));
    }
}
