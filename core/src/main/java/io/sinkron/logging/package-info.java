/**
 * Keeps the application's logging backend from stalling a node. An appender is the application's code, and may block
 * for any time, for example when nobody reads the process's output. Not part of the API.
 */
@NullMarked
package io.sinkron.logging;

import org.jspecify.annotations.NullMarked;
