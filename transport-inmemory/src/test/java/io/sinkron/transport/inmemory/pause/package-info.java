/** The sweep of pauses: races between the real threads of a node and its application. */
package io.sinkron.transport.inmemory.pause;
