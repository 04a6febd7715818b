/**
 * Keeps the bytes that wait in a connection on the heap. The transport and the server's HTTP API use this package; it
 * is not exported to applications.
 *
 * <p>A socket reads into direct memory and writes from it. That memory is apart from the heap, and may be scarce: the
 * images of Spring Boot's buildpacks have 10 MiB, which is less than two long messages.
 */
@NullMarked
package io.sinkron.transport.netty.memory;

import org.jspecify.annotations.NullMarked;
