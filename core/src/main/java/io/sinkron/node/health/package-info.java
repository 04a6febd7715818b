/**
 * Monitors a member's disk, its links to the other members, and the scheduled jobs, and reports each problem as a
 * {@code Finding}. None of this package's state is replicated.
 */
package io.sinkron.node.health;
