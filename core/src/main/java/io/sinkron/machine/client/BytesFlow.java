package io.sinkron.machine.client;

import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/** Stands for bytes that flow on a connection and complete no message. A driver reports it; it is never sent. */
@NullMarked
public record BytesFlow() implements Message {}
