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
 * Tracks the copies of lines (cached keys) that this member has lent to clients, and <em>recalls</em> them when they
 * must no longer be read. {@link BorrowedLines} is the client's side.
 *
 * <p>To other members, the lent copies are part of this member's own copy. While a line is being recalled, this member
 * doesn't write it, and doesn't answer a {@link Snoop}, which asks it to give up the line or its right to write. That
 * delay looks like a slow network, so the protocol between members needs no rules for clients.
 *
 * <p>A client reads its copies only while it has a lease. A recall is complete when the client confirms it, or when the
 * client's lease expires. Only the lease that the client had <em>when the recall was sent</em> counts: a later lease
 * arrives after the recall, when the copy is already dropped. A client may therefore keep its other copies from one
 * lease to the next. While it has no lease, it isn't waited for, so an unresponsive client delays writes only once. Not
 * thread-safe.
 */
@NullMarked
final class Loans {
    /**
     * The maximum duration of a client's lease. It must be short, because a member waits for its recalls before it
     * confirms a new view (set of members), and is excluded if that takes two seconds.
     */
    static final long MAX_LEASE_NANOS = 1_000_000_000L;

    /**
     * The approximate heap used to track a lent line, not counting its holders. All loans together may use a quarter of
     * {@link CacheOptions#maxBytes}.
     */
    private static final int LINE_BYTES = 112;

    /**
     * The number of recalls per {@link #PERIOD_NANOS} after which further ones are {@link #postponed}. The limit
     * applies only to lines that this member has dropped and that no call is waiting for.
     */
    static final int PERIOD_RECALLS = 4_096;

    static final long PERIOD_NANOS = 20_000_000L;

    /**
     * The higher limit that replaces {@link #PERIOD_RECALLS} when the members change. If recalls are still postponed
     * once it is reached, {@link #recallAll} is used.
     */
    static final int VIEW_RECALLS = 65_536;

    private final Context context;
    private final LineTable lines;
    private final Consumer<Bytes> freed;
    private final BiConsumer<NodeId, Snoop> answer;
    private final Map<Long, Borrower> borrowers = new LinkedHashMap<>();
    /** The borrowers, indexed by their bit positions in {@link Lent#holders}; null where a bit is free. */
    private final List<@Nullable Borrower> byBit = new ArrayList<>();
    /** The lines that are lent to at least one client, in the order in which they were first lent. */
    private final Map<Bytes, Lent> lent = new LinkedHashMap<>();
    /**
     * The lines whose recall is not complete, so that clients may still read them. They aren't lent again meanwhile.
     */
    private final Map<Bytes, Lent> recalling = new HashMap<>();
    /**
     * The lent lines that this member has dropped but not yet recalled. Recalls are spread over time, because clearing
     * a cache would otherwise send a message for every copy at once. An event that has to wait for a postponed recall
     * starts it immediately.
     */
    private final Set<Bytes> postponed = new LinkedHashSet<>();

    private final DisplacedCopies displaced;
    private Timers.@Nullable Timer<Runnable> nextPeriod;
    private long periodStart;
    private int periodRecalls;
    /** The sequence number of the latest loan or recall. Both kinds share one sequence. */
    private long number;

    private long lentLineBytes;
    private int lentCopies;
    private int recalledCopies;
    /**
     * The number of the last loan or recall before the latest change of the members. The new view waits for all recalls
     * up to this number, and {@link #viewCopies} counts their outstanding copies.
     */
    private long viewRecall;

    private int viewCopies;
    private boolean isClosed;

    /** The loans, open recalls and lease of one client connection. */
    private static final class Borrower {
        final long client;
        final int bit;
        LoanTable<Lent> loans = new LoanTable<>();
        final ArrayDeque<Open> recalls = new ArrayDeque<>(1);
        /** The time when the client's latest lease expires. */
        long until;

        Timers.@Nullable Timer<Runnable> timer;

        Borrower(long client, int bit, long now) {
            this.client = client;
            this.bit = bit;
            this.until = now;
        }
    }

    /**
     * An unconfirmed recall. This member stops waiting for it at {@code until}, when the lease that the client had at
     * the time of the recall expires.
     */
    private record Open(long number, List<Lent> keys, long until) {}

    /** The loans of one line. A key has at most one such object, in {@link #lent}, {@link #recalling} or both. */
    private static final class Lent implements LoanTable.Hashed {
        final Bytes key;
        final int hash;
        /** The bits of the borrowers that have a copy. Meaningless once the line has left {@link Loans#lent}. */
        final BitSet holders = new BitSet();
        /** The number of this line's copies whose recall is not complete. */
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
     * @param freed receives the key of each line whose recall is complete
     * @param answer answers a deferred snoop, given the member that sent it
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

    /**
     * Grants a lease that ends no later than this member's, and returns its duration by this member's clock. Returns 0
     * if this member isn't serving, or is about to stop.
     */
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

    /**
     * Lends a client a copy of a line. Returns empty if this member isn't serving or is about to stop, if the line's
     * newest value is unreadable or exceeds {@code room} bytes, if the line has a pending write or recall, or if the
     * loans have used up their memory.
     */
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

    /**
     * Notes that a client had no usable copy of a key, so that {@link DisplacedCopies} can detect a cache that is too
     * small.
     */
    void missed(long client, Bytes key) {
        displaced.missed(client, key);
    }

    private static boolean isSettled(Line line) {
        return line.isReadable()
                && !line.isComputing()
                && !(line.hasWaiting() && line.work().waiting.hasStores());
    }

    /**
     * Recalls a line's copies if this member can no longer read the line, or wants to write it. The recall may be
     * {@link #postponed} if no call waits for the line. Must be called after every event of a line.
     */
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

    /**
     * Returns whether the rate limit of {@code most} recalls per {@link #PERIOD_NANOS} allows recalling this line now.
     * If so, counts one recall towards the limit for each client that has a copy of the line.
     */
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

    /**
     * Recalls a line's copies if another member's snoop requires it. Returns true if a recall is in progress, in which
     * case the snoop is answered when the recall is complete.
     */
    boolean defers(NodeId home, Snoop snoop) {
        // planted: client-02
        if (snoop.exclusive()) {
            recall(snoop.key());
        }
        // Start a postponed recall even if the snoop is only for a reader. This member has dropped the line and will
        // answer that it has no copy, so the reader may be granted the right to write.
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

    /**
     * Recalls all copies, with one message to each client. Only the copies of clients that have a lease are waited for.
     */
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

    /**
     * Starts waiting for a client to confirm the latest recall, which has the current {@link #number}. A client without
     * a lease can't read its copies, and isn't waited for.
     */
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

    /** Handles a client's confirmation of all recalls up to this number. */
    void recalled(long client, long upTo) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            end(borrower, upTo);
        }
    }

    /** Completes a client's recalls up to a number, and those for which its lease has expired. */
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

    /**
     * Counts one recalled copy as returned. After the last copy, this member's waiting writes run before the deferred
     * snoop is answered, so that they make progress even if other members compete for the key.
     */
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

    /** Passes the keys of a client's loans with these numbers to the action. Only the low 32 bits are compared. */
    void forEachKey(long client, List<Long> loans, Consumer<Bytes> action) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            int[] used = loans.stream().mapToInt(Long::intValue).sorted().toArray();
            borrower.loans.lines(loan -> Arrays.binarySearch(used, loan) >= 0).forEach(line -> action.accept(line.key));
        }
    }

    /**
     * Ends a loan whose copy the client has dropped without a recall. Only the low 32 bits of a loan's number are
     * stored, so a loan that is 2³² or more numbers old could be confused with a later loan of the same line. Such a
     * loan stays until it is recalled.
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

    /** Ends a client's lease, loans and recalls at once, because the client has dropped all its copies. */
    void released(long client) {
        Borrower borrower = borrowers.get(client);
        if (borrower != null) {
            borrower.until = context.now;
            gone(client);
            end(borrower, number);
        }
    }

    /**
     * Forgets a client whose connection has ended. Its copies count as being recalled until its lease expires, because
     * the client may not have noticed the end, and may still read them.
     */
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
     * Makes the new view (set of members) wait for all recalls so far, including postponed ones. The change of members
     * may have lost a value of which a client still has a copy, and no snoop would invalidate that copy later.
     */
    void viewInstalled() {
        recallPostponed(VIEW_RECALLS);
        if (!postponed.isEmpty()) {
            recallAll();
        }
        viewRecall = number;
        viewCopies = recalledCopies;
    }

    /** Whether this member must delay its confirmation of the new view, because earlier recalls are not complete. */
    boolean delaysView() {
        return viewCopies > 0;
    }

    /** Recalls all lines and lends no more, because this member is about to stop. */
    void close() {
        isClosed = true;
        recallAll();
    }

    /** Whether any copy is lent, or is still being recalled. */
    boolean isLending() {
        return lentCopies + recalledCopies > 0;
    }
}
