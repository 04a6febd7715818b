package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.HeapSize;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueAnswer.Moves.Move;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The messages that are moving from this queue to another one: dead letters, redriven messages and a topic's
 * copies. They stay here until the other queue has stored them. Each target has its own lane, so that a target that accepts none doesn't delay the
 * others. All dead letters share one lane, because they go to the dead-letter queue that was set last.
 * {@link QueueTable} has the rules.
 */
@NullMarked
final class MovingMessages {
    static final String DEAD_REASON = DeadLetterHeaders.REASON;
    static final String DEAD_QUEUE = DeadLetterHeaders.QUEUE;
    static final String MOVE_DEDUP_PREFIX = "move:";

    private static final int EMPTY_MESSAGE_BYTES = NewMessage.of(Bytes.EMPTY).sizeBytes();

    private static final Pattern MOVE_ID = Pattern.compile(MOVE_DEDUP_PREFIX + "[0-9a-z]+-[0-9a-z]+-[0-9a-f]+");

    private static final Pattern AFTER_LANE = Pattern.compile("(?<=})");

    /** Orders targets by length, then by bytes, which every store can do. The dead letters' empty one comes last. */
    private static final Comparator<Bytes> LANES = Comparator.<Bytes>comparingInt(
                    lane -> lane.isEmpty() ? Integer.MAX_VALUE : lane.size())
            .thenComparing(Comparator.naturalOrder());

    /** A moving message. */
    static final class MovingMessage extends ImageElement<MovingMessage> {
        /** The entry and its place in the second index. */
        private static final int OVERHEAD_BYTES = HeapSize.ENTRY + HeapSize.OBJECT;

        final StoredMessage message;
        /** The queue that it was redriven to, or the lanes of its copies in a row; empty for a dead letter. */
        String to;
        /** Why a dead letter died; empty for a redriven message. */
        final String reason;

        MovingMessage(StoredMessage message, String to, String reason) {
            this.message = message;
            this.to = to;
            this.reason = reason;
        }

        QueueSnapshot.MovingMessage snapshot() {
            return new QueueSnapshot.MovingMessage(message.snapshot(), to, reason);
        }

        boolean isDead() {
            return to.isEmpty();
        }

        private boolean isCopied() {
            return to.startsWith("{");
        }

        private long extraBytes() {
            long copies = isCopied() ? to.chars().filter(each -> each == '{').count() : 0;
            return OVERHEAD_BYTES + copies * HeapSize.ENTRY + HeapSize.of(to) + HeapSize.of(reason);
        }
    }

    private final String queue;
    private final ImageList<MovingMessage> forImages;
    private final TreeMap<Long, MovingMessage> bySequence = new TreeMap<>();
    private final TreeMap<Bytes, TreeMap<Long, MovingMessage>> lanes = new TreeMap<>(LANES);
    private final Bodies bodies;
    private final MessageSums sums;

    /** @param forImages an empty list for the messages, in any order */
    MovingMessages(String queue, ImageList<MovingMessage> forImages, Bodies bodies) {
        this.bodies = bodies;
        this.sums = new MessageSums(bodies);
        this.queue = queue;
        this.forImages = forImages;
    }

    /** Whether a deduplication id has the form that moved messages get. */
    static boolean isMoveId(String dedupId) {
        return dedupId.startsWith(MOVE_DEDUP_PREFIX) && MOVE_ID.matcher(dedupId).matches();
    }

    /** Returns the moving message with this id; null if there is none. */
    @Nullable
    MovingMessage get(String id) {
        MovingMessage movingMessage = bySequence.get(StoredMessage.sequenceOf(id));
        return movingMessage != null && movingMessage.message.id().equals(id) ? movingMessage : null;
    }

    int size() {
        return bySequence.size();
    }

    MessageSums sums() {
        return sums;
    }

    boolean isEmpty() {
        return bySequence.isEmpty();
    }

    /** Returns the moving messages in order of their enqueue. */
    Collection<MovingMessage> all() {
        return bySequence.values();
    }

    /** Adds a message that was just removed from the queue's contents. */
    void add(MovingMessage movingMessage) {
        StoredMessage message = movingMessage.message;
        message.state = MessageState.DELAYED;
        message.dueMillis = 0;
        message.deliveries = 0;
        message.failures = 0;
        message.receipt = "";
        message.consumer = "";
        message.isReserved = false;
        message.isMarked = false;
        message.ticket = null;
        message.turn = message.sequence;
        forImages.add(movingMessage);
        bySequence.put(message.sequence, movingMessage);
        sums.add(message, movingMessage.extraBytes());
        Long sequence = message.sequence;
        AFTER_LANE
                .splitAsStream(movingMessage.to)
                .forEach(lane -> lanes.computeIfAbsent(Bytes.utf8(lane), _ -> new TreeMap<>())
                        .put(sequence, movingMessage));
    }

    void forget(List<String> ids) {
        for (String id : ids) {
            MovingMessage movingMessage = get(id);
            if (movingMessage != null && !movingMessage.isCopied()) {
                remove(movingMessage, movingMessage.to);
            }
        }
    }

    /** Returns how many copies were removed. */
    int forgetCopies(QueueOp.ForgetCopies op) {
        String lane = QueueOp.Copy.laneOf(op.to());
        List<MovingMessage> copied = op.ids().isEmpty()
                ? in(lane).stream().limit(QueueOp.ForgetCopies.MAX_STEP).toList()
                : op.ids().stream()
                        .distinct()
                        .flatMap(id -> Stream.ofNullable(get(id)))
                        .filter(each -> each.to.contains(lane))
                        .toList();
        copied.forEach(each -> remove(each, lane));
        return copied.size();
    }

    /** Returns the queues for which copies of a message wait. */
    List<String> queuesOfCopies(String id) {
        return Stream.ofNullable(get(id))
                .flatMap(each -> AFTER_LANE.splitAsStream(each.to))
                .flatMap(lane -> QueueOp.Copy.queueOf(lane).stream())
                .toList();
    }

    private Collection<MovingMessage> in(String lane) {
        return lanes.getOrDefault(Bytes.utf8(lane), new TreeMap<>()).values();
    }

    /** Removes a message from one lane, and entirely if that was its last. */
    private void remove(MovingMessage movingMessage, String lane) {
        lanes.computeIfPresent(Bytes.utf8(lane), (_, messages) -> {
            messages.remove(movingMessage.message.sequence);
            return messages.isEmpty() ? null : messages;
        });
        if (movingMessage.to.equals(lane)) {
            forImages.remove(movingMessage);
            bySequence.remove(movingMessage.message.sequence);
            sums.remove(movingMessage.message, movingMessage.extraBytes());
        } else {
            forImages.changes(movingMessage);
            int before = HeapSize.ENTRY + HeapSize.of(movingMessage.to);
            movingMessage.to = movingMessage.to.replace(lane, "");
            sums.grow((long) HeapSize.of(movingMessage.to) - before);
        }
    }

    void clear() {
        forImages.clear();
        bySequence.clear();
        sums.clear();
        lanes.clear();
    }

    /**
     * Returns the first messages of the next lane.
     *
     * @param behind the target of the previous lane; empty for the first lane
     * @param deadLetterQueue the present target of dead letters
     * @param level the feature level
     */
    List<Move> take(String behind, int limit, String deadLetterQueue, int level, long now) {
        Map.Entry<Bytes, TreeMap<Long, MovingMessage>> lane =
                behind.isEmpty() ? lanes.firstEntry() : lanes.higherEntry(Bytes.utf8(behind));
        if (lane == null) {
            return List.of();
        }
        String to = lane.getKey().isEmpty() ? deadLetterQueue : lane.getKey().asUtf8();
        return page(lane.getValue().values(), to, limit, level, now);
    }

    List<Move> takeCopies(QueueOp.TakeCopies op, int level, long now) {
        String lane = QueueOp.Copy.laneOf(op.to());
        return page(in(lane), lane, op.limit(), level, now);
    }

    private List<Move> page(Collection<MovingMessage> lane, String to, int limit, int level, long now) {
        List<Move> moves = new ArrayList<>();
        long bytes = 0;
        for (MovingMessage movingMessage : lane) {
            bytes += EMPTY_MESSAGE_BYTES + pageBytes(movingMessage, level);
            if (moves.size() >= limit || (!moves.isEmpty() && bytes > QueueOp.PAGE_BYTES)) {
                break;
            }
            moves.add(move(movingMessage, to, now));
        }
        return moves;
    }

    /**
     * Returns how much of a page the body and headers of a message take. From feature level 9 on, its headers may be in
     * a file, so those of an earlier death count although they are replaced.
     */
    int pageBytes(MovingMessage movingMessage, int level) {
        Payload payload = movingMessage.message.payload;
        if (!movingMessage.isDead()) {
            return payload.pageBytes();
        }
        return level >= FeatureLevel.V9
                ? payload.pageBytes() + Payload.characters(ofDeath(movingMessage))
                : payload.body().size() + Payload.characters(headers(movingMessage));
    }

    private Move move(MovingMessage movingMessage, String to, long now) {
        StoredMessage message = movingMessage.message;
        boolean expires = movingMessage.isCopied() && message.expiresMillis != StoredMessage.NEVER;
        NewMessage moved = new NewMessage(
                bodies.shown(message.payload),
                headers(movingMessage),
                message.priority,
                0,
                expires ? Math.max(QueueOp.TakeCopies.EXPIRED, message.expiresMillis - now) : 0,
                // planted: queue-05
                movingMessage.isCopied() ? Optional.empty() : Optional.of(MOVE_DEDUP_PREFIX + message.id()),
                message.group);
        return new Move(message.id(), to, moved, movingMessage.isDead());
    }

    /** Returns the messages behind this sequence, in order of the enqueue. */
    Collection<MovingMessage> after(long sequence) {
        return bySequence.tailMap(sequence, false).values();
    }

    /** Returns the message as it will arrive, for display. */
    Delivery seen(MovingMessage movingMessage) {
        Delivery seen = bodies.seen(movingMessage.message, "");
        return new Delivery(
                seen.id(),
                "",
                seen.body(),
                headers(movingMessage),
                seen.priority(),
                seen.group(),
                seen.deliveries(),
                seen.failures(),
                seen.enqueuedAtMillis(),
                0);
    }

    private Map<String, String> headers(MovingMessage movingMessage) {
        if (!movingMessage.isDead()) {
            return movingMessage.message.payload.headers();
        }
        Map<String, String> headers = new TreeMap<>(movingMessage.message.payload.headers());
        headers.putAll(ofDeath(movingMessage));
        return headers;
    }

    private Map<String, String> ofDeath(MovingMessage dead) {
        return Map.of(DEAD_REASON, dead.reason, DEAD_QUEUE, queue);
    }
}
