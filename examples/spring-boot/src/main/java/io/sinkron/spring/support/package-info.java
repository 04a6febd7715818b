/**
 * Code that the caches, locks and queues of Sinkron's Spring Boot starter share. This package is internal, and any
 * class here may change in any release.
 */
@NullMarked
package io.sinkron.spring.support;

import org.jspecify.annotations.NullMarked;
