/**
 * Connects a node to the replicated log: proposes commands so that each takes effect once, applies committed entries,
 * serves linearizable reads, and takes snapshots.
 */
package io.sinkron.node.log;
