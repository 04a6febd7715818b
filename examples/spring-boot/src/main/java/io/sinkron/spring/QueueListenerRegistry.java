package io.sinkron.spring;

import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.Lifecycle;

/**
 * Finds the {@link QueueListener} methods of this instance by their ids, to stop and start them. The starter provides
 * this bean.
 *
 * <pre>{@code
 * listeners.get("shipping").stop();       // returns when the running handlers have ended
 * listeners.get("shipping").start();
 * }</pre>
 *
 * <p>The messages of a stopped listener wait in their queue, or go to other instances. Thread-safe.
 */
@NullMarked
public interface QueueListenerRegistry {
    /** {@return the ids of all listeners, sorted} */
    Set<String> ids();

    /**
     * Returns a listener. If you start it while the application is still starting, it begins together with the other
     * listeners. If you stop it, it stays stopped even when the application context is stopped and started again.
     *
     * @param id see {@link QueueListener#id}
     * @return the listener; its {@code start} and {@code stop} may be repeated
     * @throws IllegalArgumentException if no listener has this id
     */
    Lifecycle get(String id);
}
