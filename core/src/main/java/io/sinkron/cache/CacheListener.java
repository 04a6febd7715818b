package io.sinkron.cache;

/**
 * Receives the changes of a {@link CoherentCache} that any node makes: best effort, each at most once, those of one key
 * in the order of their versions. Don't rely on getting every change: an event may be lost with a message or a node,
 * and expiry and eviction cause no events. Runs on the cache's {@linkplain CacheConfig.Builder#executor executor},
 * one event at a time; it may block there, and call the cache.
 *
 * @param <K> keys
 */
@FunctionalInterface
public interface CacheListener<K> {
    /**
     * The most events that wait for a listener. Further events are lost, and {@link CacheEvent.Missed} says how many.
     */
    int MAX_PENDING_EVENTS = 4_096;

    /**
     * Handles an event. An exception is logged, and the listener stays subscribed.
     *
     * @param event what has happened
     */
    void onEvent(CacheEvent<K> event);
}
