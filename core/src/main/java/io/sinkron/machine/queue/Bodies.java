package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks which payloads of all queues this member has in memory, and which ones an answer still lacks. None of this is
 * replicated state. Not thread-safe.
 */
@NullMarked
public final class Bodies {
    /** The heap of a message's entry here, and of its id as a text. */
    private static final int ENTRY_BYTES = 128;

    /** The most payloads that are read ahead together. */
    private static final int MAX_AHEAD = 256;

    /** The messages whose payloads are in memory, oldest first. Those of a purged queue stay until they are evicted. */
    private final Set<StoredMessage> resident = new LinkedHashSet<>();

    private IdentityHashMap<Bytes, BodyRef> unread = new IdentityHashMap<>();
    private long residentBytes;
    private boolean isTracking;

    /** Creates the record of a member that keeps all payloads in memory, until {@link QueueTables#useFiles}. */
    public Bodies() {}

    void track() {
        isTracking = true;
    }

    /** Whether {@link QueueTables#useFiles} was called. */
    public boolean isTracking() {
        return isTracking;
    }

    void added(StoredMessage message) {
        if (!message.payload.isInMemory()) {
            message.packId();
        } else if (isTracking && resident.add(message)) {
            residentBytes += heapOf(message);
        }
    }

    void removed(StoredMessage message) {
        if (isTracking && message.payload.isInMemory() && resident.remove(message)) {
            residentBytes -= heapOf(message);
        }
    }

    private static long heapOf(StoredMessage message) {
        return ENTRY_BYTES + (long) message.payload.heapBytes();
    }

    /** Returns the heap that {@link #evict} can free. */
    public long residentBytes() {
        return residentBytes;
    }

    /**
     * Frees the memory of the oldest payloads until at most {@code keptBytes} remain, as far as they are in files.
     *
     * @return the oldest payloads that are in no file, up to {@code batchBytes}; none if enough memory is free
     */
    public List<Payload> evict(long keptBytes, long batchBytes) {
        List<Payload> unwritten = new ArrayList<>(0);
        long bytes = 0;
        for (Iterator<StoredMessage> oldest = resident.iterator(); residentBytes > keptBytes && oldest.hasNext(); ) {
            StoredMessage message = oldest.next();
            if (message.payload.isInFile()) {
                oldest.remove();
                residentBytes -= heapOf(message);
                message.payload.release();
                message.packId();
            } else if (bytes < batchBytes) {
                unwritten.add(message.payload);
                bytes += heapOf(message);
            } else {
                break;
            }
        }
        return unwritten;
    }

    /** Chooses the first of these messages to be read ahead, up to one that is in memory. */
    Ahead ahead(Iterator<StoredMessage> next, long maxBytes) {
        Ahead ahead = new Ahead();
        for (long bytes = 0; next.hasNext() && ahead.messages.size() < MAX_AHEAD; ) {
            StoredMessage message = next.next();
            bytes += heapOf(message);
            if (bytes > maxBytes || message.payload.isInMemory() || !message.payload.isInFile()) {
                break;
            }
            ahead.messages.add(message);
        }
        return ahead;
    }

    /** Payloads that return to memory before a consumer asks for them. */
    public final class Ahead {
        private final List<StoredMessage> messages = new ArrayList<>();

        private Ahead() {}

        /** Returns where the payloads are. */
        public List<BodyRef> refs() {
            return messages.stream().map(message -> message.payload.ref()).toList();
        }

        /** Takes the payloads at those places. That of a message that has gone meanwhile stays until it is evicted. */
        public void restore(Iterator<Payload> read) {
            for (StoredMessage message : messages) {
                message.payload.restore(read.next());
                added(message);
            }
        }
    }

    /** Returns a message as consumers see it, with this receipt. */
    Delivery seen(StoredMessage message, String receipt) {
        return message.seenWith(receipt, shown(message.payload));
    }

    /** Returns the body for an answer. If it is not in memory, this is a placeholder that {@link #reply} reports. */
    Bytes shown(Payload payload) {
        if (payload.isInMemory()) {
            return payload.body();
        }
        Bytes placeholder = Bytes.wrap(new byte[1]);
        unread.put(placeholder, payload.ref());
        return placeholder;
    }

    /** Returns the answers since the last call as a {@link QueueReply.Executed}, or as {@link Unread} answers. */
    public Answer reply(List<QueueAnswer> answers) {
        if (unread.isEmpty()) {
            return new QueueReply.Executed(answers);
        }
        Unread reply = new Unread(answers, unread);
        unread = new IdentityHashMap<>();
        return reply;
    }

    /**
     * Answers in which the bodies and headers of some messages must still be read from this member's files. They never
     * leave the member in this form; {@link AnswerBodies#fill} completes them.
     *
     * @param refs the place of each placeholder's payload, by the placeholder's identity; never iterated
     */
    public record Unread(List<QueueAnswer> answers, Map<Bytes, BodyRef> refs) implements Answer {
        @Override
        public String toString() {
            return "Unread" + answers;
        }
    }
}
