/**
 * Admission control: decides when a call made in this process starts, and refuses calls that the cluster could not
 * finish in time.
 */
package io.sinkron.node.entrance;
