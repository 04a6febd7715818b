package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.AnswerOrder.Place;
import org.junit.jupiter.api.Test;

class AnswerOrderTest {
    private static final NodeId PEER = NodeId.of("n2");
    private static final int MANY_LINES = 100;
    private static final long MANY_BYTES = 2 << 20;

    private final AnswerOrder order = new AnswerOrder();

    /** The clock overflows during each test. */
    private static long at(long millis) {
        return Long.MAX_VALUE + (millis - 150) * 1_000_000;
    }

    @Test
    void withoutABacklogEveryMessageIsRepeated() {
        Place only = order.sent(PEER, at(0));
        order.sent(PEER, at(0)).answered(at(190));

        assertTrue(only.repeats(1, 1, at(200)));
    }

    @Test
    void aLostBurstIsRepeatedAtOnceAlthoughItsFirstAnswersArrive() {
        Place first = order.sent(PEER, at(0));
        Place second = order.sent(PEER, at(0));
        assertTrue(first.repeats(MANY_LINES, 0, at(200)));

        first.answered(at(205));

        assertTrue(second.repeats(MANY_LINES, MANY_BYTES, at(206)));
    }

    @Test
    void aMessageIsRepeatedOnceWhenItsPeerAnswersALaterOne() {
        Place lost = order.sent(PEER, at(0));
        order.sent(NodeId.of("n3"), at(100)).answered(at(110));
        assertFalse(lost.repeats(1, MANY_BYTES, at(200)));

        order.sent(PEER, at(300)).answered(at(310));

        assertTrue(lost.repeats(1, MANY_BYTES, at(400)));
        assertFalse(lost.repeats(1, MANY_BYTES, at(600)));
    }

    @Test
    void aMessageWaitsBehindEarlierOnesUntilTheirAnswersStop() {
        Place earlier = order.sent(PEER, at(0));
        Place later = order.sent(PEER, at(100));
        earlier.answered(at(700));

        assertFalse(later.repeats(MANY_LINES, 0, at(2_000)));
        assertTrue(later.repeats(MANY_LINES, 0, at(2_200)));
    }
}
