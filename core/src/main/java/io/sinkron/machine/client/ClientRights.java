package io.sinkron.machine.client;

import io.sinkron.common.Rights;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * The rights in a restricted client's certificate, which the transport passes to the member as the first message of the
 * connection. This message has no binary form, so a client can't forge it. Immutable.
 *
 * <p>The rights are passed as a message, and not through a getter of the connection, because an application's wrapper
 * around the connection might not delegate the getter, which would give the client all rights.
 */
@NullMarked
public record ClientRights(Rights rights) implements Message {}
