/** The steps of writing a snapshot, which the machines ask for and the log performs. */
@NullMarked
package io.sinkron.snapshot;

import org.jspecify.annotations.NullMarked;
