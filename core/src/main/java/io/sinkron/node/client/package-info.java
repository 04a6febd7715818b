/**
 * The state machine of a client, {@link io.sinkron.node.client.ClientNode}. A client stores no log and serves no queues
 * or cache keys. It makes its calls through one member at a time.
 */
package io.sinkron.node.client;
