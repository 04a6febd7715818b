package io.sinkron.machine.client;

import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * A local signal that data is moving on a connection, although no complete message has arrived. It shows that the other
 * end is alive during a slow transfer. The runtime passes it to the node like a message, but it is never sent.
 */
@NullMarked
public record BytesFlow() implements Message {}
