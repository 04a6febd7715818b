package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.LoanMessage.Copy;
import io.sinkron.machine.cache.LoanMessage.Recall;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The copies that this member has lent to its clients. To other members they are part of this member's copy: while a
 * line is being recalled, this member performs no write of it and answers no snoop for it. That looks like a slow
 * network, so the protocol between members doesn't depend on it.
 *
 * <p>A recall ends with the client's confirmation, or with the lease that the client had <em>when the recall was
 * sent</em>. A later lease follows the recall on the connection, so the client has dropped the copy before it can use
 * that lease. For the same reason a client keeps its other copies over a gap between two leases, and a silent client is
 * waited for only once. Machine only.
 */
@NullMarked
final class Loans {
    /**
     * The longest lease of a client. A view waits for recalls, and a member that takes two seconds to install it is
     * excluded.
     */
    static final long MAX_LEASE_NANOS = 1_000_000_000L;

    /** The approximate heap of a loan. Loans may take a quarter of the table's bytes. */
    private static final int LOAN_BYTES = 160;

    private final Context context;
    private final LineTable lines;
    private final Consumer<Bytes> freed;
    private final BiConsumer<NodeId, Snoop> answer;
    private final Map<Long, Borrower> borrowers = new LinkedHashMap<>();
    /** The holders of each lent line, the line that was lent first at the beginning. */
    private final Map<Bytes, List<Borrower>> lent = new LinkedHashMap<>();

    private final Map<Bytes, Recalling> recalling = new HashMap<>();
    /** The number of the last loan or recall. */
    private long number;

    private int lentCopies;
    private int recalledCopies;
    /** The last recall that the installed view waits for, and how many copies are missing up to it. */
    private long viewRecall;

    private int viewCopies;
    private boolean isClosed;

    /** A client's connection. */
    private static final class Borrower {
        final long client;
        final Map<Bytes, Long> loans = new LinkedHashMap<>();
        final ArrayDeque<Open> recalls = new ArrayDeque<>(1);
        /** When its last lease is over. */
        long until;

        Timers.@Nullable Timer<Runnable> timer;

        Borrower(long client, long now) {
            this.client = client;
            this.until = now;
        }
    }

    /** A recall that isn't confirmed. */
    private record Open(long number, List<Bytes> keys, long until) {}

    /** A line that clients may still read, though it was recalled. */
    private static final class Recalling {
        int copies;

        @Nullable
        Waiting snoop;
    }

    private record Waiting(NodeId home, Snoop snoop) {}

    /**
     * @param freed takes the key of a line whose recall has ended
     * @param answer answers a snoop of a home
     */
    Loans(Context context, LineTable lines, Consumer<Bytes> freed, BiConsumer<NodeId, Snoop> answer) {
        this.context = context;
        this.lines = lines;
        this.freed = freed;
        this.answer = answer;
    }

    private Borrower borrower(long client) {
        return borrowers.computeIfAbsent(client, id -> new Borrower(id, context.now));
    }

    /** Grants a lease that ends no later than this member's, and returns its duration by this member's clock. */
    long renew(long client) {
        if (!context.isServing || isClosed) {
            return 0;
        }
        long nanos = Math.min(lines.leaseEnd() - context.now, MAX_LEASE_NANOS);
        Borrower borrower = borrower(client);
        if (context.now + nanos - borrower.until > 0) {
            borrower.until = context.now + nanos;
        }
        return nanos;
    }

    /** Lends a line if readers see its newest value, no write waits for it, and it has at most so many bytes. */
    Optional<Copy> lend(long client, Bytes key, int room) {
        Line line = context.isServing && !isClosed ? lines.get(key) : null;
        long maxLoans = context.options.maxBytes() / 4 / LOAN_BYTES;
        if (line == null
                || !isSettled(line)
                || line.visible.version() != line.value.version()
                || line.visible.value().size() > room
                || recalling.containsKey(key)
                || recalledCopies >= maxLoans) {
            return Optional.empty();
        }
        Borrower borrower = borrower(client);
        if (!borrower.loans.containsKey(key)) {
            if (lentCopies + recalledCopies >= maxLoans) {
                recall(lent.keySet().iterator().next());
                return Optional.empty();
            }
            lent.computeIfAbsent(line.key, first -> new ArrayList<>(1)).add(borrower);
            lentCopies++;
        }
        borrower.loans.put(line.key, ++number);
        MemoryValue value = line.visible;
        return Optional.of(new Copy(
                key,
                number,
                new MemoryValue(value.version(), value.deleted(), value.value(), value.expiresAtMillis(), List.of())));
    }

    private static boolean isSettled(Line line) {
        return line.isReadable()
                && !line.isComputing()
                && !(line.hasWaiting() && line.work().waiting.hasStores());
    }

    /** Call this after every event of a line: recalls it if this member has lost it or wants to write it. */
    void settled(Line line) {
        if (!lent.isEmpty() && !isSettled(line)) {
            recall(line.key);
        }
    }

    /** Recalls a line that is about to be written; returns whether the write must wait. */
    boolean delaysWrite(Bytes key) {
        if (!lent.isEmpty()) {
            recall(key);
        }
        // planted: client-01
        return !recalling.isEmpty() && recalling.containsKey(key);
    }

    /** Recalls a line for another member's write. Returns whether the snoop is answered later. */
    boolean defers(NodeId home, Snoop snoop) {
        // planted: client-02
        if (snoop.exclusive()) {
            recall(snoop.key());
        }
        Recalling line = recalling.get(snoop.key());
        if (line == null) {
            return false;
        }
        Waiting known = line.snoop;
        if (known == null
                || known.snoop().epoch() != snoop.epoch()
                || known.snoop().txn() < snoop.txn()) {
            line.snoop = new Waiting(home, snoop);
        }
        return true;
    }

    private void recall(Bytes key) {
        List<Borrower> holders = lent.remove(key);
        if (holders != null) {
            for (Borrower holder : holders) {
                holder.loans.remove(key);
                lentCopies--;
                context.outbox.add(new CacheEffect.ToClient(holder.client, new Recall(++number, key)));
                await(holder, List.of(key));
            }
        }
    }

    /** Recalls all lines, with one message to each client. */
    void recallAll() {
        lent.clear();
        lentCopies = 0;
        for (Borrower borrower : borrowers.values()) {
            if (!borrower.loans.isEmpty()) {
                context.outbox.add(new CacheEffect.ToClient(borrower.client, new Recall(++number, Bytes.EMPTY)));
                await(borrower, List.copyOf(borrower.loans.keySet()));
                borrower.loans.clear();
            }
        }
    }

    /** Waits for the recall with the last number, unless the client has no lease. */
    private void await(Borrower borrower, List<Bytes> keys) {
        if (context.now - borrower.until >= 0) {
            return;
        }
        borrower.recalls.add(new Open(number, keys, borrower.until));
        for (Bytes key : keys) {
            recalling.computeIfAbsent(key, first -> new Recalling()).copies++;
        }
        recalledCopies += keys.size();
        arm(borrower);
    }

    private void arm(Borrower borrower) {
        Open first = borrower.recalls.peek();
        if (first == null) {
            context.timers.cancel(borrower.timer);
            borrower.timer = null;
        } else {
            borrower.timer = context.timers.reschedule(borrower.timer, first.until(), () -> end(borrower, 0));
        }
    }

    /** Takes a client's confirmation of the recalls up to this number. */
    void recalled(long client, long upTo) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            end(borrower, upTo);
        }
    }

    /** Ends the recalls up to a number, and those whose lease is over. */
    private void end(Borrower borrower, long upTo) {
        long last = Math.min(upTo, number);
        for (Open first = borrower.recalls.peek();
                first != null && (first.number() <= last || context.now - first.until() >= 0);
                first = borrower.recalls.peek()) {
            borrower.recalls.remove();
            recalledCopies -= first.keys().size();
            viewCopies -= first.number() <= viewRecall ? first.keys().size() : 0;
            first.keys().forEach(this::cameBack);
        }
        arm(borrower);
    }

    /** This member's writes come before the snoop, as they do after a grant, so that contended writes make progress. */
    private void cameBack(Bytes key) {
        Recalling line = recalling.get(key);
        if (line != null && --line.copies == 0) {
            recalling.remove(key);
            freed.accept(key);
            Waiting waiting = line.snoop;
            if (waiting != null && waiting.snoop().epoch() == context.epoch()) {
                answer.accept(waiting.home(), waiting.snoop());
            }
        }
    }

    /** Passes on the keys of those of a client's copies that have these loans, which are in ascending order. */
    void forEachKey(long client, List<Long> loans, Consumer<Bytes> action) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            borrower.loans.forEach((key, loan) -> {
                if (Collections.binarySearch(loans, loan) >= 0) {
                    action.accept(key);
                }
            });
        }
    }

    /** Takes a copy that a client has dropped by itself. */
    void returned(long client, Bytes key, long loan) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null && borrower.loans.remove(key, loan)) {
            forget(borrower, key);
        }
    }

    private void forget(Borrower borrower, Bytes key) {
        lentCopies--;
        lent.computeIfPresent(key, (same, holders) -> holders.remove(borrower) && holders.isEmpty() ? null : holders);
    }

    /** Ends a client's lease at once, because it has dropped all copies. */
    void released(long client) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            borrower.until = context.now;
            gone(client);
            end(borrower, number);
        }
    }

    /** Forgets a client whose connection has ended. It may not know that, and read its copies until its lease ends. */
    void gone(long client) {
        Borrower borrower = borrowers.remove(client);
        if (borrower != null && !borrower.loans.isEmpty()) {
            List<Bytes> keys = List.copyOf(borrower.loans.keySet());
            borrower.loans.clear();
            keys.forEach(key -> forget(borrower, key));
            number++;
            // planted: client-03
            await(borrower, keys);
        }
    }

    /**
     * Makes the view that is being installed wait for the recalls so far. It may have lost the value of a copy that was
     * given up for it, and no snoop would announce that.
     */
    void viewInstalled() {
        viewRecall = number;
        viewCopies = recalledCopies;
    }

    /** Whether the installed view must not be reported yet. */
    boolean delaysView() {
        return viewCopies > 0;
    }

    /** Recalls all lines and lends no more, because this member is about to stop. */
    void close() {
        isClosed = true;
        recallAll();
    }

    /** Whether a client may have a copy. */
    boolean isLending() {
        return lentCopies + recalledCopies > 0;
    }
}
