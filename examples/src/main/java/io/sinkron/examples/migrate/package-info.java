/**
 * {@code sinkron migrate}: turns the data of a stopped cluster from before release 0.1.0 (log format 2) into that of a
 * new cluster. {@code Migration} runs the steps. This project doesn't contain the old release's logic: the old jar
 * reads and replays its own log ({@code OldRelease}). The results are converted to the formats of release 0.1.0, which
 * never change ({@code FirstLevelImage}, {@code QueueCopy}). {@code NewCluster} then writes the data directories in
 * this release's format.
 */
package io.sinkron.examples.migrate;
