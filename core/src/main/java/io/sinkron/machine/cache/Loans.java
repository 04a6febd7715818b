package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Timers;
import io.sinkron.common.XxHash64;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.LoanMessage.Copy;
import io.sinkron.machine.cache.LoanMessage.Recall;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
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

    /** The approximate heap of a lent line, without its holders. Loans may take a quarter of the table's bytes. */
    private static final int LINE_BYTES = 112;

    /** After so many recalls within a period, those that no write waits for are postponed. */
    static final int PERIOD_RECALLS = 4_096;

    static final long PERIOD_NANOS = 20_000_000L;

    /** The most postponed recalls that are sent for a new view. If more remain, all copies are recalled together. */
    static final int VIEW_RECALLS = 65_536;

    private final Context context;
    private final LineTable lines;
    private final Consumer<Bytes> freed;
    private final BiConsumer<NodeId, Snoop> answer;
    private final Map<Long, Borrower> borrowers = new LinkedHashMap<>();
    /** The borrowers by their bits in {@link Lent#holders}; null where a bit is free. */
    private final List<@Nullable Borrower> byBit = new ArrayList<>();
    /** The lines with holders, the one that was lent first at the beginning. */
    private final Map<Bytes, Lent> lent = new LinkedHashMap<>();
    /** The lines that clients may still read, though they were recalled. None of them is lent meanwhile. */
    private final Map<Bytes, Lent> recalling = new HashMap<>();
    /**
     * The lent lines that this member has dropped and not yet recalled. Clearing a cache would otherwise send a message
     * for every copy in one step. Any event that must wait for such a recall begins it at once.
     */
    private final Set<Bytes> postponed = new LinkedHashSet<>();

    private final DisplacedCopies displaced;
    private Timers.@Nullable Timer<Runnable> nextPeriod;
    private long periodStart;
    private int periodRecalls;
    /** The number of the last loan or recall. */
    private long number;

    private long lentLineBytes;
    private int lentCopies;
    private int recalledCopies;
    /** The last recall that the installed view waits for, and how many copies are missing up to it. */
    private long viewRecall;

    private int viewCopies;
    private boolean isClosed;

    /** A client's connection. */
    private static final class Borrower {
        final long client;
        final int bit;
        LoanTable<Lent> loans = new LoanTable<>();
        final ArrayDeque<Open> recalls = new ArrayDeque<>(1);
        /** When its last lease is over. */
        long until;

        Timers.@Nullable Timer<Runnable> timer;

        Borrower(long client, int bit, long now) {
            this.client = client;
            this.bit = bit;
            this.until = now;
        }
    }

    /** A recall that isn't confirmed. */
    private record Open(long number, List<Lent> keys, long until) {}

    /** A line that clients may read. A key has at most one, which is in {@link #lent}, {@link #recalling} or both. */
    private static final class Lent implements LoanTable.Hashed {
        final Bytes key;
        final int hash;
        /** The borrowers that have this line in their tables; meaningless once it has left {@link Loans#lent}. */
        final BitSet holders = new BitSet();
        /** The copies whose recall is open. */
        int recalled;

        @Nullable
        Waiting snoop;

        Lent(Bytes key) {
            this.key = key;
            this.hash = (int) XxHash64.hash(key.array(), 0);
        }

        @Override
        public int hash() {
            return hash;
        }

        int bytes() {
            return LINE_BYTES + holders.size() / Byte.SIZE;
        }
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
        this.displaced = new DisplacedCopies(context);
    }

    private Borrower borrower(long client) {
        return borrowers.computeIfAbsent(client, id -> {
            if (byBit.size() == borrowers.size()) {
                byBit.add(null);
            }
            Borrower borrower = new Borrower(id, byBit.indexOf(null), context.now);
            byBit.set(borrower.bit, borrower);
            return borrower;
        });
    }

    private Borrower holder(int bit) {
        return Objects.requireNonNull(byBit.get(bit));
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
        recallIfPostponed(key);
        if (line == null
                || !isSettled(line)
                || line.visible.version() != line.value.version()
                || line.visible.value().size() > room
                || recalling.containsKey(key)) {
            return Optional.empty();
        }
        Borrower borrower = borrower(client);
        Lent copies = lent.get(key);
        if (copies == null || !copies.holders.get(borrower.bit)) {
            if (!makeRoom()) {
                return Optional.empty();
            }
            lentLineBytes -= copies == null ? 0 : copies.bytes();
            copies = lent.computeIfAbsent(line.key, Lent::new);
            copies.holders.set(borrower.bit);
            lentLineBytes += copies.bytes();
            lentCopies++;
        }
        borrower.loans.put(copies, (int) ++number);
        MemoryValue value = line.visible;
        return Optional.of(new Copy(
                key,
                number,
                new MemoryValue(value.version(), value.deleted(), value.value(), value.expiresAtMillis(), List.of())));
    }

    /** Returns whether another loan fits. If not, recalls the oldest line, unless open recalls will free enough. */
    private boolean makeRoom() {
        long most = context.options.maxBytes() / 4;
        long lentBytes = lentLineBytes + (long) LoanTable.ENTRY_BYTES * lentCopies;
        if (lentBytes + (long) LINE_BYTES * recalling.size() + (long) LoanTable.ENTRY_BYTES * recalledCopies < most) {
            return true;
        }
        if (lentBytes > most - most / 8) {
            Lent oldest = lent.values().iterator().next();
            countDisplaced(oldest, CopyLimit.BYTES);
            recall(oldest.key);
        }
        return false;
    }

    private void countDisplaced(Lent line, @Nullable CopyLimit limit) {
        if (limit != null && !postponed.contains(line.key)) {
            lines.unnamed().displaced.add(line.holders.cardinality());
            line.holders.stream().forEach(bit -> displaced.add(holder(bit).client, line.key, limit));
        }
    }

    /** Takes a client's read that its own cache could not answer. */
    void missed(long client, Bytes key) {
        displaced.missed(client, key);
    }

    private static boolean isSettled(Line line) {
        return line.isReadable()
                && !line.isComputing()
                && !(line.hasWaiting() && line.work().waiting.hasStores());
    }

    /** Call this after every event of a line: recalls it if this member has lost it or wants to write it. */
    void settled(Line line) {
        Lent copies = lent.isEmpty() || isSettled(line) ? null : lent.get(line.key);
        if (copies == null) {
            return;
        }
        countDisplaced(copies, line.region.evictingFor);
        if (line.hasWaiting() || line.isComputing() || mayRecall(copies, PERIOD_RECALLS)) {
            recall(line.key);
        } else {
            postponed.add(line.key);
            awaitNextPeriod();
        }
    }

    /** Counts the recalls of a line toward the present period, unless it has had so many. */
    private boolean mayRecall(Lent line, int most) {
        if (periodRecalls == 0 || context.now - periodStart >= PERIOD_NANOS) {
            periodStart = context.now;
            periodRecalls = 0;
        }
        boolean hasRoom = periodRecalls < most;
        periodRecalls += hasRoom ? line.holders.cardinality() : 0;
        return hasRoom;
    }

    private void awaitNextPeriod() {
        nextPeriod = context.timers.reschedule(
                nextPeriod, periodStart + PERIOD_NANOS, () -> recallPostponed(PERIOD_RECALLS));
    }

    private void recallPostponed(int most) {
        while (!postponed.isEmpty()) {
            Bytes key = postponed.iterator().next();
            if (!mayRecall(Objects.requireNonNull(lent.get(key)), most)) {
                awaitNextPeriod();
                return;
            }
            recall(key);
        }
    }

    private void recallIfPostponed(Bytes key) {
        if (postponed.contains(key)) {
            recall(key);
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
        // This member will say that it has no copy, so even a reader may get the right to write.
        recallIfPostponed(snoop.key());
        Lent line = recalling.get(snoop.key());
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
        Lent line = lent.get(key);
        if (line != null) {
            List<Lent> only = List.of(line);
            for (int bit = line.holders.nextSetBit(0); bit >= 0; bit = line.holders.nextSetBit(bit)) {
                Borrower holder = holder(bit);
                holder.loans.remove(line);
                forget(holder, line);
                context.outbox.add(new CacheEffect.ToClient(holder.client, new Recall(++number, key)));
                await(holder, only);
            }
        }
    }

    /** Recalls all lines, with one message to each client. It visits only the copies of clients that have a lease. */
    void recallAll() {
        lent.clear();
        postponed.clear();
        lentLineBytes = 0;
        lentCopies = 0;
        for (Borrower borrower : borrowers.values()) {
            if (borrower.loans.size() > 0) {
                context.outbox.add(new CacheEffect.ToClient(borrower.client, new Recall(++number, Bytes.EMPTY)));
                if (context.now - borrower.until < 0) {
                    await(borrower, borrower.loans.lines(loan -> true));
                }
                borrower.loans = new LoanTable<>();
            }
        }
    }

    /** Waits for the recall with the last number, unless the client has no lease. */
    private void await(Borrower borrower, List<Lent> keys) {
        if (context.now - borrower.until >= 0) {
            return;
        }
        borrower.recalls.add(new Open(number, keys, borrower.until));
        for (Lent line : keys) {
            if (line.recalled++ == 0) {
                recalling.put(line.key, line);
            }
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
    private void cameBack(Lent line) {
        if (--line.recalled == 0) {
            Waiting waiting = line.snoop;
            line.snoop = null;
            recalling.remove(line.key);
            freed.accept(line.key);
            if (waiting != null && waiting.snoop().epoch() == context.epoch()) {
                answer.accept(waiting.home(), waiting.snoop());
            }
        }
    }

    /** Passes on the keys of those of a client's copies that have these loans, or loans with the same low 32 bits. */
    void forEachKey(long client, List<Long> loans, Consumer<Bytes> action) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            int[] used = loans.stream().mapToInt(Long::intValue).sorted().toArray();
            borrower.loans.lines(loan -> Arrays.binarySearch(used, loan) >= 0).forEach(line -> action.accept(line.key));
        }
    }

    /**
     * Takes a copy that a client has dropped by itself. A loan that is 2³² numbers old can't be told from a later one
     * of the same line, so it stays until it is recalled.
     */
    void returned(long client, Bytes key, long loan) {
        Borrower borrower = borrowers.get(client);
        Lent line = (number - loan) >>> Integer.SIZE == 0 ? lent.get(key) : null;
        if (borrower != null && line != null && borrower.loans.contains(line, (int) loan)) {
            borrower.loans.remove(line);
            forget(borrower, line);
        }
    }

    private void forget(Borrower borrower, Lent line) {
        lentCopies--;
        line.holders.clear(borrower.bit);
        if (line.holders.isEmpty()) {
            lent.remove(line.key);
            postponed.remove(line.key);
            lentLineBytes -= line.bytes();
        }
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
        if (borrower == null) {
            return;
        }
        byBit.set(borrower.bit, null);
        if (borrower.loans.size() > 0) {
            List<Lent> keys = borrower.loans.lines(loan -> true);
            borrower.loans = new LoanTable<>();
            keys.forEach(line -> forget(borrower, line));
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
        recallPostponed(VIEW_RECALLS);
        if (!postponed.isEmpty()) {
            recallAll();
        }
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
