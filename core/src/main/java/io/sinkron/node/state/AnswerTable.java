package io.sinkron.node.state;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.queue.QueueReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The replicated record of applied commands and their answers. A command that is proposed again after a lost reply
 * takes effect once (Ongaro 2014, section 6.3). Each origin has one row: its incarnation, its lowest open sequence
 * number, and the known answers above it. Part of the replicated state: deterministic, no clock.
 *
 * <p>The origin of a waiting acquire knows that it was applied, so the acquire no longer holds back the row's low end.
 * Its result is kept among the row's late answers, the newest {@value #MAX_LATE_ANSWERS} of them. An origin that
 * installs a snapshot, and so skips the grant, finds it there. From feature level 2 on these results aren't kept, since
 * they would outlive their locks; the origin finds its grant in the lock table.
 *
 * <p>Clients come and go, so the row of a client is forgotten after the {@link Command#untilMillis} of all its commands.
 */
public final class AnswerTable {
    /** The most late answers kept for an origin. */
    static final int MAX_LATE_ANSWERS = 4_096;

    /**
     * The most sequence numbers that a row spans. An origin limits itself far below this, so only a faulty origin
     * reaches it.
     */
    static final int MAX_SPAN = 1 << 22;

    /** The most bytes that stay in a row without a reason. Freeing less isn't worth a command. */
    public static final int IDLE_BYTES = 1_024;

    /**
     * Replaces an answer of a store that is not kept. Queue owners and caches then do what they do when an external
     * store's answer is lost.
     */
    // Protocol text: snapshots store it and Stores compares it, so it must not change.
    public static final Refusal NOT_KEPT =
            new Refusal.OutcomeUnknown("the answer of the replicated store was not kept");

    /** Estimated heap bytes of one slot in a row. */
    private static final int PLACE_BYTES = 16;

    /** The most clients with a row. The commands of further ones count as lost until a row is forgotten. */
    static final int MAX_CLIENTS = 16_384;

    /** Estimated heap bytes of a client's empty row. */
    private static final int CLIENT_BYTES = 768;

    /** From this size of the table on, a client's row spans at most {@link #NARROW_SPAN} numbers. */
    private static final long CROWDED_BYTES = 32 << 20;

    private static final int NARROW_SPAN = 64;

    private static final Answer PENDING = new Answer() {
        @Override
        public long heapBytes() {
            return 0;
        }

        @Override
        public String toString() {
            return "pending";
        }
    };

    private final TreeMap<NodeId, Row> rows = new TreeMap<>();
    private final TreeSet<Client> clients =
            new TreeSet<>(Comparator.comparingLong(Client::untilMillis).thenComparing(Client::id));
    private long bytes;

    /** The result of {@link #begin}. */
    enum Seen {
        /** A new command: apply it. */
        NEW,
        /** Applied before, or already given up by its origin: do not apply it. */
        BEFORE
    }

    private record Client(long untilMillis, NodeId id) {}

    /**
     * Keeps the row of a command's client for as long as the command is valid. Returns false if the command must be
     * treated as lost: it is too late, or there is no room.
     */
    boolean admit(Command command, long stampMillis) {
        NodeId client = command.id().origin();
        Row row = rows.get(client);
        boolean isWide = command.id().sequence() - command.answeredBelow() >= NARROW_SPAN;
        if (stampMillis > command.untilMillis()
                || (isWide && bytes >= CROWDED_BYTES)
                || (row == null ? clients.size() >= MAX_CLIENTS : row.untilMillis == 0)) {
            return false;
        }
        if (row == null) {
            row = new Row(command.id().incarnation(), 1);
            rows.put(client, row);
        }
        keep(client, row, command.untilMillis());
        return true;
    }

    private void keep(NodeId client, Row row, long untilMillis) {
        if (untilMillis > row.untilMillis) {
            clients.remove(new Client(row.untilMillis, client));
            clients.add(new Client(untilMillis, client));
            bytes -= row.size();
            row.untilMillis = untilMillis;
            bytes += row.size();
        }
    }

    /** Returns the cluster time after which {@link #forgetClients} has work; {@link Long#MAX_VALUE} if it never has. */
    public long nextClientEndMillis() {
        return clients.isEmpty() ? Long.MAX_VALUE : clients.first().untilMillis();
    }

    /** Forgets the clients whose commands are all too late by now, and returns them. */
    List<NodeId> forgetClients(long stampMillis) {
        List<NodeId> gone = new ArrayList<>(0);
        while (nextClientEndMillis() < stampMillis) {
            NodeId client = clients.pollFirst().id();
            bytes -= rows.remove(client).size();
            gone.add(client);
        }
        return gone;
    }

    /** Registers a command; call it before the command is applied. */
    public Seen begin(CommandId id, long answeredBelow) {
        Row row = rows.get(id.origin());
        if (row == null || row.incarnation < id.incarnation()) {
            if (row != null) {
                bytes -= row.size();
                clients.remove(new Client(row.untilMillis, id.origin()));
            }
            row = new Row(id.incarnation(), 1);
            rows.put(id.origin(), row);
        }
        if (row.incarnation > id.incarnation()) {
            return Seen.BEFORE;
        }
        Window<Answer> known = row.known;
        bytes -= row.size();
        row.dropBelow(Math.min(answeredBelow, id.sequence()));
        bytes += row.size();
        // planted: raft-16
        boolean isTooFar = id.sequence() - known.low() >= MAX_SPAN;
        if (isTooFar || id.sequence() < known.low() || known.get(id.sequence()) != null) {
            return Seen.BEFORE;
        }
        put(row, id.sequence(), PENDING);
        return Seen.NEW;
    }

    /** Remembers an answer. */
    public void answered(CommandId id, Answer answer) {
        Row row = rows.get(id.origin());
        if (row == null || row.incarnation != id.incarnation()) {
            return;
        }
        put(row, id.sequence(), answer);
    }

    /** Whether this is the result of a wait for a lock, and would be kept as a late answer. */
    boolean isEndedWait(CommandId id, Answer answer) {
        Row row = rows.get(id.origin());
        return row != null && id.sequence() < row.known.low() && isResultOfWait(answer);
    }

    /** Forgets the late answers that are results of waits for locks. */
    void forgetEndedWaits() {
        for (Row row : rows.values()) {
            for (Iterator<Answer> late = row.late.values().iterator(); late.hasNext(); ) {
                Answer answer = late.next();
                if (isResultOfWait(answer)) {
                    late.remove();
                    row.bytes -= Row.sizeOf(answer);
                    bytes -= Row.sizeOf(answer);
                }
            }
        }
    }

    /** The only other command that waits is the move of a store; it is done, or a bad request. */
    private static boolean isResultOfWait(Answer late) {
        return late instanceof LockAnswer && !(late instanceof LockAnswer.Done);
    }

    private void put(Row row, long sequence, Answer answer) {
        bytes -= row.size();
        row.put(sequence, answer);
        bytes += row.size();
    }

    /** The heap that the answers occupy. */
    public long bytes() {
        return bytes;
    }

    /** Returns the heap that an origin's answers occupy. */
    public long bytes(NodeId origin) {
        Row row = rows.get(origin);
        return row == null ? 0 : row.bytes;
    }

    /**
     * Forgets the long answers of stores for all origins except these. An origin that has left the group can't free its
     * answers, and those of feature level 1 hold the bodies of messages and values.
     */
    void forgetLongExcept(Collection<NodeId> origins) {
        rows.forEach((origin, row) -> {
            if (!origins.contains(origin)) {
                forgetLong(row);
            }
        });
    }

    private void forgetLong(Row row) {
        for (long at = row.known.low(); at < row.known.next(); at++) {
            Answer answer = row.known.get(at);
            boolean isOfStore = answer instanceof QueueReply || answer instanceof MemoryCommand.Executed;
            if (isOfStore && answer.heapBytes() > IDLE_BYTES) {
                put(row, at, NOT_KEPT);
            }
        }
    }

    /**
     * Prevents a command that was not applied yet from ever taking effect, because its origin has given it up. Returns
     * whether it was new.
     */
    boolean forbid(CommandId id, Answer instead) {
        if (begin(id, 0) == Seen.BEFORE) {
            return false;
        }
        answered(id, instead);
        return true;
    }

    /** Returns the answer of a command; empty if the command is unknown or still waits. */
    public Optional<Answer> answer(CommandId id) {
        Row row = rows.get(id.origin());
        if (row == null || row.incarnation != id.incarnation()) {
            return Optional.empty();
        }
        Answer answer = id.sequence() >= row.known.low() ? row.known.get(id.sequence()) : row.late.get(id.sequence());
        return Optional.ofNullable(answer == PENDING ? null : answer);
    }

    /** The incarnation whose commands are accepted, 0 for an origin never heard of. */
    public long incarnation(NodeId origin) {
        Row row = rows.get(origin);
        return row == null ? 0 : row.incarnation;
    }

    /** All rows, in order of their origins. */
    public List<RowSnapshot> snapshot() {
        List<RowSnapshot> all = new ArrayList<>(rows.size());
        for (Map.Entry<NodeId, Row> entry : rows.entrySet()) {
            Row row = entry.getValue();
            List<Remembered> known = new ArrayList<>();
            for (long at = row.known.low(); at < row.known.next(); at++) {
                Answer answer = row.known.get(at);
                if (answer != null) {
                    known.add(new Remembered(at, Optional.ofNullable(answer == PENDING ? null : answer)));
                }
            }
            List<Remembered> late = new ArrayList<>();
            row.late.forEach((sequence, answer) -> late.add(new Remembered(sequence, Optional.of(answer))));
            all.add(new RowSnapshot(entry.getKey(), row.incarnation, row.known.low(), known, late, row.untilMillis));
        }
        return all;
    }

    /** Restores the table from a snapshot. */
    public static AnswerTable restore(List<RowSnapshot> rows) {
        AnswerTable table = new AnswerTable();
        rows.forEach(table::load);
        return table;
    }

    /** Adds a row, or the next part of one. */
    void load(RowSnapshot part) {
        Row row = rows.computeIfAbsent(part.origin(), origin -> new Row(part.incarnation(), part.low()));
        InvariantViolation.check(
                row.incarnation == part.incarnation() && row.known.low() == part.low(),
                "the parts of a row of remembered answers differ in its incarnation or its lowest number");
        keep(part.origin(), row, part.untilMillis());
        part.known().forEach(item -> put(row, item.sequence(), item.answer().orElse(PENDING)));
        part.late().forEach(item -> put(row, item.sequence(), item.answer().orElse(PENDING)));
    }

    /** One origin's row. {@code untilMillis} is 0 for a member. */
    record RowSnapshot(
            NodeId origin,
            long incarnation,
            long low,
            List<Remembered> known,
            List<Remembered> late,
            long untilMillis) {
        /** Splits the row into parts of at most {@code most} answers each; returns at least one part. */
        List<RowSnapshot> parts(int most) {
            List<RowSnapshot> parts = new ArrayList<>();
            for (int at = 0; at == 0 || at < known.size() || at < late.size(); at += most) {
                parts.add(new RowSnapshot(
                        origin, incarnation, low, part(known, at, most), part(late, at, most), untilMillis));
            }
            return parts;
        }

        private static List<Remembered> part(List<Remembered> all, int from, int most) {
            return all.subList(Math.min(from, all.size()), Math.min(from + most, all.size()));
        }
    }

    /** One command: its answer, or empty while it waits. */
    record Remembered(long sequence, Optional<Answer> answer) {}

    private static final class Row {
        final long incarnation;
        final Window<Answer> known;
        final LinkedHashMap<Long, Answer> late = new LinkedHashMap<>();
        long bytes;

        /** The last cluster time at which a client's command is valid; 0 for a member. */
        long untilMillis;

        Row(long incarnation, long low) {
            this.incarnation = incarnation;
            this.known = new Window<>(low);
        }

        /** A client's row counts itself and its empty slots too, because clients are many and not trusted. */
        long size() {
            return untilMillis == 0 ? bytes : bytes + CLIENT_BYTES + PLACE_BYTES * known.span();
        }

        /** Stores an answer: in the window, or among the late answers if its sequence is below the window. */
        void put(long sequence, Answer answer) {
            boolean isLate = sequence < known.low();
            Answer before = isLate ? late.put(sequence, answer) : known.get(sequence);
            if (!isLate) {
                known.put(sequence, answer);
            } else if (late.size() > MAX_LATE_ANSWERS) {
                bytes -= sizeOf(late.remove(late.keySet().iterator().next()));
            }
            bytes += sizeOf(answer) - sizeOf(before);
        }

        void dropBelow(long sequence) {
            for (long at = known.low(); at < Math.min(sequence, known.next()); at++) {
                bytes -= sizeOf(known.get(at));
            }
            known.dropBelow(sequence);
        }

        private static long sizeOf(Answer answer) {
            return answer == null ? 0 : PLACE_BYTES + answer.heapBytes();
        }
    }
}
