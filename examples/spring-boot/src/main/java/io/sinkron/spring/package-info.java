/**
 * Sinkron in a Spring Boot application: a node from properties, {@link io.sinkron.spring.WithLock}, {@link
 * io.sinkron.spring.RunOnce}, {@link io.sinkron.spring.QueueListener}, {@link io.sinkron.spring.QueueSender}, and a
 * cache manager.
 */
@NullMarked
package io.sinkron.spring;

import org.jspecify.annotations.NullMarked;
