package io.sinkron.node.entrance;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdaptiveLimitTest {
    /** The cluster answers batches of 100 calls, and no call has timed out yet. */
    @ParameterizedTest
    @CsvSource({"1600, 5000, 304", "500, 400, 304", "2500, 5000, 204", "8000, 5000, 104", "8000, 30000, 304"})
    void fewerBatchesAreInFlightIfThreeWouldExceedTheTimeout(long batchMillis, long timeoutMillis, int expected) {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        long now = 0;
        for (int batch = 0; batch < 3; batch++) {
            long begun = now;
            now += MILLISECONDS.toNanos(batchMillis);
            for (int call = 0; call < 100; call++) {
                limit.served(begun, begun, now);
            }
        }
        assertEquals(expected, limit.calls(MILLISECONDS.toNanos(timeoutMillis), 10_000, true, now));
    }

    @Test
    void aQuickBatchEndsTheBoundOfASlowOne() {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        answer(limit, 100, 2_500, 2_500, 2_500);
        answer(limit, 100, 5_000, 2_500, 2_500);
        answer(limit, 1, 5_500, 2_500, 2_500);
        assertEquals(304, calls(limit, 10_000, 5_500));
    }

    /** The mean rate shows the earlier load, and not what a slow disk can serve. */
    @Test
    void anEarlierLightLoadDoesNotBoundTheCalls() {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        for (long second = 1; second <= 50; second++) {
            answer(limit, second < 50 ? 32 : 100, 1_000 * second, 4_500, 3_000);
        }
        assertEquals(304, calls(limit, 10_000, 50_000));
    }

    private static int calls(AdaptiveLimit limit, int open, long atMillis) {
        return limit.calls(MILLISECONDS.toNanos(5_000), open, true, MILLISECONDS.toNanos(atMillis));
    }

    private static void answer(AdaptiveLimit limit, int calls, long atMillis, long latencyMillis, long flightMillis) {
        long now = MILLISECONDS.toNanos(atMillis);
        for (int call = 0; call < calls; call++) {
            limit.served(now - MILLISECONDS.toNanos(latencyMillis), now - MILLISECONDS.toNanos(flightMillis), now);
        }
    }

    /** The cluster answers 100 calls a second, and so 250 in half a default timeout. */
    @ParameterizedTest
    @CsvSource({"200, false", "300, true"})
    void lateAnswersLimitOnlyABacklog(int open, boolean isLimited) {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        long now = 0;
        for (int call = 0; call < 1_000; call++) {
            now += MILLISECONDS.toNanos(10);
            long begun = now - MILLISECONDS.toNanos(500);
            limit.served(begun, begun, now);
        }
        assertEquals(isLimited, limit.calls(MILLISECONDS.toNanos(5_000), open, false, now) < Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"SEND, 1, 400, false", "SEND, 1, 401, true", "SEND, 0, 401, false", "READ, 1, 401, false"})
    void aSilenceAfterPromptAnswersLimitsABacklogOfSends(
            CallKind kind, int answers, long silentMillis, boolean isLimited) {
        AdaptiveLimit limit = new AdaptiveLimit(kind, 0);
        answer(limit, answers, 100, 100, 100);
        assertEquals(isLimited, calls(limit, 1_000, 100 + silentMillis) < Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"7, false", "8, true"})
    void eightLateAnswersLimitABacklogBeforeThePeriodEnds(int answers, boolean isLimited) {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        answer(limit, answers, 100, 500, 50);
        int calls = limit.calls(MILLISECONDS.toNanos(5_000), 1_000, false, MILLISECONDS.toNanos(100));
        assertEquals(isLimited, calls < Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"10000, 16, false", "10001, 16, true", "10001, 15, false"})
    void aBacklogIsShedAfterALongSilence(long silentMillis, int open, boolean isShed) {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        long now = MILLISECONDS.toNanos(silentMillis);
        long timeout = MILLISECONDS.toNanos(5_000);
        limit.timedOut(timeout, now - timeout, open, false, now);
        assertEquals(isShed, limit.isShedding(now));
    }

    /** The latency rises from 1 to 100 ms, and later a call with 200 ms times out. */
    @ParameterizedTest
    @CsvSource({"1, true", "60, false"})
    void aLatencyThatHasBecomeUsualIsNoReasonToShed(int slowSeconds, boolean isShed) {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        long now = 0;
        for (int call = 0; call < 100 + 100 * slowSeconds; call++) {
            now += MILLISECONDS.toNanos(10);
            long begun = now - MILLISECONDS.toNanos(call < 100 ? 1 : 100);
            limit.served(begun, begun, now);
        }
        long timeout = MILLISECONDS.toNanos(200);
        limit.timedOut(timeout, now - timeout, 100, false, now);
        assertEquals(isShed, limit.isShedding(now));
    }

    @Test
    void aLargeBatchIsForgottenGradually() {
        AdaptiveLimit limit = new AdaptiveLimit(CallKind.SEND, 0);
        for (long second = 1; second <= 12; second++) {
            answer(limit, second == 1 ? 100 : 10, 1_000 * second, 1_000, 1_000);
        }
        // Three batches of 100 calls, less 2 % for each of ten periods, and the headroom.
        assertEquals(249, limit.calls(MILLISECONDS.toNanos(5_000), 10_000, true, MILLISECONDS.toNanos(12_000)));
    }

    @ParameterizedTest
    @CsvSource({"SEND, false", "WRITE, false", "READ, true", "LOOKUP, true"})
    void readsAndLookupsAreShedSoonerBecauseALoadMayFollow(CallKind kind, boolean isShed) {
        AdaptiveLimit limit = new AdaptiveLimit(kind, 0);
        long timeout = MILLISECONDS.toNanos(5_000);
        long flight = MILLISECONDS.toNanos(500);
        limit.timedOut(timeout, timeout - flight, 10_000, true, timeout);
        assertEquals(isShed, limit.sheds(timeout, 3 * flight, timeout));
    }
}
