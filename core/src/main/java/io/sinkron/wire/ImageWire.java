package io.sinkron.wire;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.image.ImageWalk.ImageRecord;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockRecord;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueSnapshot.QueueRecord;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.LockWire.LockSnapshotWire;
import io.sinkron.wire.QueueWire.QueueSnapshotWire;

/**
 * Encodes the records of an image of the replicated tables. The ranges of the type byte: 0 to 15 belong to the caller,
 * lock 16 to 31, queue 32 to 47, cache 48 to 63. Thread-safe.
 */
public final class ImageWire {
    /** The lowest type of these records. */
    public static final int FIRST_TYPE = 16;

    private static final int FIRST_QUEUE = 32;
    private static final int FIRST_CACHE = 48;

    private ImageWire() {}

    /** Writes the type and the record. */
    public static void write(WireWriter out, ImageRecord record) {
        if (record instanceof LockRecord lock) {
            LockSnapshotWire.write(out, lock);
        } else if (record instanceof QueueRecord queue) {
            QueueSnapshotWire.write(out, queue);
        } else if (record instanceof MemoryTable.Record memory) {
            CacheWire.writeRecord(out, memory);
        } else {
            throw new IllegalArgumentException(
                    "no codec for the record " + record.getClass().getName());
        }
    }

    /** Reads the record of this type; the type byte has been read already. */
    public static ImageRecord read(int type, WireReader in) throws MalformedMessageException {
        if (type < FIRST_QUEUE) {
            return LockSnapshotWire.read(type, in);
        } else if (type < FIRST_CACHE) {
            return QueueSnapshotWire.read(type, in);
        }
        return CacheWire.readRecord(type, in);
    }

    /**
     * Encodes the answers that the replicated state remembers, for snapshots. The ranges of the type byte: common
     * refusals 1 to 15, lock 16 to 63, queue 64 to 95, cache 96 to 127. Thread-safe.
     */
    public static final class AnswerWire {
        private static final int FIRST_QUEUE = 64;
        private static final int FIRST_CACHE = 96;

        private AnswerWire() {}

        /** Writes an answer of a replicated table, or a common refusal. */
        public static void write(WireWriter out, Answer answer) {
            if (answer instanceof LockAnswer lock) {
                LockWire.writeAnswer(out, lock);
            } else if (answer instanceof QueueReply queue) {
                QueueWire.writeAnswer(out, queue);
            } else if (answer instanceof MemoryCommand.Executed memory) {
                CacheWire.writeAnswer(out, memory);
            } else if (answer instanceof Refusal refusal) {
                RefusalWire.write(out, refusal);
            } else {
                throw new IllegalArgumentException(
                        "no codec for the answer " + answer.getClass().getName());
            }
        }

        /** Reads an answer written by {@link #write}. */
        public static Answer read(WireReader in) throws MalformedMessageException {
            int type = in.u8();
            if (type < RefusalWire.FIRST_OTHER) {
                Refusal refusal = RefusalWire.read(type, in);
                if (refusal instanceof LockAnswer) {
                    throw in.malformed("type " + type + " is for replies of a queue's owner only");
                }
                return refusal;
            }
            if (type < FIRST_QUEUE) {
                return LockWire.readAnswer(type, in);
            }
            return type < FIRST_CACHE ? QueueWire.readAnswer(type, in) : CacheWire.readAnswer(type, in);
        }
    }
}
