package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.scheduling.annotation.Scheduled;

/** Which calls of a blocking job may wait for its lock when the scheduler overlaps them. */
class CallsInProgressTest {
    private final CallsInProgress calls = new CallsInProgress();

    static class Daily {
        @Scheduled(cron = "0 0 6 * * *")
        @RunOnce
        void run() {}
    }

    static class TwiceDaily {
        @Scheduled(cron = "0 0 6 * * *")
        @Scheduled(cron = "0 0 18 * * *")
        @RunOnce
        void run() {}
    }

    private static ScheduledJob job(Class<?> bean) {
        AttributeResolver resolver = new AttributeResolver(new StandardEnvironment(), new DefaultListableBeanFactory());
        return ScheduledJob.of(
                AnnotatedMethod.all(bean, RunOnce.class, resolver).iterator().next());
    }

    @Test
    void onlyACallOfAnEarlierTickMakesAJobBusy() {
        ScheduledJob job = job(Daily.class);
        assertTrue(calls.tryBegin(job, 1));
        assertTrue(calls.tryBegin(job, 1));
        calls.end(job, 1);
        assertFalse(calls.tryBegin(job, 2));
        calls.end(job, 1);
        assertTrue(calls.tryBegin(job, 2));
    }

    @Test
    void eachScheduleHasRoomForOneTick() {
        ScheduledJob job = job(TwiceDaily.class);
        assertTrue(calls.tryBegin(job, 1));
        assertTrue(calls.tryBegin(job, 1));
        assertTrue(calls.tryBegin(job, 2));
        assertFalse(calls.tryBegin(job, 3));
    }
}
