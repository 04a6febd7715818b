package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CallBudgetTest {
    @Test
    void eachServiceHasItsOwnNumberOfCalls() {
        CallBudget budget = new CallBudget(8L << 30);
        for (ServiceKind service : ServiceKind.values()) {
            for (int i = 0; i < CallBudget.MAX_CALLS; i++) {
                assertEquals(Optional.empty(), budget.take(service, CallBudget.CALL_BYTES));
            }
            budget.giveBack(service, 0);
            assertEquals(
                    Optional.of(new Refusal.Overloaded("open calls", CallBudget.MAX_CALLS)), budget.take(service, 1));
            budget.giveBack(service, CallBudget.CALL_BYTES);
            assertEquals(Optional.empty(), budget.take(service, 1));
        }
    }

    @Test
    void aServiceThatHasUsedTheBudgetLeavesAPartToTheOthers() {
        CallBudget budget = new CallBudget(1_600);
        assertEquals(Optional.empty(), budget.take(ServiceKind.QUEUES, 1_600));
        assertEquals(
                Optional.of(new Refusal.Overloaded("bytes of open calls", 1_600)), budget.take(ServiceKind.QUEUES, 1));
        assertEquals(Optional.empty(), budget.take(ServiceKind.LOCKS, 100));
        assertTrue(budget.take(ServiceKind.LOCKS, 1).isPresent());
        budget.giveBack(ServiceKind.QUEUES, 101);
        assertEquals(Optional.empty(), budget.take(ServiceKind.QUEUES, 1));
    }
}
