/**
 * Watches whether a member can work: its disk, its contact with the other members, and the scheduled jobs. The results
 * are findings. Nothing here is replicated.
 */
package io.sinkron.node.health;
