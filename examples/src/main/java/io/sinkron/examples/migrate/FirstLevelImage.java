package io.sinkron.examples.migrate;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Setting;
import io.sinkron.common.Command.CommandId;
import io.sinkron.spi.MemorySnapshot;
import io.sinkron.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Writes the replicated state of an old cluster as a snapshot (an <em>image</em>) in the format of feature level 1.
 * That format is frozen, and every release since 0.1.0 can read it. This class writes the bytes itself instead of using
 * the current state tables, so that later changes to them don't affect it. Not thread-safe.
 */
@NullMarked
final class FirstLevelImage {
    private static final int FORMAT = 5;
    private static final int LEVEL = 1;

    private static final int HEAD = 1;
    private static final int ANSWERS = 2;
    private static final int END = 3;
    private static final int LOCKS = 16;
    private static final int SESSION = 17;
    private static final int SESSION_KEY = 18;
    private static final int LOCK = 19;
    private static final int QUEUE = 32;
    private static final int MESSAGE = 33;
    private static final int DEDUP = 34;
    private static final int REQUEST = 35;
    private static final int MOVING = 37;
    private static final int MEMORY = 48;
    private static final int MEMORY_KEY = 49;

    private static final int GRANTED = 18;
    private static final int RELEASED = 19;
    private static final List<String> MESSAGE_STATES = List.of("READY", "DELAYED", "IN_FLIGHT");
    private static final int ID_RADIX = 36;

    /** How long the cache's store keeps a removed or expired key, and the idempotency key of a write. */
    private static final long KEPT_MILLIS = 660_000;

    private static final int BLOCK_BYTES = 128 << 10;

    private final OldValue state;
    private final WireWriter out = new WireWriter();
    private final List<Bytes> blocks = new ArrayList<>();
    private long records;

    /**
     * Starts the image with the parts that every cluster has: settings, view of the members, sessions and locks.
     *
     * @param settings the settings to store, by label; the others keep their defaults
     */
    FirstLevelImage(OldValue state, Map<String, Long> settings) {
        this.state = state;
        head(settings);
        // The answers that the old state kept for retried commands are not copied, because their callers are gone. Each
        // node's incarnation (the number of its last start) is kept, so that the node's lock waits are ended when it
        // starts again.
        for (OldValue row : state.call("answers").list("snapshot")) {
            record(ANSWERS).node(row.node("origin")).varint(row.number("incarnation"));
            out.varint(1).count(0).count(0);
        }
        locks(state.call("locks").call("snapshot"));
    }

    /**
     * Returns a command id that the image's state accepts as new. It uses a node's known incarnation (the number of its
     * last start), because a newer one would look like a restart, and end that node's lock waits. If the state has no
     * record of any node's commands, the id is one of the node {@code otherwise}.
     */
    CommandId unusedCommandId(NodeId otherwise) {
        return state.call("answers").list("snapshot").stream()
                .findFirst()
                .map(row -> new CommandId(row.node("origin"), row.number("incarnation"), 1))
                .orElseGet(() -> new CommandId(otherwise, 1, 1));
    }

    /** Ends the image and returns it. */
    MemorySnapshot finish() {
        blocks.add(out.u8(END).varint(records).toBlock());
        return MemorySnapshot.of(blocks.toArray(Bytes[]::new));
    }

    private WireWriter record(int type) {
        if (out.size() >= BLOCK_BYTES) {
            blocks.add(out.toBlock());
            out.reset();
        }
        records++;
        return out.u8(type);
    }

    /** Starts a record with its type and a sequence number that orders it after all earlier records. */
    private WireWriter numbered(int type) {
        return record(type).varint(records);
    }

    private void numbers(OldValue of, String... components) {
        for (String component : components) {
            out.varint(of.number(component));
        }
    }

    private void texts(OldValue of, String... components) {
        for (String component : components) {
            out.text(of.text(component));
        }
    }

    private void each(OldValue of, String component, Consumer<OldValue> writer) {
        out.list(of.list(component), (_, element) -> writer.accept(element));
    }

    private void head(Map<String, Long> settings) {
        out.u8(HEAD).u8(FORMAT).varint(LEVEL);
        numbers(state, "appliedIndex", "stampMillis");
        // Write no base for fencing tokens. The base is then derived from the next command's time, so new tokens are
        // far above the old ones, which are log indexes.
        out.varint(0).count(settings.size());
        settings.forEach((label, value) -> out.text(label).varint(value));
        // Fields: the duration of the longest lease that may still be valid, the log index at which the lease setting
        // last changed, and whether data is being moved between stores.
        out.varint(Setting.LEASE_MILLIS.initial()).varint(0).bool(false);
        OldValue views = state.call("view").call("snapshot");
        view(views.call("current"));
        view(views.call("active"));
        each(views, "known", known -> out.node(known.node("node")).varint(known.number("incarnation")));
        // The members' state budgets: an empty list, because none has been reported yet.
        out.count(0);
    }

    private void view(OldValue view) {
        numbers(view, "epoch");
        each(view, "members", member -> {
            out.node(member.node("id"));
            numbers(member, "incarnation", "weight");
            out.count(0).varint(LEVEL);
        });
    }

    private void locks(OldValue table) {
        record(LOCKS).varint(table.number("lastOrder"));
        each(table, "refusedCycles", refused -> {
            out.signed(refused.number("atMillis"));
            each(refused, "cycle", this::cycleStep);
        });
        for (OldValue session : table.list("sessions")) {
            numbered(SESSION);
            texts(session, "session", "label");
            out.varint(session.number("ttlMillis")).node(session.node("node"));
            for (OldValue key : session.list("remembered")) {
                numbered(SESSION_KEY).text(session.text("session")).bool(key.is("release"));
                out.text(key.text("key")).fixed64(key.number("fingerprint"));
                lockAnswer(key.is("release"), key.call("answer"));
            }
        }
        for (OldValue lock : table.list("locks")) {
            numbered(LOCK).text(lock.text("lock"));
            each(lock, "holders", this::hold);
            each(lock, "upgrades", this::place);
            each(lock, "queue", this::place);
            // Fields that the old release lacks: no waiting multi-lock requests, and no minimum hold time.
            out.count(0).varint(0);
        }
    }

    private void cycleStep(OldValue step) {
        texts(step.call("owner"), "session", "name");
        texts(step, "label", "waitsFor");
        mode(step, "mode");
        texts(step.call("heldBy"), "session", "name");
        mode(step, "heldMode");
    }

    private void mode(OldValue of, String component) {
        out.bool(of.text(component).equals("EXCLUSIVE"));
    }

    private void lockAnswer(boolean isRelease, OldValue answer) {
        if (isRelease) {
            out.u8(RELEASED).text(answer.text("lock"));
        } else {
            out.u8(GRANTED);
            texts(answer.call("owner"), "session", "name");
            texts(answer, "lock");
            mode(answer, "mode");
            numbers(answer, "token");
        }
        numbers(answer, "holds");
    }

    private void hold(OldValue hold) {
        texts(hold.call("owner"), "session", "name");
        mode(hold, "mode");
        numbers(hold, "token", "depth", "order");
        each(hold, "levels", level -> {
            out.optionalText(level.optionalText("key")).varint(level.number("tokenBefore"));
            each(level, "ids", this::commandId);
        });
    }

    private void commandId(OldValue id) {
        out.node(id.node("origin"));
        numbers(id, "incarnation", "sequence");
    }

    private void place(OldValue wait) {
        numbers(wait, "order");
        request(wait);
        each(wait, "followers", this::request);
    }

    private void request(OldValue wait) {
        texts(wait.call("owner"), "session", "name");
        mode(wait, "mode");
        out.text(wait.text("label")).bool(wait.text("onDeadlock").equals("WAIT"));
        Optional<OldValue> remember = wait.optional("remember");
        out.bool(remember.isPresent());
        remember.ifPresent(key -> out.text(key.text("key")).fixed64(key.number("fingerprint")));
        // Fields that the old release lacks, all zero: permits, minimum hold time, the token to upgrade, and the link
        // to a request for several locks.
        out.varint(0).varint(0).varint(0).varint(0);
        each(wait, "tickets", ticket -> {
            commandId(ticket.call("id"));
            out.signed(ticket.number("sinceMillis"));
        });
    }

    /** Adds the existing queues to the image, and returns the numbers of queues and messages added. */
    Counts addQueues() {
        Counts counts = Counts.NONE;
        for (OldValue queue : state.call("queues").call("snapshot").list("queues")) {
            Optional<OldValue> contents = queue.optional("contents");
            if (contents.isPresent()) {
                counts = counts.plusQueue(queue(queue.text("name"), queue.number("epoch"), contents.get()));
            }
        }
        return counts;
    }

    private int queue(String name, long epoch, OldValue queue) {
        List<OldValue> messages = queue.list("messages");
        List<OldValue> moves = queue.list("moves");
        OldValue settings = queue.call("settings");
        numbered(QUEUE).text(name).varint(epoch).bool(true);
        numbers(settings, "visibilityTimeoutMillis", "maxDeliveries");
        out.optionalText(settings.optionalText("deadLetter"));
        numbers(settings, "maxLength", "retentionMillis");
        out.text(settings.optionalText("deadLetter").orElse("")).bool(queue.is("paused"));
        numbers(queue, "timeMillis", "sequence", "dead");
        // The number of acknowledgements is 0, because the old release didn't count them.
        out.varint(0);
        messages.forEach(message -> message(name, message));
        moves.forEach(move -> move(name, move, queue.number("timeMillis")));
        for (OldValue dedup : queue.list("dedups")) {
            record(DEDUP).text(name).varint(records);
            texts(dedup, "dedupId", "messageId");
            numbers(dedup, "sinceMillis");
        }
        for (OldValue request : queue.list("requests")) {
            record(REQUEST).text(name).varint(records);
            out.text(request.text("key")).fixed64(request.number("fingerprint"));
            each(
                    request.call("answer"),
                    "items",
                    item -> out.text(item.text("id")).bool(item.is("deduplicated")));
            numbers(request, "sinceMillis");
        }
        return messages.size() + moves.size();
    }

    private void message(String queue, OldValue message) {
        record(MESSAGE).text(queue).text(message.text("id")).varint(message.number("sequence"));
        content(message);
        numbers(message, "enqueuedMillis", "expiresMillis");
        out.u8(MESSAGE_STATES.indexOf(message.text("state")));
        numbers(message, "dueMillis", "deliveries");
        // The number of failures: in the old release, every delivery that ended without an ack counted as one.
        out.varint(message.number("deliveries") - (message.text("state").equals("IN_FLIGHT") ? 1 : 0));
        texts(message, "receipt", "consumer");
    }

    /**
     * Writes a message that is waiting to move to another queue. An old dead letter already has its target and its
     * headers, so it is written like a redriven message.
     */
    private void move(String queue, OldValue move, long timeMillis) {
        String id = move.text("id");
        long sequence = Long.parseLong(id.substring(id.indexOf('-') + 1, id.lastIndexOf('-')), ID_RADIX);
        record(MOVING).text(queue).text(id).varint(sequence);
        content(move.call("message"));
        // Fields: enqueued now, no expiry, state ready, not delayed, no deliveries and no failures. Then come an empty
        // receipt and consumer, the target queue, and an empty reason.
        out.varint(timeMillis).varint(0).u8(0).varint(0).varint(0).varint(0);
        out.text("").text("").text(move.text("to")).text("");
    }

    private void content(OldValue message) {
        Map<?, ?> headers = new TreeMap<>((Map<?, ?>) message.call("headers").value());
        out.bytes(message.bytes("body")).count(headers.size());
        headers.forEach((name, text) -> out.text((String) name).text((String) text));
        out.u8((int) message.number("priority")).optionalText(message.optionalText("group"));
    }

    /**
     * Adds the cache's stored entries, and returns the number of keys. Tombstones of removed keys are included, so that
     * the versions of those keys keep growing.
     */
    Counts addMemory() {
        record(MEMORY).varint(state.call("view").call("active").number("epoch")).varint(0);
        long keys = 0;
        for (OldValue entry : state.call("memory").call("snapshot").list("entries")) {
            OldValue value = entry.call("value");
            // Skip keys that were read but never written. They have an entry, but no version.
            if (value.number("version") > 0) {
                record(MEMORY_KEY).bytes(entry.bytes("key")).varint(endMillis(value));
                memoryValue(value);
                keys++;
            }
        }
        return new Counts(0, 0, keys);
    }

    /**
     * Returns when the store may clean up an entry; 0 for never. It then forgets a removed or expired value entirely.
     * Of any other value, it forgets only the idempotency keys of the recent writes.
     */
    private long endMillis(OldValue value) {
        long expires = value.number("expiresAtMillis");
        boolean isEndless =
                !value.is("deleted") && expires == 0 && value.list("recent").isEmpty();
        return isEndless ? 0 : Math.max(expires, state.number("stampMillis")) + KEPT_MILLIS;
    }

    private void memoryValue(OldValue value) {
        out.varint(value.number("version")).bool(value.is("deleted")).bytes(value.bytes("value"));
        numbers(value, "expiresAtMillis");
        each(value, "recent", write -> {
            out.text(write.text("key")).fixed64(write.number("fingerprint"));
            out.varint(write.number("version")).bool(write.is("deleted")).varint(write.number("atMillis"));
        });
    }
}
