package io.sinkron.machine.client;

import io.sinkron.common.Rights;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * The rights in a limited client's certificate, which a transport passes to its member as the first message of the
 * connection. This message has no binary form, so a client can't send it. It is a message and not a method of the
 * connection, because an application's wrapper would hide such a method and so grant everything. Immutable.
 */
@NullMarked
public record ClientRights(Rights rights) implements Message {}
