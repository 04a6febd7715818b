/** Manages the cluster's membership, leases and sessions, on both the member's side and the leader's side. */
package io.sinkron.node.group;
