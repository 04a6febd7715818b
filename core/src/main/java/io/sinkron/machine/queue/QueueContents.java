package io.sinkron.machine.queue;

import static io.sinkron.queue.MessageState.DELAYED;
import static io.sinkron.queue.MessageState.IN_FLIGHT;
import static io.sinkron.queue.MessageState.READY;

import io.sinkron.Bytes;
import io.sinkron.common.HeapSize;
import io.sinkron.common.Limits;
import io.sinkron.common.MessageBytes;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueAnswer.Moves.Move;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueOp.Place;
import io.sinkron.spi.VersionTicket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The messages of one queue, each in exactly one state, with an index for every kind of lookup. A change of state costs
 * O(log n), and so does finding the first message of an order.
 *
 * <p>A ready message is either <em>offered</em> (it may be delivered) or <em>held back</em> by its group. Only the
 * first message of a group is offered, where delayed and in-flight ones count too, and only while no message of the
 * group is in flight.
 */
final class QueueContents {
    private static final class Group {
        TreeSet<StoredMessage> members;
        int inFlight;
        StoredMessage offered;

        /** At most one that is in flight, and one that isn't. */
        List<StoredMessage> versions = List.of();

        Group(Comparator<StoredMessage> order) {
            members = new TreeSet<>(order);
        }
    }

    /** The most messages for which an emptied queue keeps its hash tables, which never shrink. */
    private static final int MAX_KEPT_CAPACITY = 32;

    private Map<String, StoredMessage> byId = new HashMap<>();
    private boolean hasGrown;
    private Map<String, String> lastHeaders = Map.of();

    /** In order of the enqueue, as sequences only grow. */
    private final ImageList<StoredMessage> inOrder;

    private final TreeSet<StoredMessage> offered = new TreeSet<>(StoredMessage.BY_PLACE);
    private final TreeSet<StoredMessage> heldBack = new TreeSet<>(StoredMessage.BY_PLACE);
    private final TreeSet<StoredMessage> delayed = new TreeSet<>(StoredMessage.BY_DUE);
    private final TreeSet<StoredMessage> inFlight = new TreeSet<>(StoredMessage.BY_DUE);

    /** Ready and delayed messages that expire; in-flight ones are not taken from their consumer. */
    private final TreeSet<StoredMessage> expiring = new TreeSet<>(StoredMessage.BY_EXPIRY);

    private Map<String, Group> groups = new HashMap<>();
    private final Map<String, TreeSet<StoredMessage>> byConsumer = new HashMap<>();

    /** @param inOrder an empty list that keeps the messages in order of their enqueue */
    QueueContents(ImageList<StoredMessage> inOrder) {
        this.inOrder = inOrder;
    }

    private long bytes;
    private long countedBytes;
    private Comparator<StoredMessage> orderInGroups = StoredMessage.BY_PLACE;

    /** The last sequence that a message or a turn has taken. */
    private long sequence;

    /** How many sequences were taken as turns. */
    private long turns;

    /** Keeps each group in the order of its sends from now on, instead of the order of the places. O(n log n) once. */
    void orderGroupsBySends() {
        if (orderInGroups == StoredMessage.BY_SEQUENCE) {
            return;
        }
        orderInGroups = StoredMessage.BY_SEQUENCE;
        for (Group group : groups.values()) {
            TreeSet<StoredMessage> members = group.members;
            group.members = new TreeSet<>(orderInGroups);
            group.members.addAll(members);
            offerFirstOf(group);
        }
    }

    /** Returns the last sequence that a message or a turn has taken. */
    long sequence() {
        return sequence;
    }

    /** Returns how many sequences were taken as turns. */
    long turns() {
        return turns;
    }

    /** Takes the sequence of a new message. */
    long nextSequence() {
        return ++sequence;
    }

    /** Sets the counters, for a queue that is loaded or dropped. */
    void restore(long lastSequence, long takenTurns) {
        sequence = lastSequence;
        turns = takenTurns;
    }

    /** Returns the version of a group that is ready or delayed; null for none. */
    StoredMessage waitingVersion(String name) {
        Group group = groups.get(name);
        return group == null
                ? null
                : group.versions.stream()
                        .filter(version -> version.state != IN_FLIGHT)
                        .findFirst()
                        .orElse(null);
    }

    /** Whether a group has a version with a higher ticket. */
    boolean hasVersionAbove(String name, VersionTicket ticket) {
        Group group = groups.get(name);
        // planted: stall-04
        return group != null && group.versions.stream().anyMatch(version -> version.ticket.isAbove(ticket));
    }

    /** Whether the group of a version has a message that is no version. */
    boolean hasPlainMember(StoredMessage version) {
        Group group = groupOf(version);
        return group.members.size() > group.versions.size();
    }

    /** Whether a message is a version, and its group has a later one. */
    boolean isReplaced(StoredMessage message) {
        return message.isVersion() && groupOf(message).versions.stream().anyMatch(v -> v.sequence > message.sequence);
    }

    /** Returns how much the messages count towards the queue's bound of bytes. */
    long countedBytes() {
        return countedBytes;
    }

    int size() {
        return byId.size();
    }

    /** Returns the heap that the messages occupy. */
    long bytes() {
        return bytes;
    }

    int readyCount() {
        return offered.size() + heldBack.size();
    }

    int offeredCount() {
        return offered.size();
    }

    int delayedCount() {
        return delayed.size();
    }

    int inFlightCount() {
        return inFlight.size();
    }

    /** Returns the message with this id; null if there is none. */
    StoredMessage get(String id) {
        return byId.get(id);
    }

    /** Returns all messages in order of their enqueue. */
    Iterable<StoredMessage> all() {
        return inOrder;
    }

    /** Returns the oldest message; null for an empty queue. */
    StoredMessage oldest() {
        return inOrder.first();
    }

    /** Returns the next message to deliver; null if none may be delivered. */
    StoredMessage firstOffered() {
        return first(offered);
    }

    /** Returns the delayed message that is due first; null for none. */
    StoredMessage firstDelayed() {
        return first(delayed);
    }

    /** Returns the delivery that ends first; null for none. */
    StoredMessage firstInFlight() {
        return first(inFlight);
    }

    /** Returns the ready or delayed message that expires first; null for none. */
    StoredMessage firstExpiring() {
        return first(expiring);
    }

    /** Returns a copy of the deliveries that end with this consumer, in order of the enqueue. */
    List<StoredMessage> ofConsumer(String consumer) {
        TreeSet<StoredMessage> messages = byConsumer.get(consumer);
        return messages == null ? List.of() : new ArrayList<>(messages);
    }

    Set<String> consumers() {
        return byConsumer.keySet();
    }

    /** Returns a copy of the first ready messages by place, including held-back ones, up to this turn. */
    List<StoredMessage> readyThrough(long turn, int limit) {
        List<StoredMessage> first = new ArrayList<>();
        Iterator<StoredMessage> ready = after(READY, Optional.empty());
        while (first.size() < limit && ready.hasNext()) {
            StoredMessage next = ready.next();
            if (next.turn <= turn) {
                first.add(next);
            }
        }
        return first;
    }

    /** Puts the earlier ready messages of its group before each of these ready messages, and returns the first ones. */
    List<StoredMessage> withEarlierOfGroups(List<StoredMessage> ready, int limit) {
        Set<StoredMessage> first = new LinkedHashSet<>();
        Map<Group, Iterator<StoredMessage>> unseen = new HashMap<>();
        for (StoredMessage message : ready) {
            Group group = groupOf(message);
            while (first.size() < limit && !first.contains(message)) {
                StoredMessage next = group == null
                        ? message
                        : unseen.computeIfAbsent(group, g -> g.members.iterator())
                                .next();
                if (next.state == READY) {
                    first.add(next);
                }
            }
        }
        return List.copyOf(first);
    }

    /** Returns a copy of those of these messages that are ready, including held-back ones. */
    List<StoredMessage> readyOf(List<String> ids) {
        return ids.stream()
                .distinct()
                .map(byId::get)
                .filter(message -> message != null && message.state == READY)
                .toList();
    }

    /** Returns the messages of a state behind a place, in their order; valid until the next change. */
    Iterator<StoredMessage> after(MessageState state, Optional<Place> place) {
        StoredMessage from =
                place.map(behind -> StoredMessage.at(state, behind)).orElse(null);
        return switch (state) {
            case READY -> new Merge(after(offered, from), after(heldBack, from));
            case DELAYED -> after(delayed, from);
            case IN_FLIGHT -> after(inFlight, from);
        };
    }

    private static Iterator<StoredMessage> after(TreeSet<StoredMessage> set, StoredMessage from) {
        return (from == null ? set : set.tailSet(from, false)).iterator();
    }

    /**
     * Returns the headers for a new message: those of the previous one if they are equal. Dead letters gain headers even
     * in a full state, so theirs are also held compactly.
     */
    Map<String, String> shared(Map<String, String> headers) {
        if (!headers.equals(lastHeaders)) {
            lastHeaders = DeadLetterHeaders.compact(headers, lastHeaders);
        }
        return lastHeaders;
    }

    /** Adds a new message, in the state of its fields. */
    void add(StoredMessage message) {
        inOrder.add(message, message.sequence);
        byId.put(message.id, message);
        hasGrown |= byId.size() > MAX_KEPT_CAPACITY;
        bytes += message.bytes;
        countedBytes += message.countedBytes();
        Group group = null;
        if (message.group.isPresent()) {
            group = groups.computeIfAbsent(message.group.get(), name -> new Group(orderInGroups));
            group.members.add(message);
            if (message.isVersion()) {
                bytes += StoredMessage.TICKET_BYTES;
                group.versions = Stream.concat(group.versions.stream(), Stream.of(message))
                        .toList();
            }
        }
        enter(message, group);
        offerFirstOf(group);
    }

    /** Adds to a message's number of deliveries; a negative value lowers it. */
    void countDelivery(StoredMessage message, int more) {
        inOrder.changes(message);
        message.deliveries += more;
    }

    void countFailure(StoredMessage message) {
        inOrder.changes(message);
        message.failures++;
    }

    void mark(StoredMessage message, boolean isReserved, boolean isMarked) {
        inOrder.changes(message);
        message.isReserved = isReserved;
        message.isMarked = isMarked;
    }

    /** Takes the place of a message in flight. It gets the last place of its priority when it becomes ready. */
    void giveUpPlace(StoredMessage message) {
        inOrder.changes(message);
        message.turn = StoredMessage.NO_TURN;
    }

    void toReady(StoredMessage message, String keptReceipt) {
        change(message, READY, 0, keptReceipt, "");
    }

    void toDelayed(StoredMessage message, long dueMillis) {
        change(message, DELAYED, dueMillis, "", "");
    }

    void toInFlight(StoredMessage message, long untilMillis, String receipt, String consumer) {
        change(message, IN_FLIGHT, untilMillis, receipt, consumer);
    }

    void remove(StoredMessage message) {
        Group group = groupOf(message);
        leave(message, group);
        byId.remove(message.id);
        inOrder.remove(message);
        bytes -= message.bytes;
        countedBytes -= message.countedBytes();
        if (group != null) {
            group.members.remove(message);
            if (message.isVersion()) {
                bytes -= StoredMessage.TICKET_BYTES;
                group.versions = group.versions.stream()
                        .filter(other -> other != message)
                        .toList();
            }
            if (group.members.isEmpty()) {
                groups.remove(message.group.get());
            } else {
                offerFirstOf(group);
            }
        }
        if (byId.isEmpty()) {
            emptied();
        }
    }

    /** Frees what only the messages have accounted for. */
    private void emptied() {
        lastHeaders = Map.of();
        if (hasGrown) {
            byId = new HashMap<>();
            groups = new HashMap<>();
            hasGrown = false;
        }
    }

    void clear() {
        emptied();
        byId.clear();
        groups.clear();
        inOrder.clear();
        bytes = 0;
        countedBytes = 0;
        offered.clear();
        heldBack.clear();
        delayed.clear();
        inFlight.clear();
        expiring.clear();
        byConsumer.clear();
    }

    private void change(StoredMessage message, MessageState state, long dueMillis, String receipt, String consumer) {
        // planted: image-01
        inOrder.changes(message);
        Group group = groupOf(message);
        leave(message, group);
        message.state = state;
        message.dueMillis = dueMillis;
        message.receipt = receipt;
        message.consumer = consumer;
        if (state == READY && message.turn == StoredMessage.NO_TURN) {
            message.turn = ++sequence;
            turns++;
        }
        enter(message, group);
        offerFirstOf(group);
    }

    private void enter(StoredMessage message, Group group) {
        switch (message.state) {
            case READY -> (group == null ? offered : heldBack).add(message);
            case DELAYED -> delayed.add(message);
            case IN_FLIGHT -> {
                inFlight.add(message);
                if (group != null) {
                    group.inFlight++;
                }
                if (!message.consumer.isEmpty()) {
                    byConsumer
                            .computeIfAbsent(message.consumer, name -> new TreeSet<>(StoredMessage.BY_SEQUENCE))
                            .add(message);
                }
            }
        }
        if (message.expiresMillis != StoredMessage.NEVER && message.state != IN_FLIGHT) {
            expiring.add(message);
        }
    }

    private void leave(StoredMessage message, Group group) {
        switch (message.state) {
            case READY -> {
                if (group == null) {
                    offered.remove(message);
                } else if (group.offered == message) {
                    offered.remove(message);
                    group.offered = null;
                } else {
                    heldBack.remove(message);
                }
            }
            case DELAYED -> delayed.remove(message);
            case IN_FLIGHT -> {
                inFlight.remove(message);
                if (group != null) {
                    group.inFlight--;
                }
                if (!message.consumer.isEmpty()) {
                    TreeSet<StoredMessage> deliveries = byConsumer.get(message.consumer);
                    deliveries.remove(message);
                    if (deliveries.isEmpty()) {
                        byConsumer.remove(message.consumer);
                    }
                }
            }
        }
        if (message.expiresMillis != StoredMessage.NEVER && message.state != IN_FLIGHT) {
            expiring.remove(message);
        }
    }

    private void offerFirstOf(Group group) {
        if (group == null) {
            return;
        }
        StoredMessage head = group.members.first();
        StoredMessage next = group.inFlight == 0 && head.state == READY ? head : null;
        if (next == group.offered) {
            return;
        }
        if (group.offered != null) {
            offered.remove(group.offered);
            heldBack.add(group.offered);
        }
        if (next != null) {
            heldBack.remove(next);
            offered.add(next);
        }
        group.offered = next;
    }

    private Group groupOf(StoredMessage message) {
        return message.group.isEmpty() ? null : groups.get(message.group.get());
    }

    /** Merges two orders by place. */
    private static final class Merge implements Iterator<StoredMessage> {
        private final Iterator<StoredMessage> some;
        private final Iterator<StoredMessage> others;
        private StoredMessage a;
        private StoredMessage b;

        Merge(Iterator<StoredMessage> some, Iterator<StoredMessage> others) {
            this.some = some;
            this.others = others;
            this.a = nextOf(some);
            this.b = nextOf(others);
        }

        private static StoredMessage nextOf(Iterator<StoredMessage> from) {
            return from.hasNext() ? from.next() : null;
        }

        @Override
        public boolean hasNext() {
            return a != null || b != null;
        }

        @Override
        public StoredMessage next() {
            StoredMessage next;
            if (b == null || a != null && StoredMessage.BY_PLACE.compare(a, b) < 0) {
                next = a;
                a = nextOf(some);
            } else {
                next = b;
                b = nextOf(others);
            }
            return next;
        }
    }

    private static StoredMessage first(TreeSet<StoredMessage> set) {
        return set.isEmpty() ? null : set.first();
    }

    /**
     * A message of one queue. The enqueued data never changes. Only {@link QueueContents} changes the message's state,
     * because its indexes are ordered by these fields.
     */
    static final class StoredMessage extends ImageElement<StoredMessage> {
        /** The order of delivery: the higher priority, then the earlier turn. */
        static final Comparator<StoredMessage> BY_PLACE =
                (a, b) -> a.priority != b.priority ? b.priority - a.priority : Long.compare(a.turn, b.turn);

        /** The order of due times. */
        static final Comparator<StoredMessage> BY_DUE = (a, b) -> a.dueMillis != b.dueMillis
                ? Long.compare(a.dueMillis, b.dueMillis)
                : Long.compare(a.sequence, b.sequence);

        /** The order of expiry times. */
        static final Comparator<StoredMessage> BY_EXPIRY = (a, b) -> a.expiresMillis != b.expiresMillis
                ? Long.compare(a.expiresMillis, b.expiresMillis)
                : Long.compare(a.sequence, b.sequence);

        /** The order of enqueues. */
        static final Comparator<StoredMessage> BY_SEQUENCE = Comparator.comparingLong(m -> m.sequence);

        /** The expiry time of a message that never expires. */
        static final long NEVER = Long.MAX_VALUE;

        /** The turn of a postponed message until it is ready again. */
        static final long NO_TURN = 0;

        /** The message, its index entries, and the receipt of a delivery, so that a delivery needs no more heap. */
        private static final int OVERHEAD_BYTES = 340;

        /** A group's own record; counted for each of its messages, because most groups are small. */
        private static final int GROUP_BYTES = 120;

        private static final int TICKET_BYTES = 48;

        final String id;
        final long sequence;
        final Bytes body;
        final Map<String, String> headers;
        final int priority;
        final Optional<String> group;
        final long enqueuedMillis;
        final long expiresMillis;

        /** The heap that it occupies while it is stored. */
        final int bytes;

        MessageState state = MessageState.READY;

        /** When a delay or a delivery ends; 0 while ready. */
        long dueMillis;

        /** The number of deliveries. */
        int deliveries;

        /** The number of deliveries that have failed. */
        int failures;

        /**
         * The receipt of the open delivery, or of one that timed out and wasn't followed by another; empty for none.
         */
        String receipt = "";

        /** The consumer whose end returns this delivery; empty if none. */
        String consumer = "";

        /** Whether the open delivery is reserved and not confirmed. */
        boolean isReserved;

        /** Whether a reserving consumer had the message, and has not reported how its handler ended. */
        boolean isMarked;

        /** Its rank among the versions of its group; null if it is no version. Set before the message is added. */
        VersionTicket ticket;

        /**
         * Its position among the ready messages of its priority: its sequence, a later one after a postponement, or the
         * turn of the version that it has replaced.
         */
        long turn;

        StoredMessage(
                String id,
                long sequence,
                Bytes body,
                Map<String, String> headers,
                int priority,
                Optional<String> group,
                long enqueuedMillis,
                long expiresMillis) {
            this.id = id;
            this.sequence = sequence;
            this.turn = sequence;
            this.body = body;
            this.headers = headers;
            this.priority = priority;
            this.group = group;
            this.enqueuedMillis = enqueuedMillis;
            this.expiresMillis = expiresMillis;
            this.bytes = OVERHEAD_BYTES
                    + HeapSize.of(body)
                    + HeapSize.of(headers)
                    + group.map(name -> GROUP_BYTES + HeapSize.of(name)).orElse(0);
        }

        /** Returns a message with this place, to search the messages of a state. */
        static StoredMessage at(MessageState state, Place place) {
            int priority = state == MessageState.READY
                    ? Limits.MAX_PRIORITY - (int) Math.min(Limits.MAX_PRIORITY + 1, place.rank())
                    : 0;
            StoredMessage probe = new StoredMessage(
                    "", place.sequence(), Bytes.EMPTY, Map.of(), priority, Optional.empty(), 0, NEVER);
            probe.dueMillis = place.rank();
            return probe;
        }

        /** Returns its place among the messages of its state. */
        Place place() {
            return state == MessageState.READY
                    ? new Place(Limits.MAX_PRIORITY - priority, turn)
                    : new Place(dueMillis, sequence);
        }

        long countedBytes() {
            return MessageBytes.of(body, headers, group);
        }

        boolean isVersion() {
            return ticket != null;
        }

        /**
         * Whether it has a turn that no consumer has used. A key whose versions keep failing would otherwise stay first
         * in line, and starve the others.
         */
        boolean isAwaitingTurn() {
            return deliveries == 0 && !isMarked && turn != NO_TURN;
        }

        boolean isExpired(long now) {
            return now >= expiresMillis;
        }

        /** Returns the message as consumers see it, with this receipt. */
        Delivery seenWith(String shownReceipt) {
            return new Delivery(
                    id, shownReceipt, body, headers, priority, group, deliveries, failures, enqueuedMillis, dueMillis);
        }

        QueueSnapshot.Message snapshot() {
            return new QueueSnapshot.Message(
                    id,
                    sequence,
                    body,
                    headers,
                    priority,
                    group,
                    enqueuedMillis,
                    expiresMillis == NEVER ? 0 : expiresMillis,
                    state,
                    dueMillis,
                    deliveries,
                    failures,
                    receipt,
                    consumer,
                    isReserved,
                    isMarked,
                    Optional.ofNullable(ticket),
                    turn);
        }

        static StoredMessage restore(QueueSnapshot.Message m, Map<String, String> headers) {
            long expires = m.expiresMillis() == 0 ? NEVER : m.expiresMillis();
            StoredMessage message = new StoredMessage(
                    m.id(), m.sequence(), m.body(), headers, m.priority(), m.group(), m.enqueuedMillis(), expires);
            message.state = m.state();
            message.dueMillis = m.dueMillis();
            message.deliveries = m.deliveries();
            message.failures = m.failures();
            message.receipt = m.receipt();
            message.consumer = m.consumer();
            message.isReserved = m.isReserved();
            message.isMarked = m.isMarked();
            message.ticket = m.ticket().orElse(null);
            message.turn = m.turn();
            return message;
        }
    }

    /**
     * The messages that are moving from this queue to another one: dead letters and redriven messages. They stay here until
     * the other queue has stored them. Each target has its own lane, so that a target that accepts none doesn't delay the
     * others. All dead letters share one lane, because they go to the dead-letter queue that was set last.
     * {@link QueueTable} has the rules.
     */
    static final class MovingMessages {
        static final String DEAD_REASON = DeadLetterHeaders.REASON;
        static final String DEAD_QUEUE = DeadLetterHeaders.QUEUE;
        static final String MOVE_DEDUP_PREFIX = "move:";

        private static final Pattern MOVE_ID = Pattern.compile(MOVE_DEDUP_PREFIX + "[0-9a-z]+-[0-9a-z]+-[0-9a-f]+");

        /** The lane of the dead letters, behind all named lanes. */
        private static final Bytes DEAD = Bytes.EMPTY;

        /** Orders targets by length, then by bytes, which every store can do. */
        private static final Comparator<Bytes> LANES = Comparator.<Bytes>comparingInt(
                        lane -> lane.isEmpty() ? Integer.MAX_VALUE : lane.size())
                .thenComparing(Comparator.naturalOrder());

        /** A moving message. */
        static final class MovingMessage extends ImageElement<MovingMessage> {
            /** The entry and its place in the second index. */
            private static final int OVERHEAD_BYTES = HeapSize.ENTRY + HeapSize.OBJECT;

            final StoredMessage message;
            /** The queue that it was redriven to; empty for a dead letter. */
            final String to;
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

            private long bytes() {
                return OVERHEAD_BYTES + message.bytes + HeapSize.of(to) + HeapSize.of(reason);
            }
        }

        private final String queue;
        private final ImageList<MovingMessage> forImages;
        private final TreeMap<Long, MovingMessage> bySequence = new TreeMap<>();
        private final TreeMap<Bytes, TreeMap<Long, MovingMessage>> lanes = new TreeMap<>(LANES);
        private long bytes;
        private long countedBytes;

        /** @param forImages an empty list for the messages, in any order */
        MovingMessages(String queue, ImageList<MovingMessage> forImages) {
            this.queue = queue;
            this.forImages = forImages;
        }

        /** Whether a deduplication id has the form that moved messages get. */
        static boolean isMoveId(String dedupId) {
            return dedupId.startsWith(MOVE_DEDUP_PREFIX)
                    && MOVE_ID.matcher(dedupId).matches();
        }

        /** Returns the moving message with this id; null if there is none. */
        MovingMessage get(String id) {
            MovingMessage movingMessage = bySequence.get(sequenceOf(id));
            return movingMessage != null && movingMessage.message.id.equals(id) ? movingMessage : null;
        }

        int size() {
            return bySequence.size();
        }

        /** Returns the heap that the messages occupy. */
        long bytes() {
            return bytes;
        }

        /** Returns how much the messages count towards the queue's bound of bytes. */
        long countedBytes() {
            return countedBytes;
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
            bytes += movingMessage.bytes();
            countedBytes += message.countedBytes();
            lanes.computeIfAbsent(laneOf(movingMessage), lane -> new TreeMap<>())
                    .put(message.sequence, movingMessage);
        }

        private static Bytes laneOf(MovingMessage movingMessage) {
            return movingMessage.isDead() ? DEAD : Bytes.utf8(movingMessage.to);
        }

        void forget(List<String> ids) {
            for (String id : ids) {
                MovingMessage movingMessage = get(id);
                if (movingMessage != null) {
                    forImages.remove(movingMessage);
                    bySequence.remove(movingMessage.message.sequence);
                    bytes -= movingMessage.bytes();
                    countedBytes -= movingMessage.message.countedBytes();
                    TreeMap<Long, MovingMessage> lane = lanes.get(laneOf(movingMessage));
                    lane.remove(movingMessage.message.sequence);
                    if (lane.isEmpty()) {
                        lanes.remove(laneOf(movingMessage));
                    }
                }
            }
        }

        /** Returns the sequence in a message's id; 0, which no message has, for any other text. */
        static long sequenceOf(String id) {
            String[] parts = id.split("-", 3);
            try {
                return parts.length < 3 ? 0 : Long.parseLong(parts[1], Character.MAX_RADIX);
            } catch (NumberFormatException e) {
                return 0;
            }
        }

        void clear() {
            forImages.clear();
            bySequence.clear();
            bytes = 0;
            countedBytes = 0;
            lanes.clear();
        }

        /**
         * Returns the first messages of the next lane.
         *
         * @param behind the target of the previous lane; empty for the first lane
         * @param deadLetterQueue the present target of dead letters
         */
        List<Move> take(String behind, int limit, String deadLetterQueue) {
            Map.Entry<Bytes, TreeMap<Long, MovingMessage>> lane =
                    behind.isEmpty() ? lanes.firstEntry() : lanes.higherEntry(Bytes.utf8(behind));
            List<Move> moves = new ArrayList<>();
            long bytes = 0;
            if (lane != null) {
                for (MovingMessage movingMessage : lane.getValue().values()) {
                    Move move = move(movingMessage, movingMessage.isDead() ? deadLetterQueue : movingMessage.to);
                    bytes += move.message().sizeBytes();
                    if (moves.size() >= limit || !moves.isEmpty() && bytes > QueueOp.PAGE_BYTES) {
                        break;
                    }
                    moves.add(move);
                }
            }
            return moves;
        }

        private Move move(MovingMessage movingMessage, String to) {
            StoredMessage message = movingMessage.message;
            NewMessage moved = new NewMessage(
                    message.body,
                    headers(movingMessage),
                    message.priority,
                    0,
                    0,
                    // planted: queue-05
                    Optional.of(MOVE_DEDUP_PREFIX + message.id),
                    message.group);
            return new Move(message.id, to, moved, movingMessage.isDead());
        }

        /** Returns the messages behind this sequence, in order of the enqueue. */
        Collection<MovingMessage> after(long sequence) {
            return bySequence.tailMap(sequence, false).values();
        }

        /** Returns the message as it will arrive, for display. */
        Delivery seen(MovingMessage movingMessage) {
            Delivery seen = movingMessage.message.seenWith("");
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
                return movingMessage.message.headers;
            }
            Map<String, String> headers = new TreeMap<>(movingMessage.message.headers);
            headers.put(DEAD_REASON, movingMessage.reason);
            headers.put(DEAD_QUEUE, queue);
            return headers;
        }
    }
}
