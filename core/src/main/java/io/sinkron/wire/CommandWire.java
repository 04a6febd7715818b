package io.sinkron.wire;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.machine.cache.MemoryTable.ForgetDead;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.spi.MalformedMessageException;

/**
 * Encodes the payload of a command entry in the log: its id, the answered sequence numbers of its origin, a type byte,
 * and the command in its own package's format. The ranges of the type byte: cluster 1 to 15, lock 16 to 47, queue 48 to
 * 63, cache 64 to 79. Commands stay in logs for a long time, so a changed one gets a new type, and the old one stays
 * readable ({@code docs/internals/storage.md}). Thread-safe.
 */
public final class CommandWire {
    /** Precedes the type of a client's command, with its last valid time; from feature level 2 on. */
    private static final int OF_CLIENT = 0;

    private static final int FIRST_LOCK = 16;
    private static final int FIRST_QUEUE = 48;
    private static final int FIRST_MEMORY = 64;

    private CommandWire() {}

    /** Returns the bytes of a command. */
    public static Bytes encode(Command command) {
        WireWriter out = new WireWriter(128);
        out.node(command.id().origin());
        out.varint(command.id().incarnation());
        out.varint(command.id().sequence());
        out.varint(command.answeredBelow());
        if (command.isOfClient()) {
            out.u8(OF_CLIENT).varint(command.untilMillis());
        }
        writeBody(out, command.body());
        return out.toBytes();
    }

    static void writeBody(WireWriter out, CommandBody body) {
        if (body instanceof LockCommand lock) {
            LockWire.writeCommand(out, lock);
        } else if (body instanceof QueueCommand queue) {
            QueueWire.writeCommand(out, queue);
        } else if (body instanceof MemoryCommand memory) {
            CacheWire.writeCommand(out, memory);
        } else if (body instanceof ForgetDead forget) {
            CacheWire.writeCommand(out, forget);
        } else if (body instanceof ClusterCommand cluster) {
            ClusterWire.writeCommand(out, cluster);
        } else {
            throw new IllegalArgumentException(
                    "no codec for the command " + body.getClass().getName());
        }
    }

    /**
     * Returns the command in these bytes.
     *
     * @throws MalformedMessageException if they are not exactly one command
     */
    public static Command decode(Bytes bytes) throws MalformedMessageException {
        return decode(new WireReader(bytes));
    }

    /**
     * Returns the command of a committed entry. It must be applied, so this accepts more than {@link #decode}.
     *
     * @throws MalformedMessageException if the bytes are not exactly one command
     */
    public static Command decodeCommitted(Bytes bytes) throws MalformedMessageException {
        return decode(new WireReader(bytes).lenient());
    }

    private static Command decode(WireReader in) throws MalformedMessageException {
        NodeId origin = in.node();
        long incarnation = in.varint("incarnation", 1, Long.MAX_VALUE);
        long sequence = in.varint("sequence", 1, Long.MAX_VALUE);
        long answeredBelow = in.varint("answeredBelow", 0, Long.MAX_VALUE);
        int type = in.u8();
        long untilMillis = type == OF_CLIENT ? in.varint("untilMillis", 1, Long.MAX_VALUE) : 0;
        CommandBody body = readBody(type == OF_CLIENT ? in.u8() : type, in);
        in.end();
        return new Command(new CommandId(origin, incarnation, sequence), answeredBelow, body, untilMillis);
    }

    static CommandBody readBody(int type, WireReader in) throws MalformedMessageException {
        if (type < FIRST_LOCK) {
            return ClusterWire.readCommand(type, in);
        } else if (type < FIRST_QUEUE) {
            return LockWire.readCommand(type, in);
        }
        return type < FIRST_MEMORY ? QueueWire.readCommand(type, in) : CacheWire.readCommand(type, in);
    }
}
