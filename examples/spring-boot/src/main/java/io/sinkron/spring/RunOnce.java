package io.sinkron.spring;

import io.sinkron.lock.LockOperations;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.jspecify.annotations.NullMarked;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Runs a {@link Scheduled} method at one instance of the application for each tick of its schedule.
 *
 * <pre>
 * &#64;Scheduled(cron = "0 0 3 * * *", zone = "UTC")
 * &#64;RunOnce("report")
 * public void report() { … }
 * </pre>
 *
 * <p>A <em>tick</em> is a scheduled time of the job. With {@code cron}, the ticks are the times that the expression
 * matches. With {@code fixedRate} or {@code fixedDelay}, each interval of that length since 1970 is a tick. A call
 * belongs to the latest tick that is due, even if the scheduler is late or the application calls the method itself. The
 * call does nothing if that tick or a later one has begun, or while the job is still running for an earlier tick. A
 * tick whose job fails is not repeated, but Spring's {@code @Retryable} makes its attempts within the tick. For a job
 * that must finish, set {@link #untilDone}.
 *
 * <p>A call waits up to a minute for a cluster that is unavailable. It skips a tick that is more than five minutes
 * ahead of the members' wall clocks. Each run and each skip is logged under this annotation's name, and counted by the
 * observation {@code sinkron.job}. A failed attempt, or a tick that is given up, raises the finding {@code job-failed}
 * at that instance. The finding ends after 15 minutes, when a run succeeds there, or when another instance finishes the
 * tick for which this instance is waiting.
 *
 * <p>The observation's tag {@code outcome} has these values:
 *
 * <ul>
 * <li>{@code ran}, {@code failed}: the method returned, or threw.
 * <li>{@code stopped}: a shutdown ended the run, or the wait for the job's lock.
 * <li>{@code taken}: another call has claimed this tick or a later one, or the job is paused.
 * <li>{@code busy}: an earlier run was still in progress.
 * <li>{@code ahead}: this machine's clock is too far ahead of the members'.
 * <li>{@code unavailable}: the cluster refused the call, or was unavailable for a minute. The call throws.
 * </ul>
 *
 * <p>Operators can see, pause and rerun the job through {@link io.sinkron.lock.JobAdministration}. A rerun calls the
 * method on its scheduler, and repeats the latest tick.
 *
 * <p>The method may return a {@code Mono}, a {@code Flux} or a Kotlin {@code Flow}, or be a suspending function without
 * a result. Each subscription is then a call, which waits for the lock and for the result on a thread of its own.
 * Emitted values are ignored. While an instance has a call in progress, its further calls of that job are skipped. A
 * cancel counts as an interrupt. At the shutdown Spring cancels a reactive {@code cron} or {@code fixedRate} job
 * without waiting for it, so its tick is finished only if {@link #untilDone} is set. The lock is in
 * {@link ReactiveCurrentLock}, and transactions within the job keep and check it as they do for {@link WithLock}.
 *
 * @see LockOperations#runOnce(String, long, Consumer)
 * @see CurrentLock
 */
@NullMarked
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface RunOnce {
    /**
     * Names the job and its lock.
     *
     * @return a name, a placeholder or a <code>#{…}</code> expression; by default the fully qualified class name, a dot
     *     and the method name, so renaming either also renames the job
     */
    String value() default "";

    /**
     * Repeats a tick whose job throws, or whose instance dies, at this instance or another one. The job must be
     * repeatable. The calls of the other instances wait meanwhile, until the tick is done or the next one is due, so give
     * the scheduler a thread for each such job ({@code spring.task.scheduling.pool.size}).
     *
     * <p>A long job asks {@code CurrentLock.get().isStopRequested()} between its steps, which is true as soon as the
     * application begins to shut down. The job then hands the tick over by throwing an exception: the call returns, no
     * attempt is counted, and a waiting instance runs the job immediately. Exclude that exception from
     * {@code @Retryable} and its recovery. A job that the shutdown interrupts has used an attempt and is not done,
     * unless it clears the interrupt and returns. A call that only waits for the lock returns within a second of the
     * shutdown, unless its caller is another job or a {@link WithLock} method.
     *
     * <p>A starting instance takes over the job's latest tick if that has begun and not ended. It does so once it accepts
     * traffic, if scheduling is enabled and all schedules of the job are {@code cron} lines. It never makes up for a tick
     * that no instance has begun.
     *
     * <p>A cluster whose state is full has no room to record attempts. Each call then counts only its own attempts, and
     * a starting instance doesn't find the unfinished tick.
     *
     * @return whether a tick is finished only when its job has returned normally, or has used all its attempts
     * @see LockOperations#runUntilDone
     */
    boolean untilDone() default false;

    /**
     * {@return the maximum attempts at one tick with {@link #untilDone}, across all instances: 1 to 100, by default 3}
     */
    String maxAttempts() default "";

    /** {@return the pause after an attempt that threw, with {@link #untilDone}; by default {@code 10s}} */
    String retryDelay() default "";
}
