/** The replicated state, which is the same on every member, and its snapshots. */
package io.sinkron.node.state;
