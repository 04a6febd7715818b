package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How many messages a consumer holds ahead of its handlers. */
class PrefetchWindowTest {
    private static final long MILLI = 1_000_000;

    private final PrefetchWindow window = new PrefetchWindow(20);

    @Test
    void theWindowOpensByEightForEachMessageUpToThePrefetch() {
        List<Integer> sizes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            sizes.add(window.size(1));
            window.handled(0);
        }
        window.reset();
        sizes.add(window.size(1));
        assertEquals(List.of(0, 8, 16, 20, 0), sizes);
    }

    @Test
    void theWindowHasWhatTheHandlersBeginInFiftyMillisecondsAtTheirAverageSpeed() {
        window.handled(10 * MILLI);
        assertEquals(5, window.size(1));
        window.handled(130 * MILLI);
        assertEquals(6, window.size(3));
        // A very long run counts as 200 ms.
        window.handled(1_000_000 * MILLI);
        assertEquals(10, window.size(10));
    }

    @Test
    void aLargeMessageNarrowsTheWindowAtOnceAndSmallOnesWidenItSlowly() {
        window.handled(1);
        window.received(1_024);
        window.received(1 << 20);
        assertEquals(4, window.size(1));
        window.received(0);
        window.received(0);
        assertEquals(5, window.size(1));
    }

    @Test
    void anAnswerGrowsFromOneToFourMebibytesOnlyWhileAnswersArriveQuickly() {
        window.received(1 << 18);
        assertEquals(4, window.answerSize());
        window.answered(1 << 20, 50 * MILLI);
        assertEquals(8, window.answerSize());
        window.answered(2 << 20, MILLI);
        assertEquals(16, window.answerSize());
        window.answered(4 << 20, 1_000 * MILLI);
        assertEquals(4, window.answerSize());
    }

    @Test
    void speedIsUnknownBeforeTheFirstMessage() {
        assertFalse(window.isFast() || window.isTooEarly(1, 1_000 * MILLI));
        window.handled(50 * MILLI);
        assertTrue(window.isFast() && window.isTooEarly(3, 300 * MILLI));
        window.handled(51 * MILLI);
        assertFalse(window.isFast() || window.isTooEarly(3, 300 * MILLI));
    }
}
