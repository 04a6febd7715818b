/**
 * The schedules, records and extra calls of the starter's jobs. This package is internal, and any class here may change
 * in any release.
 */
@NullMarked
package io.sinkron.spring.job;

import org.jspecify.annotations.NullMarked;
