package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallSubjectTest {
    private static String ofSend(Refusal refusal) {
        return CallSubject.send("mails").describe(refusal, List.of());
    }

    @Test
    void theQueuesNameBecomesPartOfTheReason() {
        assertEquals(
                "The member that serves queue 'mails' did not answer in time. The send had no effect",
                ofSend(new Refusal.Unavailable("owner-silent", 1)));
        assertEquals(
                "The store of queue 'mails' did not answer in time, so the send may have taken effect",
                ofSend(new Refusal.OutcomeUnknown("The store of the queue did not answer in time")));
    }

    @Test
    void anyOtherTextIsFollowedByTheSubjectAndTheOutcome() {
        assertEquals(
                "The queue store's answer. The send to queue 'mails' may have taken effect",
                ofSend(new Refusal.OutcomeUnknown("the queue store's answer")),
                "the text of a member of release 0.7.0");
        assertEquals(
                "Overloaded: the limit of 9 open calls is reached. The call had no effect",
                CallSubject.NONE.describe(new Refusal.Overloaded("open calls", 9), List.of()));
    }

    @Test
    void nothingIsSaidTwice() {
        assertEquals("It may run again (queue 'mails')", ofSend(new Refusal.OutcomeUnknown("it may run again")));
        assertEquals(
                "The request for lock 'a' and 2 more had no effect",
                CallSubject.locks("a", 2)
                        .describe(
                                new Refusal.Unavailable("no leader", 1),
                                List.of(FindingCode.NO_LEADER.finding("no leader is known"))));
    }
}
