/** Admission control: decides when a call of this process begins, and refuses those that the cluster has no time for. */
package io.sinkron.node.entrance;
