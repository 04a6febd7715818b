package io.sinkron.service.queue;

import io.sinkron.machine.queue.QueueTable;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueOp.Place;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the ready messages of a dead-letter queue in the order of their arrival, which is the order of each group. The
 * caller makes the reads, and the scan keeps no bodies. Not thread-safe.
 */
@NullMarked
abstract class DeadLetterScan {
    /**
     * A message that was found.
     *
     * @param origin the queue in which it died; empty if it names none
     */
    record Letter(String id, long arrivalMillis, String origin) {
        /** The ids of Sinkron's own stores order the arrivals within one millisecond. */
        static final Comparator<Letter> OLDEST_FIRST = Comparator.comparingLong(Letter::arrivalMillis)
                .thenComparingLong(letter -> QueueTable.sequenceOf(letter.id()));

        static Letter of(Delivery message) {
            return new Letter(
                    message.id(),
                    message.enqueuedAtMillis(),
                    message.headers().getOrDefault(QueueTable.DEAD_QUEUE, ""));
        }
    }

    /** Returns a scan for the messages with these ids, or for the {@code ready} oldest ones if there are no ids. */
    static DeadLetterScan of(List<String> ids, long ready) {
        return ids.isEmpty() ? new All(ready) : new Named(ids);
    }

    /** Returns the read that must be made before the next message is known, if any. */
    abstract Optional<QueueOp.Peek> nextRead();

    /** Takes the answer to {@link #nextRead}. */
    abstract void add(QueueAnswer.Peeked page);

    /** Removes the next message. Returns empty at the end of the scan, or if a read must be made first. */
    abstract Optional<Letter> poll();

    private static QueueOp.Peek after(Place place) {
        return new QueueOp.Peek(MessageState.READY, Optional.of(place), QueueOp.Redrive.MAX_STEP);
    }

    /**
     * Finds a number of the oldest messages. A peek sorts by priority first, and a group may mix priorities. So the scan
     * reads each priority separately, holds at most one page of each, and merges them.
     */
    private static final class All extends DeadLetterScan {
        private static final int TOP_PRIORITY = 9;

        private final List<Deque<Letter>> pages = new ArrayList<>();

        /** Where the next page of each rank begins; empty if there is none. */
        private final List<Optional<Place>> places = new ArrayList<>();

        private long left;

        All(long count) {
            left = count;
            for (int rank = 0; rank <= TOP_PRIORITY; rank++) {
                pages.add(new ArrayDeque<>());
                places.add(Optional.of(new Place(rank, 0)));
            }
        }

        private Optional<Place> unread() {
            return places.stream()
                    .flatMap(Optional::stream)
                    .filter(place -> pages.get((int) place.rank()).isEmpty())
                    .findFirst();
        }

        @Override
        Optional<QueueOp.Peek> nextRead() {
            return left == 0 ? Optional.empty() : unread().map(DeadLetterScan::after);
        }

        @Override
        void add(QueueAnswer.Peeked page) {
            int rank = (int) unread().orElseThrow().rank();
            int nextRank = page.next().isEmpty() ? TOP_PRIORITY + 1 : rank;
            for (Delivery message : page.messages()) {
                if (TOP_PRIORITY - message.priority() > rank) {
                    nextRank = TOP_PRIORITY - message.priority();
                    break;
                }
                pages.get(rank).add(Letter.of(message));
            }
            places.set(rank, page.next());
            // The page has passed the ends of these ranks.
            for (int passed = rank; passed < nextRank; passed++) {
                places.set(passed, Optional.empty());
            }
        }

        @Override
        Optional<Letter> poll() {
            if (left == 0 || unread().isPresent()) {
                return Optional.empty();
            }
            Optional<Letter> oldest = pages.stream()
                    .filter(page -> !page.isEmpty())
                    .min(Comparator.comparing(Deque::element, Letter.OLDEST_FIRST))
                    .map(Deque::remove);
            left = oldest.isPresent() ? left - 1 : 0;
            return oldest;
        }
    }

    /** Finds the messages with given ids. It reads until it has them all, or the queue ends. */
    private static final class Named extends DeadLetterScan {
        private final Set<String> missing;
        private final List<Letter> found = new ArrayList<>();
        private Optional<Place> place = Optional.of(new Place(0, 0));

        Named(List<String> ids) {
            missing = new HashSet<>(ids);
        }

        @Override
        Optional<QueueOp.Peek> nextRead() {
            return missing.isEmpty() ? Optional.empty() : place.map(DeadLetterScan::after);
        }

        @Override
        void add(QueueAnswer.Peeked page) {
            for (Delivery message : page.messages()) {
                if (missing.remove(message.id())) {
                    found.add(Letter.of(message));
                }
            }
            found.sort(Letter.OLDEST_FIRST);
            place = page.next();
        }

        @Override
        Optional<Letter> poll() {
            return found.isEmpty() || nextRead().isPresent() ? Optional.empty() : Optional.of(found.remove(0));
        }
    }
}
