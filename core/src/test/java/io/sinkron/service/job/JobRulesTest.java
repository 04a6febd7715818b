package io.sinkron.service.job;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CancelledException;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import org.junit.jupiter.api.Test;

class JobRulesTest {
    @Test
    void aTickIsAskedForAgainAfterEachFailureThatAnOutageCauses() {
        Refusal unknown = new Refusal.OutcomeUnknown("the leader has changed");
        Refusal lost = new LockAnswer.NotHolder("job", new LockOwner("s", "timer"), 1);
        assertAll(
                () -> assertTrue(JobRules.mayPass(new UnavailableException(new Refusal.Unavailable("no leader", 1)))),
                () -> assertTrue(JobRules.mayPass(new IndeterminateException(unknown))),
                () -> assertTrue(JobRules.mayPass(new SessionExpiredException(new LockAnswer.SessionExpired("s")))),
                () -> assertTrue(JobRules.mayPass(new NotHolderException(lost))));
    }

    @Test
    void aCancelledOrWrongCallIsNotRepeated() {
        assertFalse(JobRules.mayPass(new CancelledException(new Refusal.Cancelled())));
        assertFalse(JobRules.mayPass(new IllegalArgumentException()));
    }
}
