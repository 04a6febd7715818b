package io.sinkron.machine.queue;

import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.VersionTicket;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A simple model of {@link QueueTable}: one list that is searched and sorted for each operation. It has no claims.
 */
final class NaiveQueue {
    static final class Entry {
        String id;
        long sequence;
        NewMessage message;
        long enqueued;
        long expires;
        MessageState state = MessageState.READY;
        long due;
        int deliveries;
        int failures;
        String receipt = "";
        String consumer = "";
        boolean isReserved;
        boolean isMarked;
        boolean isVersion;
        VersionTicket ticket;
        boolean isPostponed;
        long turn;
    }

    private record Remembered(Object value, long since) {}

    /** A message that is moving to another queue; a dead letter if its target is empty. Only copies have several. */
    record Leaver(Entry entry, List<String> targets, Map<String, String> headers) {
        boolean isCopied() {
            return targets.get(0).startsWith("{");
        }
    }

    static final Comparator<Entry> PLACE =
            Comparator.<Entry>comparingInt(e -> -e.message.priority()).thenComparingLong(e -> e.turn);
    private static final Comparator<Entry> DUE =
            Comparator.<Entry>comparingLong(e -> e.due).thenComparingLong(e -> e.sequence);
    private static final long DAY = 86_400_000;
    private static final long HOUR = 3_600_000;

    final String name;
    final long epoch;
    List<Entry> entries = new ArrayList<>();
    boolean exists;
    QueueSettings settings = QueueSettings.defaults();
    boolean paused;
    long sequence;
    long enqueued;
    long dead;
    long acked;
    long mark;

    /** The sequences of purged messages and of deliveries that ended without an ack; null while none are recorded. */
    List<Long> unclean;

    Map<String, Remembered> dedups = new LinkedHashMap<>();
    Map<String, Remembered> requests = new LinkedHashMap<>();
    String graveyard = "";
    List<Leaver> leavers = new ArrayList<>();

    NaiveQueue(String name, long epoch) {
        this.name = name;
        this.epoch = epoch;
    }

    /** The budget that the replicated state has reached; 0 while there is room. */
    long fullAt;

    /** Whether the rules are those of feature level 4, and not those of level 2. */
    boolean isLevelFour;

    /** Whether the rules of feature level 5 apply too. */
    boolean isLevelFive;

    QueueAnswer apply(QueueOp op, long clock) {
        boolean reads = op instanceof QueueOp.Peek
                || op instanceof QueueOp.Stats
                || op instanceof QueueOp.TakeMoves
                || op instanceof QueueOp.TakeCopies;
        long now = exists ? Math.max(clock, mark) : clock;
        if (!exists && op instanceof QueueOp.Receive) {
            return new QueueAnswer.Received(List.of(), -1, false);
        }
        if (!exists && !(op instanceof QueueOp.Enqueue) && !(op instanceof QueueOp.Configure)) {
            return new QueueAnswer.NoSuchQueue(name);
        }
        if (!exists && op instanceof QueueOp.Configure && fullAt > 0) {
            return new QueueAnswer.StateFull(fullAt);
        }
        QueueAnswer answer = done(op, now);
        if (exists && !reads && !(op instanceof QueueOp.Enqueue)) {
            mark = now;
        }
        return answer;
    }

    private QueueAnswer done(QueueOp op, long now) {
        if (op instanceof QueueOp.Enqueue o) {
            return enqueue(o, now);
        } else if (op instanceof QueueOp.Receive o) {
            return receive(o, now);
        } else if (op instanceof QueueOp.Ack o) {
            List<String> stale = new ArrayList<>();
            for (String receipt : o.receipts()) {
                if (entries.removeIf(e -> e.receipt.equals(receipt))) {
                    acked++;
                } else if (!o.isRepeated() || !wasAcked(receipt)) {
                    stale.add(receipt);
                }
            }
            return new QueueAnswer.Acked(o.receipts().size() - stale.size(), stale);
        } else if (op instanceof QueueOp.Nack o) {
            return nack(o, now);
        } else if (op instanceof QueueOp.Extend o) {
            List<String> stale = new ArrayList<>();
            for (String receipt : o.receipts()) {
                Optional<Entry> open = open(receipt, now);
                open.ifPresent(e -> {
                    e.due = now + o.visibilityMillis();
                    e.isMarked |= e.isReserved;
                    e.isReserved = false;
                });
                open.ifPresentOrElse(e -> {}, () -> stale.add(receipt));
            }
            return new QueueAnswer.Extended(o.receipts().size() - stale.size(), stale);
        } else if (op instanceof QueueOp.Sweep o) {
            sweep(o.limit(), now);
            long ready = paused ? 0 : deliverable().size();
            return new QueueAnswer.Swept(ready, nextDue(now), !leavers.isEmpty());
        } else if (op instanceof QueueOp.ReturnConsumer o) {
            List<Entry> theirs = entries.stream()
                    .filter(e -> e.state == MessageState.IN_FLIGHT && e.consumer.equals(o.consumer()))
                    .toList();
            theirs.forEach(e -> lose(e, 0, "", now));
            return new QueueAnswer.Returned(theirs.size(), List.of(), !leavers.isEmpty());
        }
        return upkeep(op, now);
    }

    private boolean wasAcked(String receipt) {
        String[] parts = receipt.split("[-.]");
        if (unclean == null || parts.length != 4) {
            return false;
        }
        long itsSequence = Long.parseLong(parts[1], 36);
        return itsSequence <= sequence
                && unclean.stream().allMatch(each -> each < itsSequence)
                && entries.stream().noneMatch(e -> receipt.startsWith(e.id + "."));
    }

    private void unclean(long itsSequence) {
        if (unclean != null) {
            unclean.add(itsSequence);
        }
    }

    private void lose(Entry e, int failures, String receipt, long now) {
        unclean(e.sequence);
        if (e.isReserved) {
            e.isReserved = false;
            e.isMarked = true;
            e.deliveries--;
            giveBack(e, 0, receipt, now);
        } else {
            e.failures += failures;
            end(e, 0, false, "", receipt, now);
        }
    }

    private QueueAnswer upkeep(QueueOp op, long now) {
        if (op instanceof QueueOp.Configure o) {
            if (exists && o.isOnlyIfAbsent()) {
                return new QueueAnswer.Done();
            }
            exists = true;
            settings = o.settings();
            graveyard = settings.deadLetter().orElse(graveyard);
            return new QueueAnswer.Configured(settings);
        } else if (op instanceof QueueOp.Pause o) {
            paused = o.paused();
        } else if (op instanceof QueueOp.Reschedule o) {
            Entry entry = entries.stream()
                    .filter(e -> e.id.equals(o.id()) && e.state != MessageState.IN_FLIGHT)
                    .findFirst()
                    .orElse(null);
            if (entry == null) {
                return new QueueAnswer.Purged(0);
            } else if (o.delayMillis() < 0) {
                entries.remove(entry);
            } else {
                waitFor(entry, o.delayMillis(), "", now);
            }
            return new QueueAnswer.Purged(1);
        } else if (op instanceof QueueOp.Purge) {
            int count = entries.size();
            unclean(sequence);
            entries.clear();
            return new QueueAnswer.Purged(count);
        } else if (op instanceof QueueOp.Redrive o) {
            long through = o.through() == 0 ? sequence : o.through();
            List<Entry> leaving = in(MessageState.READY, PLACE).stream()
                    .filter(e ->
                            e.turn <= through && (o.ids().isEmpty() || o.ids().contains(e.id)))
                    .flatMap(e -> isLevelFive && o.ids().isEmpty() ? readyOfGroupThrough(e) : Stream.of(e))
                    .distinct()
                    .limit(o.max() == 0 ? QueueOp.Redrive.MAX_STEP : o.max())
                    .toList();
            leaving.forEach(e -> leave(e, o.to(), e.message.headers()));
            leavers.sort(Comparator.comparingLong(l -> l.entry.sequence));
            return new QueueAnswer.Redriven(leaving.size(), through);
        } else if (op instanceof QueueOp.TakeMoves o) {
            return new QueueAnswer.Moves(
                    moves(o.behind(), now).stream().limit(o.limit()).toList());
        } else if (op instanceof QueueOp.ForgetMoves o) {
            leavers.removeIf(leaver -> !leaver.isCopied() && o.ids().contains(leaver.entry.id));
        } else if (op instanceof QueueOp.Copy o) {
            int count = 0;
            for (;
                    count < o.limit()
                            && !paused
                            && !o.to().isEmpty()
                            && !deliverable().isEmpty();
                    count++) {
                Entry e = deliverable().get(0);
                List<String> targets =
                        o.to().stream().distinct().map(to -> "{" + to + "}").toList();
                leavers.add(new Leaver(e, new ArrayList<>(targets), e.message.headers()));
                entries.remove(e);
            }
            leavers.sort(Comparator.comparingLong(l -> l.entry.sequence));
            return new QueueAnswer.Purged(count);
        } else if (op instanceof QueueOp.TakeCopies o) {
            return new QueueAnswer.Moves(
                    movesTo("{" + o.to() + "}", now).stream().limit(o.limit()).toList());
        } else if (op instanceof QueueOp.ForgetCopies o) {
            int count = 0;
            for (Leaver leaver : leavers) {
                boolean isChosen = o.ids().isEmpty() || o.ids().contains(leaver.entry.id);
                count += isChosen && leaver.isCopied() && leaver.targets.remove("{" + o.to() + "}") ? 1 : 0;
            }
            leavers.removeIf(leaver -> leaver.targets.isEmpty());
            return new QueueAnswer.Purged(count);
        } else if (op instanceof QueueOp.ForgetIds o) {
            o.ids().stream().filter(id -> !id.startsWith("move:")).forEach(dedups::remove);
        } else if (op instanceof QueueOp.Settle o) {
            o.nonces().forEach(nonce -> requests.remove("#" + nonce));
        } else if (op instanceof QueueOp.Peek o) {
            return peek(o);
        } else if (op instanceof QueueOp.Stats) {
            long age = entries.stream().mapToLong(e -> now - e.enqueued).max().orElse(0);
            return new QueueAnswer.Counted(
                    count(MessageState.READY),
                    count(MessageState.DELAYED) + leavers.size(),
                    leavers.size(),
                    count(MessageState.IN_FLIGHT),
                    dead,
                    enqueued,
                    acked,
                    age,
                    paused,
                    settings);
        } else if (op instanceof QueueOp.Drop) {
            entries.clear();
            dedups.clear();
            requests.clear();
            leavers.clear();
            graveyard = "";
            settings = QueueSettings.defaults();
            paused = false;
            exists = false;
            sequence = 0;
            enqueued = 0;
            dead = 0;
            acked = 0;
            unclean = null;
            mark = 0;
        }
        return new QueueAnswer.Done();
    }

    /**
     * Returns the messages for the next target, ordered by the length of its name and then by name; the dead letters
     * come last.
     */
    private List<QueueAnswer.Moves.Move> moves(String behind, long now) {
        Comparator<String> byLength = Comparator.comparingInt(String::length);
        Optional<String> next = leavers.stream()
                .flatMap(leaver -> leaver.targets.stream())
                .filter(to -> !to.isEmpty()
                        && byLength.thenComparing(Comparator.naturalOrder()).compare(to, behind) > 0)
                .min(byLength.thenComparing(Comparator.naturalOrder()));
        return movesTo(next.orElse(""), now);
    }

    private List<QueueAnswer.Moves.Move> movesTo(String to, long now) {
        return leavers.stream()
                .filter(leaver -> leaver.targets.contains(to))
                .map(leaver -> {
                    Entry e = leaver.entry;
                    NewMessage moved = new NewMessage(
                            e.message.body(),
                            leaver.headers,
                            e.message.priority(),
                            0,
                            leaver.isCopied() && e.expires < Long.MAX_VALUE ? Math.max(1, e.expires - now) : 0,
                            leaver.isCopied() ? Optional.empty() : Optional.of("move:" + e.id),
                            e.message.group());
                    return new QueueAnswer.Moves.Move(e.id, to.isEmpty() ? graveyard : to, moved, to.isEmpty());
                })
                .toList();
    }

    private QueueAnswer peek(QueueOp.Peek op) {
        List<Delivery> all = new ArrayList<>();
        List<QueueOp.Place> places = new ArrayList<>();
        for (Entry e : in(op.state(), op.state() == MessageState.READY ? PLACE : DUE)) {
            all.add(shown(e, ""));
            places.add(
                    e.state == MessageState.READY
                            ? new QueueOp.Place(9 - e.message.priority(), e.turn)
                            : new QueueOp.Place(e.due, e.sequence));
        }
        for (Leaver leaver : op.state() == MessageState.DELAYED ? leavers : List.<Leaver>of()) {
            Delivery e = shown(leaver.entry, "");
            all.add(new Delivery(
                    e.id(), "", e.body(), leaver.headers, e.priority(), e.group(), 0, 0, e.enqueuedAtMillis(), 0));
            places.add(new QueueOp.Place(QueueOp.Place.MOVING, leaver.entry.sequence));
        }
        int from = 0;
        while (op.after().isPresent()
                && from < all.size()
                && !isBehind(places.get(from), op.after().get())) {
            from++;
        }
        int to = Math.min(all.size(), from + op.limit());
        return new QueueAnswer.Peeked(
                all.subList(from, to),
                to < all.size() && to > from ? Optional.of(places.get(to - 1)) : Optional.empty());
    }

    private static boolean isBehind(QueueOp.Place a, QueueOp.Place b) {
        return a.rank() > b.rank() || a.rank() == b.rank() && a.sequence() > b.sequence();
    }

    private static Object lookUp(Map<String, Remembered> memory, String name, long now) {
        Remembered found = memory.get(name);
        long life = name != null && name.startsWith("#") ? HOUR : DAY;
        return found == null || now - found.since >= life ? null : found.value;
    }

    /** Returns the key under which a request is remembered. */
    private static String name(QueueOp.Enqueue op) {
        QueueOp.Remember remember = op.remember().orElseThrow();
        return remember.isByNonce() ? "#" + op.nonce() : remember.key();
    }

    private QueueAnswer enqueue(QueueOp.Enqueue op, long now) {
        if (op.remember().isPresent()) {
            Object[] first = (Object[]) lookUp(requests, name(op), now);
            if (first != null) {
                boolean same = first[0].equals(op.remember().get().fingerprint());
                return same
                        ? (QueueAnswer) first[1]
                        : new QueueAnswer.IdempotencyMismatch(
                                op.remember().get().key());
            }
        }
        if (op.kind() == QueueOp.Enqueue.Kind.LATEST
                && versions(op.messages().get(0)).anyMatch(e -> e.ticket.isAbove(op.ticket()))) {
            mark = now;
            String id = store(op.messages().get(0), op, now);
            entries.removeIf(e -> e.id.equals(id));
            return answered(op, List.of(new QueueAnswer.Enqueued.Item(id, false)), now);
        }
        List<Entry> replaced = op.kind() != QueueOp.Enqueue.Kind.LATEST
                ? List.of()
                : versions(op.messages().get(0))
                        .filter(e -> e.state != MessageState.IN_FLIGHT)
                        .toList();
        List<NewMessage> before = new ArrayList<>();
        entries.forEach(e -> before.add(e.message));
        if (op.kind() != QueueOp.Enqueue.Kind.EXCHANGE) {
            leavers.forEach(leaver -> before.add(leaver.entry.message));
        }
        List<NewMessage> after = new ArrayList<>(before);
        replaced.forEach(e -> after.remove(e.message));
        List<String> within = new ArrayList<>();
        for (NewMessage message : op.messages()) {
            String id = message.dedupId().orElse(null);
            if (id == null || !within.contains(id) && lookUp(dedups, id, now) == null) {
                after.add(message);
            }
            within.add(id);
        }
        if (isLevelFour && settings.maxBytes() > 0 && bytes(after) - bytes(before) > settings.maxBytes()) {
            return new QueueAnswer.QueueFull(0, settings.maxBytes());
        }
        if (settings.maxLength() > 0 && after.size() > Math.max(before.size(), settings.maxLength())) {
            return new QueueAnswer.QueueFull(settings.maxLength());
        }
        if (settings.maxBytes() > 0 && bytes(after) > Math.max(bytes(before), settings.maxBytes())) {
            return new QueueAnswer.QueueFull(0, settings.maxBytes());
        }
        if (fullAt > 0 && bytes(after) > bytes(before)) {
            return new QueueAnswer.StateFull(fullAt);
        }
        exists = true;
        mark = now;
        entries.removeAll(replaced);
        List<QueueAnswer.Enqueued.Item> items = new ArrayList<>();
        for (NewMessage message : op.messages()) {
            Object known = message.dedupId().isEmpty()
                    ? null
                    : lookUp(dedups, message.dedupId().get(), now);
            items.add(new QueueAnswer.Enqueued.Item(
                    known != null ? (String) known : store(message, op, now),
                    known != null,
                    op.kind() == QueueOp.Enqueue.Kind.LATEST
                            && entries.stream()
                                    .anyMatch(e ->
                                            !e.isVersion && e.message.group().equals(message.group()))));
        }
        for (Entry old : replaced) {
            if (isLevelFive && old.deliveries == 0 && !old.isMarked && !old.isPostponed) {
                entries.get(entries.size() - 1).turn = old.turn;
            }
        }
        return answered(op, items, now);
    }

    private Stream<Entry> readyOfGroupThrough(Entry last) {
        return last.message.group().isEmpty()
                ? Stream.of(last)
                : entries.stream()
                        .filter(e -> e.message.group().equals(last.message.group()))
                        .filter(e -> e.state == MessageState.READY && e.sequence <= last.sequence);
    }

    private QueueAnswer answered(QueueOp.Enqueue op, List<QueueAnswer.Enqueued.Item> items, long now) {
        QueueAnswer answer = new QueueAnswer.Enqueued(items);
        op.remember()
                .ifPresent(r -> requests.put(name(op), new Remembered(new Object[] {r.fingerprint(), answer}, now)));
        return answer;
    }

    private static long bytes(List<NewMessage> messages) {
        return messages.stream().mapToLong(NewMessage::countedBytes).sum();
    }

    private Stream<Entry> versions(NewMessage ofGroup) {
        return entries.stream().filter(e -> e.isVersion && e.message.group().equals(ofGroup.group()));
    }

    private String store(NewMessage message, QueueOp.Enqueue op, long now) {
        Entry entry = new Entry();
        entry.sequence = ++sequence;
        entry.turn = sequence;
        entry.isVersion = op.kind() == QueueOp.Enqueue.Kind.LATEST;
        entry.ticket = op.ticket();
        enqueued++;
        entry.id = Long.toString(epoch, 36) + "-" + Long.toString(sequence, 36) + "-"
                + HexFormat.of().formatHex(op.nonce().array()).substring(0, 16);
        entry.message = message;
        entry.enqueued = now;
        long ttl = message.ttlMillis() == 0 ? Long.MAX_VALUE : message.ttlMillis();
        long retention = settings.retentionMillis() == 0 ? Long.MAX_VALUE : settings.retentionMillis();
        long life = Math.min(ttl, retention);
        entry.expires = life == Long.MAX_VALUE ? Long.MAX_VALUE : now + life;
        if (message.delayMillis() > 0) {
            entry.state = MessageState.DELAYED;
            entry.due = now + message.delayMillis();
        }
        entries.add(entry);
        message.dedupId().ifPresent(d -> dedups.put(d, new Remembered(entry.id, now)));
        return entry.id;
    }

    private QueueAnswer receive(QueueOp.Receive op, long now) {
        boolean isPlain = op.kind() == QueueOp.Receive.Kind.PLAIN;
        if (!isPlain && unclean == null && isLevelFour) {
            unclean = new ArrayList<>();
        }
        sweep(256, now);
        if (!isPlain && unclean == null) {
            unclean = new ArrayList<>();
        }
        List<Delivery> deliveries = new ArrayList<>();
        while (!paused && deliveries.size() < op.max() && !deliverable().isEmpty()) {
            Entry next = deliverable().get(0);
            boolean isSuspect = next.isMarked
                    || next.deliveries > next.failures + 1
                    || !next.receipt.isEmpty() && (next.failures > 1 || next.failures == settings.maxDeliveries() - 1);
            boolean isApart = !isPlain
                    && !deliveries.isEmpty()
                    && (isSuspect || deliveries.get(0).isSuspect());
            if (next.expires <= now || isApart) {
                break;
            }
            next.isReserved = op.kind() == QueueOp.Receive.Kind.RESERVING;
            next.state = MessageState.IN_FLIGHT;
            next.due = now + (op.visibilityMillis() == 0 ? settings.visibilityTimeoutMillis() : op.visibilityMillis());
            next.receipt = next.id + "." + HexFormat.of().formatHex(op.nonce().array());
            next.consumer = op.consumer();
            next.deliveries++;
            deliveries.add(shown(next, next.receipt)
                    .with(!isPlain && isSuspect, isPlain || next.expires == Long.MAX_VALUE ? 0 : next.expires));
        }
        return new QueueAnswer.Received(deliveries, nextDue(now), !leavers.isEmpty());
    }

    /**
     * Whether a message may be delivered: it is ready, is the first of its group, and none of its group is in flight.
     */
    private List<Entry> deliverable() {
        return in(MessageState.READY, PLACE).stream()
                .filter(e -> e.message.group().isEmpty()
                        || entries.stream()
                                .filter(o -> o != e && o.message.group().equals(e.message.group()))
                                .noneMatch(o -> o.state == MessageState.IN_FLIGHT
                                        || (isLevelFour ? o.sequence < e.sequence : PLACE.compare(o, e) < 0)))
                .toList();
    }

    private void sweep(int limit, long now) {
        int touched = 0;
        List<Entry> expired = entries.stream()
                .filter(e -> e.state != MessageState.IN_FLIGHT && e.expires <= now)
                .sorted(Comparator.<Entry>comparingLong(e -> e.expires).thenComparingLong(e -> e.sequence))
                .toList();
        for (int i = 0; i < expired.size() && touched < limit; i++, touched++) {
            entries.remove(expired.get(i));
        }
        for (Entry e : in(MessageState.IN_FLIGHT, DUE)) {
            if (e.due <= now && touched < limit) {
                lose(e, 1, e.receipt, now);
                touched++;
            }
        }
        for (Entry e : in(MessageState.DELAYED, DUE)) {
            if (e.due <= now && touched < limit) {
                waitFor(e, 0, "", now);
                touched++;
            }
        }
    }

    private QueueAnswer nack(QueueOp.Nack op, long now) {
        List<String> stale = new ArrayList<>();
        for (String receipt : op.receipts()) {
            Optional<Entry> open = open(receipt, now);
            open.ifPresent(e -> {
                unclean(e.sequence);
                e.isReserved = false;
                e.isMarked &= op.delayMillis() == QueueTable.UNDELIVERED;
            });
            if (open.isEmpty()) {
                stale.add(receipt);
            } else if (op.delayMillis() == QueueTable.UNDELIVERED) {
                open.get().deliveries--;
                giveBack(open.get(), 0, "", now);
            } else if (op.isPostponed()) {
                open.get().isPostponed = isLevelFour;
                open.get().deliveries--;
                giveBack(open.get(), op.delayMillis(), "", now);
            } else if (op.delayMillis() == QueueTable.INTERRUPTED) {
                end(open.get(), 0, false, "", "", now);
            } else {
                open.get().failures++;
                end(open.get(), op.delayMillis(), op.deadLetter(), op.reason(), "", now);
            }
        }
        return new QueueAnswer.Returned(op.receipts().size() - stale.size(), stale, !leavers.isEmpty());
    }

    private void end(Entry e, long delay, boolean asked, String reason, String receipt, long now) {
        int max = settings.maxDeliveries() == 0 ? Integer.MAX_VALUE - 10 : settings.maxDeliveries();
        if (asked || e.failures >= max || e.deliveries >= max + 10) {
            String cause = asked ? "rejected" : e.failures >= max ? "max-deliveries" : "consumers-lost";
            dead++;
            if (settings.deadLetter().isPresent()) {
                Map<String, String> headers = new TreeMap<>(e.message.headers());
                headers.put("sinkron-dead-reason", !reason.isEmpty() ? reason : cause);
                headers.put("sinkron-dead-queue", name);
                leave(e, "", headers);
                leavers.sort(Comparator.comparingLong(l -> l.entry.sequence));
            }
            entries.remove(e);
        } else {
            giveBack(e, delay, receipt, now);
        }
    }

    private void giveBack(Entry e, long delay, String receipt, long now) {
        if (e.expires <= now || e.isVersion && versions(e.message).anyMatch(other -> other.sequence > e.sequence)) {
            entries.remove(e);
        } else {
            waitFor(e, delay, receipt, now);
        }
    }

    /** Makes a message delayed, or ready if there is no delay. */
    private void waitFor(Entry e, long delay, String receipt, long now) {
        e.state = delay > 0 ? MessageState.DELAYED : MessageState.READY;
        e.due = delay > 0 ? now + delay : 0;
        e.receipt = delay > 0 ? "" : receipt;
        e.consumer = "";
        if (e.state == MessageState.READY && e.isPostponed) {
            e.isPostponed = false;
            e.turn = ++sequence;
        }
    }

    private void leave(Entry e, String to, Map<String, String> headers) {
        leavers.add(new Leaver(e, List.of(to), headers));
        entries.remove(e);
    }

    private Optional<Entry> open(String receipt, long now) {
        return entries.stream()
                .filter(e -> e.state == MessageState.IN_FLIGHT && e.receipt.equals(receipt) && now < e.due)
                .findFirst();
    }

    private long nextDue(long now) {
        return entries.stream()
                .mapToLong(e -> {
                    long due = e.state == MessageState.READY ? Long.MAX_VALUE : e.due;
                    return e.state == MessageState.IN_FLIGHT ? due : Math.min(due, e.expires);
                })
                .filter(due -> due != Long.MAX_VALUE)
                .map(due -> Math.max(0, due - now))
                .min()
                .orElse(-1);
    }

    private List<Entry> in(MessageState state, Comparator<Entry> order) {
        return entries.stream().filter(e -> e.state == state).sorted(order).toList();
    }

    private long count(MessageState state) {
        return entries.stream().filter(e -> e.state == state).count();
    }

    private static Delivery shown(Entry e, String receipt) {
        return new Delivery(
                e.id,
                receipt,
                e.message.body(),
                e.message.headers(),
                e.message.priority(),
                e.message.group(),
                e.deliveries,
                e.failures,
                e.enqueued,
                e.due);
    }
}
