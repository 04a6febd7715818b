package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.machine.image.ImageWalk;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Maps the deduplication ids of a queue to the ids of their messages, oldest first. Each id takes about
 * {@value #ID_BYTES} bytes of heap, whatever its length. An entry has these fields, with their sizes in bytes; the last
 * four encode the message's id:
 *
 * <pre>
 *   entry = hash(12) time(6) epoch(7) sequence(6) length of the nonce(1) nonce(8)
 * </pre>
 *
 * <p>An id is identified by the first 96 bits of its SHA-256. Among ten million kept ids, a new one is mistaken for a
 * duplicate with a probability of about 10^-22, and it is infeasible to construct a different id with the same hash as
 * a given one.
 *
 * <p>Entries are kept in blocks without spare room, and found by a hash table of their positions with linear probing.
 * An id that is left alone in its block, because its neighbours were {@linkplain #remove removed}, takes twice the usual
 * heap. Each operation costs O(1) amortized. Not thread-safe.
 */
@NullMarked
final class DeduplicationIds {
    /** The length of an entry, both in memory and in snapshots. */
    static final int ENTRY_BYTES = 40;

    /**
     * The heap counted for each id: its entry, up to 5 bytes of block overhead, and up to 14 bytes of the hash table.
     */
    static final int ID_BYTES = 60;

    /** The fixed heap of the arrays and the first block, which are allocated when the first id is added. */
    private static final int FIRST_BYTES = 160;

    private static final int TIME = 12;
    private static final int EPOCH = 18;
    private static final int SEQUENCE = 25;
    private static final int NONCE_LENGTH = 31;
    private static final int NONCE = 32;

    private static final int BLOCK_ENTRIES = 16;
    private static final int MIN_SLOTS = 8;

    private static final int[] NO_SLOTS = new int[0];
    private static final Block[] NO_BLOCKS = new Block[0];

    /**
     * Up to {@link #BLOCK_ENTRIES} consecutive entries. The array is replaced instead of modified, so that a snapshot
     * in progress can refer to it.
     */
    private static final class Block extends ImageElement<Block> {
        byte[] entries = new byte[0];

        /** The block's place in {@link #table}. */
        int index;

        /** How many entries were removed from this block, which is also the number of its first entry. */
        int removed;

        int end() {
            return removed + entries.length / ENTRY_BYTES;
        }

        /** Returns the position of an entry, as stored in the hash table. It is never 0, which denotes a free slot. */
        int position(int entry) {
            return index * BLOCK_ENTRIES + entry + 1;
        }
    }

    private final ImageList<Block> blocks;

    /** The blocks in any order, so that a position can refer to one. At least a quarter of the elements are null. */
    private Block[] table = NO_BLOCKS;

    private int blockCount;

    /** Where the search for a free element of {@link #table} continues. */
    private int cursor;

    /** The hash table. A slot holds the position of the newest entry with a given hash, or 0 if it is free. */
    private int[] slots = NO_SLOTS;

    private @Nullable Block newest;
    private @Nullable TreeMap<Long, Bytes> loading;
    private int size;

    /** @param writer writes the entries of a block, with the block's number, to the snapshot in progress */
    DeduplicationIds(ImageWalk walk, ObjLongConsumer<Bytes> writer) {
        this.blocks = new ImageList<>(walk, block -> writer.accept(Bytes.wrap(block.entries), block.number()));
    }

    /** Returns an estimate of the heap that the ids occupy. */
    long bytes() {
        return size == 0 ? 0 : FIRST_BYTES + (long) ID_BYTES * size;
    }

    /** Returns when the oldest id was stored; {@link Long#MAX_VALUE} if there is none. */
    long oldestMillis() {
        return size == 0 ? Long.MAX_VALUE : read(blocks.first().entries, TIME, EPOCH);
    }

    /**
     * Returns the id of the message that was stored with this deduplication id after {@code afterMillis}; null if there
     * is none.
     */
    @Nullable
    String messageOf(String id, long afterMillis) {
        int position = positionOf(id, afterMillis);
        if (position == 0) {
            return null;
        }
        byte[] entries = blockOf(position).entries;
        int at = offsetOf(position);
        int nonceLength = Math.min(entries[at + NONCE_LENGTH] & 0xFF, ENTRY_BYTES - NONCE);
        return Long.toString(read(entries, at + EPOCH, at + SEQUENCE), Character.MAX_RADIX) + "-"
                + Long.toString(read(entries, at + SEQUENCE, at + NONCE_LENGTH), Character.MAX_RADIX) + "-"
                + HexFormat.of().formatHex(entries, at + NONCE, at + NONCE + nonceLength);
    }

    /** Returns the position of an id that was stored after {@code afterMillis}; 0 if there is none. */
    private int positionOf(String id, long afterMillis) {
        int position = size == 0 ? 0 : slots[slotOf(hash(id), 0)];
        int at = position == 0 ? 0 : offsetOf(position);
        return position != 0 && read(blockOf(position).entries, at + TIME, at + EPOCH) > afterMillis ? position : 0;
    }

    /**
     * Adds an id as the newest entry. An older entry of the same id can no longer be found, but stays until it is the
     * oldest and is removed.
     */
    void add(String id, String messageId, long nowMillis) {
        String[] parts = messageId.split("-", 3);
        byte[] nonce = HexFormat.of().parseHex(parts[2]);
        byte[] entry = Arrays.copyOf(hash(id), ENTRY_BYTES);
        write(entry, TIME, EPOCH, nowMillis);
        write(entry, EPOCH, SEQUENCE, Long.parseLong(parts[0], Character.MAX_RADIX));
        write(entry, SEQUENCE, NONCE_LENGTH, Long.parseLong(parts[1], Character.MAX_RADIX));
        entry[NONCE_LENGTH] = (byte) nonce.length;
        System.arraycopy(nonce, 0, entry, NONCE, nonce.length);
        append(entry, 0);
    }

    private void append(byte[] source, int from) {
        Block block =
                newest == null || newest.entries.length == 0 || newest.end() == BLOCK_ENTRIES ? addBlock() : newest;
        blocks.changes(block);
        int length = block.entries.length;
        block.entries = Arrays.copyOf(block.entries, length + ENTRY_BYTES);
        System.arraycopy(source, from, block.entries, length, ENTRY_BYTES);
        size++;
        if (4L * size > 3L * slots.length) {
            index(Math.max(MIN_SLOTS, 2 * slots.length));
        } else {
            slots[slotOf(block.entries, length)] = block.position(block.end() - 1);
        }
    }

    private Block addBlock() {
        Block block = new Block();
        blocks.add(block);
        newest = block;
        register(block);
        return block;
    }

    private void register(Block block) {
        if (4L * ++blockCount > 3L * table.length) {
            table = Arrays.copyOf(table, Math.max(2, 2 * table.length));
        }
        while (table[cursor] != null) {
            cursor = (cursor + 1) % table.length;
        }
        block.index = cursor;
        table[cursor] = block;
    }

    /** Removes the oldest id. There must be one. */
    void removeOldest() {
        remove(blocks.first(), 0);
    }

    /**
     * Removes an id if it was stored after {@code afterMillis}. An expired entry must stay, because whether it can be
     * found differs between replicas.
     */
    void remove(String id, long afterMillis) {
        int position = positionOf(id, afterMillis);
        if (position != 0) {
            remove(blockOf(position), offsetOf(position));
        }
    }

    /** Removes the entry at an offset. Each earlier entry of its block gets the next position. */
    private void remove(Block block, int offset) {
        if (size == 1) {
            clear();
            return;
        }
        for (int at = offset; at >= 0; at -= ENTRY_BYTES) {
            int slot = slotOf(block.entries, at);
            if (slots[slot] == block.position(block.removed + at / ENTRY_BYTES)) {
                if (at == offset) {
                    free(slot);
                } else {
                    slots[slot]++;
                }
            }
        }
        blocks.changes(block);
        byte[] rest = Arrays.copyOfRange(block.entries, ENTRY_BYTES, block.entries.length);
        System.arraycopy(block.entries, 0, rest, 0, offset);
        block.entries = rest;
        block.removed++;
        if (rest.length == 0) {
            blocks.remove(block);
            table[block.index] = null;
            blockCount--;
        }
        size--;
        if (10L * size < 3L * slots.length && slots.length > MIN_SLOTS) {
            index(slots.length / 2);
        }
    }

    /** Removes all ids. */
    void clear() {
        blocks.clear();
        clearTable();
        slots = NO_SLOTS;
        newest = null;
        size = 0;
    }

    private void clearTable() {
        table = NO_BLOCKS;
        blockCount = 0;
        cursor = 0;
    }

    private void index(int slotCount) {
        clearTable();
        slots = new int[slotCount];
        for (Block block : blocks) {
            register(block);
            for (int entry = block.removed; entry < block.end(); entry++) {
                slots[slotOf(block.entries, (entry - block.removed) * ENTRY_BYTES)] = block.position(entry);
            }
        }
    }

    /** Returns the slot that holds the hash found at {@code source[from]}, or the free slot where that hash belongs. */
    private int slotOf(byte[] source, int from) {
        int slot = home(source, from);
        while (slots[slot] != 0) {
            int at = offsetOf(slots[slot]);
            if (Arrays.equals(blockOf(slots[slot]).entries, at, at + TIME, source, from, from + TIME)) {
                break;
            }
            slot = wrapped(slot + 1);
        }
        return slot;
    }

    /**
     * Frees a slot, and shifts later entries into the gap if a lookup would otherwise miss them (Knuth 6.4, algorithm
     * R).
     */
    private void free(int slot) {
        int gap = slot;
        for (int next = wrapped(gap + 1); slots[next] != 0; next = wrapped(next + 1)) {
            int home = home(blockOf(slots[next]).entries, offsetOf(slots[next]));
            if (wrapped(next - home) >= wrapped(next - gap)) {
                slots[gap] = slots[next];
                gap = next;
            }
        }
        slots[gap] = 0;
    }

    private int home(byte[] source, int from) {
        return wrapped((int) read(source, from, from + Integer.BYTES));
    }

    private int wrapped(int slot) {
        return slot & (slots.length - 1);
    }

    private Block blockOf(int position) {
        return table[(position - 1) / BLOCK_ENTRIES];
    }

    private int offsetOf(int position) {
        return ((position - 1) % BLOCK_ENTRIES - blockOf(position).removed) * ENTRY_BYTES;
    }

    private static byte[] hash(String id) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(id.getBytes(StandardCharsets.UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256, which Sinkron needs", e);
        }
    }

    private static long read(byte[] bytes, int from, int to) {
        long value = 0;
        for (int at = from; at < to; at++) {
            value = (value << Byte.SIZE) | (bytes[at] & 0xFF);
        }
        return value;
    }

    private static void write(byte[] bytes, int from, int to, long value) {
        for (int at = from; at < to; at++) {
            bytes[at] = (byte) (value >>> (Byte.SIZE * (to - 1 - at)));
        }
    }

    /** Returns all entries, oldest first. */
    Bytes snapshot() {
        ByteBuffer all = ByteBuffer.allocate(size * ENTRY_BYTES);
        blocks.forEach(block -> all.put(block.entries));
        return Bytes.wrap(all.array());
    }

    /** Adds the ids to the snapshot in progress. */
    void addTo(ImageWalk walk) {
        walk.add(blocks);
    }

    /**
     * Collects a block of entries from a snapshot. Blocks may come in any order; call {@link #loaded} after the last.
     */
    void load(long number, Bytes entries) {
        loading = loading == null ? new TreeMap<>() : loading;
        loading.put(number, entries);
    }

    /** Adds the blocks that {@link #load} has collected, in the order of their numbers. */
    void loaded() {
        while (loading != null && !loading.isEmpty()) {
            byte[] entries = loading.pollFirstEntry().getValue().array();
            for (int at = 0; at + ENTRY_BYTES <= entries.length; at += ENTRY_BYTES) {
                append(entries, at);
            }
        }
        loading = null;
    }
}
