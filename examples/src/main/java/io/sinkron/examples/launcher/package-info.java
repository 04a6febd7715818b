/** The programs that the launcher, {@code src/main/sh/sinkron}, runs for itself. */
package io.sinkron.examples.launcher;
