/**
 * The starter's cache manager. This package is internal: applications use Spring's {@code CacheManager} and its
 * annotations, and any class here may change in any release.
 *
 * <p>{@code ProviderChoice} decides at the start whether Sinkron provides the caches. {@code SinkronCache} is Spring's
 * interface to one cache, and {@code CacheStore} reads and writes its entries, or {@code KeptStore} if they are
 * only copies. {@code CacheKey} and {@code CacheValues} turn keys and values into what the cluster stores.
 * {@code PendingWrites} holds back the writes of a transaction. {@code CacheRoutes} connects Spring's interceptors, so
 * that each annotated call gets its own view of a cache.
 */
@NullMarked
package io.sinkron.spring.cache;

import org.jspecify.annotations.NullMarked;
