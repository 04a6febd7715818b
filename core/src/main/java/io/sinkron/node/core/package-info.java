/**
 * Combines the components of a member into one deterministic state machine, {@link io.sinkron.node.core.Node}, and
 * completes the calls that are made to it.
 */
package io.sinkron.node.core;
