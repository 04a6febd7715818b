package io.sinkron.cache;

/** The moment at which a write is answered. */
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
