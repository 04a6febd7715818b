/**
 * Shared parts of the tests: nodes on loopback, a client that checks every answer against the specification, raw sockets, server processes.
 */
package io.sinkron.examples.testkit;
