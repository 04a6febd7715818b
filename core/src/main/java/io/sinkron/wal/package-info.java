/**
 * The durable log. {@link io.sinkron.wal.FileLogStore} is a segmented write-ahead log over an
 * {@link io.sinkron.wal.Disk}; {@link io.sinkron.wal.FileDisk} is the real directory;
 * {@link io.sinkron.wal.VolatileLogStore} is a log in memory.
 *
 * <p>Not pure (files, one logger), but without threads or clocks: the same code runs over the simulator's disk. Depends
 * on {@code common} and {@code spi} alone. From the bottom up: {@code RecordFormat} and {@code RecordBuffer} define the
 * bytes, {@code SegmentFiles} the files, {@code SegmentWriter} writes, {@code LogRecovery} reads with its decision
 * table ({@code docs/internals/storage.md}). For a stopped node, {@link io.sinkron.wal.LogInspector} reports damage, and
 * {@link io.sinkron.wal.LogRepair} repairs it on request.
 *
 * <p>Invariants: data for which {@code sync} returned is recovered exactly, or recovery stops and names the damage;
 * later data is recovered as a prefix; truncated entries never return; reading damage changes no file; after the first
 * error nothing is written.
 */
package io.sinkron.wal;
