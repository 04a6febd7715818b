package io.sinkron.spring.job;

import io.sinkron.spring.reactive.ResultKind;
import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A bean's {@code @RunOnce} method.
 *
 * @param name the job's name, including the namespace
 * @param schedules its enabled schedules; at least one
 */
@NullMarked
public record JobMethod(String name, Object bean, Method method, ResultKind kind, List<JobTimes> schedules) {
    long tick(long nowMillis) {
        return JobTimes.tickOf(schedules, nowMillis);
    }
}
