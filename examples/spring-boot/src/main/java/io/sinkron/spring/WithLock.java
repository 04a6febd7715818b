package io.sinkron.spring;

import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a method of a bean under a lock of the cluster.
 *
 * <pre>
 * &#64;WithLock(value = "'account/' + #p0", maxWait = "30s")
 * &#64;Transactional
 * public void credit(String account, long cents) { … }
 * </pre>
 *
 * <ul>
 * <li>The lock is taken before the method's transaction begins, and released after it has ended. Within a caller's
 *     transaction it is held until the transaction ends.
 * <li>If the lock is lost, the call fails with {@link NotHolderException}, and its transaction rolls back. The lock is
 *     checked after the flush, directly before the commit; only a fencing token covers the commit itself.
 * <li>A method that returns a {@link CompletionStage} holds the lock until the stage completes. Its caller's thread
 *     waits for the lock, and each call is an owner of its own. Other methods are re-entrant for their thread.
 * <li>As with {@code @Transactional}, a call from within the same bean acquires no lock.
 * </ul>
 *
 * @see CurrentLock
 */
@NullMarked
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface WithLock {
    /**
     * Names the lock: a plain name such as {@code orders}, or a SpEL expression such as {@code 'account/' + #p0}. An
     * expression has the arguments as {@code #p0} and, if compiled with {@code -parameters}, by name, and beans as
     * {@code @name}. Placeholders and <code>#{…}</code> are resolved first, and only once. A call fails with
     * {@link IllegalArgumentException} if its name would contain an object that has no {@code toString()}.
     *
     * @return the name or the expression
     */
    String value();

    /** {@return whether the method excludes all other holders, or only exclusive ones} */
    LockMode mode() default LockMode.EXCLUSIVE;

    /**
     * Bounds the wait for the lock; then the call fails with {@link LockTimeoutException}.
     *
     * @return 0 to 10 minutes, such as {@code 500ms}, or a placeholder
     */
    String maxWait() default "10s";
}
