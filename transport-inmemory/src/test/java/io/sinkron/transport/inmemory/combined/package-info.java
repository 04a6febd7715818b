/**
 * The features of queues, used together. A seed draws the options of queues, messages and consumers, and the calls of
 * senders and operators. The run checks the promises of queues, and that work goes on. Nodes and links don't fail
 * here; the package {@code promise} does that.
 */
package io.sinkron.transport.inmemory.combined;
