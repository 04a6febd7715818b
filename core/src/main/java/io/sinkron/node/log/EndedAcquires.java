package io.sinkron.node.log;

import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/**
 * Maps the call ids of the most recently finished acquires to the sequence numbers of their commands, so that a late
 * cancellation can still find its command. The pairs are stored in blocks of primitive arrays, because as separate
 * objects they would be most of what the garbage collector has to copy.
 */
@NullMarked
final class EndedAcquires {
    private static final int BLOCK = 1_024;

    private final ArrayDeque<Block> blocks = new ArrayDeque<>();
    private final int maxBlocks;

    /**
     * A block of pairs, with its lowest and highest call id. Acquires end roughly in the order of their ids, so these
     * bounds let a search skip most blocks.
     */
    private static final class Block {
        final long[] calls = new long[BLOCK];
        final long[] sequences = new long[BLOCK];
        int size;
        long lowest = Long.MAX_VALUE;
        long highest = Long.MIN_VALUE;
    }

    /** @param kept the minimum number of recent acquires to remember */
    EndedAcquires(int kept) {
        this.maxBlocks = kept / BLOCK + 2;
    }

    void add(long call, long sequence) {
        if (blocks.isEmpty() || blocks.getLast().size == BLOCK) {
            if (blocks.size() == maxBlocks) {
                blocks.removeFirst();
            }
            blocks.add(new Block());
        }
        Block last = blocks.getLast();
        last.calls[last.size] = call;
        last.sequences[last.size++] = sequence;
        last.lowest = Math.min(last.lowest, call);
        last.highest = Math.max(last.highest, call);
    }

    /** Removes a call, and returns the sequence number of its command, or 0 if the call is unknown. */
    long remove(long call) {
        for (Block block : blocks) {
            int size = block.lowest <= call && call <= block.highest ? block.size : 0;
            for (int i = 0; i < size; i++) {
                if (block.calls[i] == call) {
                    long sequence = block.sequences[i];
                    block.sequences[i] = 0;
                    return sequence;
                }
            }
        }
        return 0;
    }
}
