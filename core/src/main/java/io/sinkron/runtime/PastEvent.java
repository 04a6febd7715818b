package io.sinkron.runtime;

import io.sinkron.cluster.NodeEvent;
import org.jspecify.annotations.NullMarked;

/** An event of a node, with its time by this machine's wall clock, in milliseconds since 1970. */
@NullMarked
public record PastEvent(long atMillis, NodeEvent event) {}
