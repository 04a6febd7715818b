/**
 * What the starter's caches, locks and queues have in common. This package is internal, and any class here may change
 * in any release.
 */
@NullMarked
package io.sinkron.spring.support;

import org.jspecify.annotations.NullMarked;
