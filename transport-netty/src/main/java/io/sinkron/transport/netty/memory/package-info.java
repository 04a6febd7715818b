/**
 * Keeps a connection's buffered bytes on the heap. The transport and the server's HTTP API use this package; it is not
 * exported to applications.
 *
 * <p>Sockets read and write direct memory, which is separate from the heap and may be scarce. Images built with Spring
 * Boot's buildpacks allow only 10 MiB of it, which is less than two large messages.
 */
@NullMarked
package io.sinkron.transport.netty.memory;

import org.jspecify.annotations.NullMarked;
