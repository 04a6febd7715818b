package io.sinkron.cache;

/**
 * Receives the changes of a {@link CoherentCache} that any node makes: each at most once, and those of one key in the
 * order of their versions. A listener that may have lost a change gets {@link CacheEvent.Missed}. An eviction from main
 * memory is a change; expiry is none, and neither is a node dropping its own copy.
 * Runs on the cache's {@linkplain CacheConfig.Builder#executor executor},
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
