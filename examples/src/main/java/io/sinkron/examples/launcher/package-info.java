/** Helper programs that the launcher script, {@code src/main/sh/sinkron}, runs internally. */
package io.sinkron.examples.launcher;
