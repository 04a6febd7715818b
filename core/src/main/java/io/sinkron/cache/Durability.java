package io.sinkron.cache;

/**
 * The moment at which a write is answered.
 *
 * <p>A member waits up to a second before it saves a write if the key is new, if the key is written more than twice a
 * second, or if the member replaces more than 100 values or 800 KB a second. A bulk import or an outage of Redis delays
 * the save further.
 *
 * <p>If you shut down a whole cluster of more than three members, it may report {@code cache-lost-writes} and discard its
 * loaded values, although no write was lost. A member that can't hand over its work within its shutdown time, for
 * example because its disk is very slow, counts as failed.
 */
public enum Durability {
    /** When a second node holds the value too; survives the loss of any one node. The usual default. */
    BACKED_UP,
    /** When main memory has it. The default for {@link Counters}, and for the values that a cache with a {@link CacheWriter} can't load again. */
    WRITE_THROUGH,
    /**
     * At once; lost if this node dies or loses its lease before it is written back, which takes longer on a slow disk.
     * Other nodes see it only after main memory has it.
     */
    WRITE_BACK
}
