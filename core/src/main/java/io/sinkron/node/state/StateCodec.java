package io.sinkron.node.state;

import io.sinkron.NodeId;
import io.sinkron.cluster.Setting;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.InvariantViolation;
import io.sinkron.node.state.AnswerTable.Remembered;
import io.sinkron.node.state.AnswerTable.RowSnapshot;
import io.sinkron.node.state.ReplicatedState.StoreMove;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.CommandWire;
import io.sinkron.wire.ImageWire.AnswerWire;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decodes the commands in log entries, and encodes and decodes two parts of a snapshot: the remembered answers to
 * commands, and any unfinished move of the queues or the cache to or from an external store.
 */
@NullMarked
public final class StateCodec {
    private StateCodec() {}

    static void writeMove(WireWriter out, Optional<StoreMove> move) {
        out.bool(move.isPresent());
        move.ifPresent(begun -> {
            CommandId id = begun.command();
            out.text(begun.place().label()).varint(begun.value());
            out.node(id.origin()).varint(id.incarnation()).varint(id.sequence());
        });
    }

    static Optional<StoreMove> readMove(WireReader in) throws MalformedMessageException {
        if (!in.bool()) {
            return Optional.empty();
        }
        String label = in.text();
        Setting place = Setting.named(label)
                .filter(Setting::isPlace)
                .orElseThrow(() -> in.malformed("'" + label + "' is not a storage setting"));
        long value = in.varint(label, 0, 1);
        CommandId id = new CommandId(
                in.node(), in.varint("incarnation", 1, Long.MAX_VALUE), in.varint("sequence", 1, Long.MAX_VALUE));
        return Optional.of(new StoreMove(place, value, id));
    }

    static void writeRow(WireWriter out, RowSnapshot row) {
        out.node(row.origin()).varint(row.incarnation()).varint(row.low());
        writeRemembered(out, row.known());
        writeRemembered(out, row.late());
    }

    static RowSnapshot readRow(WireReader in, long untilMillis) throws MalformedMessageException {
        NodeId origin = in.node();
        long incarnation = in.varint("incarnation", 1, Long.MAX_VALUE);
        long low = in.varint("low", 1, Long.MAX_VALUE);
        long end = Math.min(low, Long.MAX_VALUE - AnswerTable.MAX_SPAN) + AnswerTable.MAX_SPAN;
        return new RowSnapshot(
                origin,
                incarnation,
                low,
                readRemembered(in, low, end - 1),
                readRemembered(in, 1, low - 1),
                untilMillis);
    }

    /**
     * Returns the command in a log entry, or empty if the entry is of another kind.
     *
     * @throws InvariantViolation if this release doesn't know the command. The node must stop, because skipping the
     *     command would make its state differ from that of the other members
     */
    public static Optional<Command> command(LogEntry entry) {
        if (entry.kind() != LogEntry.Kind.COMMAND) {
            return Optional.empty();
        }
        try {
            return Optional.of(CommandWire.decodeCommitted(entry.payload()));
        } catch (MalformedMessageException e) {
            throw new InvariantViolation("the log's entry " + entry.index()
                    + " is a command that this release doesn't know; start a newer release on this node: "
                    + e.getMessage());
        }
    }

    private static void writeRemembered(WireWriter out, List<Remembered> items) {
        out.count(items.size());
        for (Remembered item : items) {
            out.varint(item.sequence()).bool(item.answer().isPresent());
            item.answer().ifPresent(answer -> AnswerWire.write(out, answer));
        }
    }

    private static List<Remembered> readRemembered(WireReader in, long min, long max) throws MalformedMessageException {
        int count = in.count(2);
        List<Remembered> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            long sequence = in.varint("sequence", min, max);
            items.add(new Remembered(sequence, in.bool() ? Optional.of(AnswerWire.read(in)) : Optional.empty()));
        }
        return items;
    }
}
