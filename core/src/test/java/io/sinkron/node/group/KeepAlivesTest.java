package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.Refusal;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.node.Call;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Keepalives are sent to the leader and answered once. */
class KeepAlivesTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Call.KeepAlive CALL = new Call.KeepAlive(7, 5 * SECOND, "s");

    @Test
    void anAnswerEndsItsCallOnce() {
        KeepAlives keepAlives = new KeepAlives(500);
        LockMessage.KeepAlive asked = keepAlives.ask(CALL, 0);
        var ended = keepAlives.answered(asked.request(), 2_000).orElseThrow();
        assertEquals(7, ended.call());
        assertEquals(new LockAnswer.SessionOpened("s", 2_000), ended.answer());
        assertFalse(keepAlives.answered(asked.request(), 2_000).isPresent());
    }

    @Test
    void aKeepAliveIsRepeatedUntilItsDeadline() {
        KeepAlives keepAlives = new KeepAlives(500);
        LockMessage.KeepAlive asked = keepAlives.ask(CALL, 0);
        assertEquals(SECOND / 5, keepAlives.deadline(9 * SECOND));
        assertEquals(new KeepAlives.Due(List.of(), List.of(asked)), keepAlives.due(SECOND / 5));
        KeepAlives.Due last = keepAlives.due(5 * SECOND);
        assertEquals(List.of(), last.again());
        assertInstanceOf(Refusal.Unavailable.class, last.ended().get(0).answer());
        assertFalse(keepAlives.answered(asked.request(), 2_000).isPresent());
    }

    @Test
    void aLateAnswerToAnEarlierStartOfTheNodeConfirmsNothing() {
        LockMessage.KeepAlive before = new KeepAlives(500).ask(CALL, 0);
        KeepAlives restarted = new KeepAlives(90_000);
        restarted.ask(CALL, SECOND);
        assertFalse(restarted.answered(before.request(), 2_000).isPresent());
    }
}
