package io.sinkron.wire;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Limits;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.machine.cache.CacheMessage.AuditQuery;
import io.sinkron.machine.cache.CacheMessage.AuditReply;
import io.sinkron.machine.cache.CacheMessage.AuditedCopy;
import io.sinkron.machine.cache.CacheMessage.Backup;
import io.sinkron.machine.cache.CacheMessage.BackupAck;
import io.sinkron.machine.cache.CacheMessage.BackupQuery;
import io.sinkron.machine.cache.CacheMessage.BackupRelease;
import io.sinkron.machine.cache.CacheMessage.BusRd;
import io.sinkron.machine.cache.CacheMessage.BusRdX;
import io.sinkron.machine.cache.CacheMessage.BusUpgr;
import io.sinkron.machine.cache.CacheMessage.Changed;
import io.sinkron.machine.cache.CacheMessage.Grant;
import io.sinkron.machine.cache.CacheMessage.GrantAck;
import io.sinkron.machine.cache.CacheMessage.Interest;
import io.sinkron.machine.cache.CacheMessage.Permission;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.CacheMessage.SnoopResponse;
import io.sinkron.machine.cache.CacheMessage.StateQuery;
import io.sinkron.machine.cache.CacheMessage.StateReply;
import io.sinkron.machine.cache.CacheMessage.WriteBack;
import io.sinkron.machine.cache.CacheMessage.WriteBackAck;
import io.sinkron.machine.cache.LineState;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.cache.RecentWrites;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.MemoryValue.RecentWrite;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The binary form of the cache's messages, commands and remembered answers. Messages have the types 96 to 127, commands
 * 64 to 79, remembered answers 96 to 127. Every message begins with its epoch and key.
 */
public final class CacheWire {
    /** Records of an image. */
    private static final int MEMORY = 48;

    private static final int MEMORY_KEY = 49;
    private static final int MEMORY_HORIZON = 50;
    private static final int BUS_RD = 96;
    private static final int BUS_RDX = 97;
    private static final int BUS_UPGR = 98;
    private static final int SNOOP = 99;
    private static final int SNOOP_RESPONSE = 100;
    private static final int GRANT = 101;
    private static final int GRANT_ACK = 102;
    private static final int WRITE_BACK = 103;
    private static final int WRITE_BACK_ACK = 104;
    private static final int BACKUP = 105;
    private static final int BACKUP_ACK = 106;
    private static final int BACKUP_RELEASE = 107;
    private static final int BACKUP_QUERY = 108;
    private static final int STATE_QUERY = 109;
    private static final int STATE_REPLY = 110;
    private static final int AUDIT_QUERY = 111;
    private static final int AUDIT_REPLY = 112;
    private static final int INTEREST = 113;
    // 114 was a message of the feature levels up to 3.
    private static final int SETTLE = 115;
    private static final int SETTLED = 116;
    private static final int NUMBERED_CHANGE = 117;
    private static final int CHANGES_SENT = 118;

    private static final int MEMORY_COMMAND = 64;
    private static final int FORGET_DEAD = 65;
    private static final int RAISE_HORIZON = 66;
    private static final int EXECUTED = 96;

    private static final int GET_FENCED = 0;
    private static final int PUT_IF_NEWER = 1;
    private static final int SWEEP = 2;
    private static final int FENCE = 3;
    /** A fence with a floor of its own; from feature level 2 on. */
    private static final int FENCE_WITH_FLOOR = 4;

    private static final int FETCHED = 0;
    private static final int STORED = 1;
    private static final int FENCED = 2;
    private static final int SWEPT = 3;

    private static final int MIN_RECENT_BYTES = 12;
    private static final int MIN_OPERATION_BYTES = 3;
    private static final int MIN_ANSWER_BYTES = 2;

    private static final Permission[] PERMISSIONS = Permission.values();
    private static final LineState[] STATES = LineState.values();
    private static final ChangeKind[] CHANGES = ChangeKind.values();

    private CacheWire() {}

    /** Writes the type and the message. */
    public static void write(WireWriter out, CacheMessage message) {
        switch (message) {
            case BusRd m -> head(out, BUS_RD, m).varint(m.request());
            case BusRdX m -> head(out, BUS_RDX, m).varint(m.request());
            case BusUpgr m -> head(out, BUS_UPGR, m).varint(m.request());
            case Snoop m -> head(out, SNOOP, m).varint(m.txn()).bool(m.exclusive());
            case SnoopResponse m -> {
                head(out, SNOOP_RESPONSE, m)
                        .varint(m.txn())
                        .bool(m.keptShared())
                        .bool(m.backedUp());
                writeOptional(out, m.dirty());
            }
            case Grant m -> {
                head(out, GRANT, m)
                        .varint(m.request())
                        .varint(m.txn())
                        .u8(m.permission().ordinal());
                m.data().ifPresent(data -> writeValue(out.bool(m.stored()), data));
            }
            case GrantAck m -> head(out, GRANT_ACK, m).varint(m.txn()).bool(m.accepted());
            case WriteBack m -> writeValue(head(out, WRITE_BACK, m), m.value());
            case WriteBackAck m -> head(out, WRITE_BACK_ACK, m).varint(m.version());
            case Backup m -> writeValue(head(out, BACKUP, m), m.value());
            case BackupAck m -> head(out, BACKUP_ACK, m).varint(m.version());
            case BackupRelease m -> head(out, BACKUP_RELEASE, m).varint(m.version());
            case BackupQuery m -> head(out, BACKUP_QUERY, m).varint(m.version());
            case StateQuery m -> head(out, STATE_QUERY, m).varint(m.query());
            case StateReply m ->
                head(out, STATE_REPLY, m).varint(m.query()).u8(m.state().ordinal());
            case AuditQuery m -> head(out, AUDIT_QUERY, m).varint(m.audit());
            case AuditReply m -> writeCopy(head(out, AUDIT_REPLY, m).varint(m.audit()), m.copy());
            case Interest m -> {
                head(out, INTEREST, m).varint(m.generation()).count(m.regions().size());
                m.regions().forEach(out::text);
            }
            case CacheMessage.Settle m ->
                head(out, SETTLE, m).varint(m.round()).varint(m.version()).list(m.candidates(), WireWriter::bytes);
            case CacheMessage.Settled m ->
                head(out, SETTLED, m).varint(m.round()).varint(m.version()).list(m.used(), WireWriter::bytes);
            case CacheMessage.ChangesSent m ->
                head(out, CHANGES_SENT, m)
                        .varint(m.generation())
                        .varint(m.sequence())
                        .varint(m.idleNanos());
            case Changed m ->
                head(out, NUMBERED_CHANGE, m)
                        .varint(m.version())
                        .u8(m.kind().ordinal())
                        .varint(m.generation())
                        .varint(m.sequence())
                        .bool(m.evicted());
        }
    }

    private static Interest readInterest(long epoch, Bytes key, WireReader in) throws MalformedMessageException {
        if (!key.isEmpty()) {
            throw in.malformed("what a node listens to is about a key");
        }
        long generation = natural(in, "generation");
        int count = in.count(1);
        if (count > Interest.MAX_REGIONS) {
            throw in.malformed(count + " caches, at most " + Interest.MAX_REGIONS + " are allowed");
        }
        List<String> regions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            regions.add(in.text());
        }
        return new Interest(epoch, generation, regions);
    }

    private static CacheMessage readSettle(int type, long epoch, Bytes key, WireReader in)
            throws MalformedMessageException {
        long round = natural(in, "round");
        long version = in.varint("version", 0, Limits.MAX_VERSION);
        List<Bytes> keys = in.list(1, WireReader::bytes);
        if (!key.isEmpty() || keys.size() > CacheMessage.Settle.MAX_CANDIDATES) {
            throw in.malformed(
                    "a step of eviction has a key of " + key.size() + " bytes and " + keys.size() + " candidates");
        }
        return type == SETTLE
                ? new CacheMessage.Settle(epoch, round, version, keys)
                : new CacheMessage.Settled(epoch, round, version, keys);
    }

    private static Changed readChanged(long epoch, Bytes key, WireReader in) throws MalformedMessageException {
        long version = natural(in, "version");
        ChangeKind kind = CHANGES[index(in, "kind", CHANGES.length)];
        long generation = natural(in, "generation");
        return new Changed(epoch, key, version, kind, generation, in.varint("sequence", 1, Long.MAX_VALUE), in.bool());
    }

    private static CacheMessage readChangesSent(long epoch, Bytes key, WireReader in) throws MalformedMessageException {
        if (!key.isEmpty()) {
            throw in.malformed("the answer to an announcement has a key of " + key.size() + " bytes");
        }
        return new CacheMessage.ChangesSent(
                epoch, natural(in, "generation"), natural(in, "sequence"), natural(in, "idle time"));
    }

    private static void writeCopy(WireWriter out, AuditedCopy copy) {
        out.u8(copy.state().ordinal()).bool(copy.dirty()).bool(copy.serving()).bool(copy.present());
        out.varint(copy.version()).fixed64(copy.hash());
        out.varint(copy.grantEpoch()).varint(copy.grantTxn());
    }

    private static AuditedCopy readCopy(WireReader in) throws MalformedMessageException {
        LineState state = STATES[index(in, "state", STATES.length)];
        boolean dirty = in.bool();
        boolean serving = in.bool();
        boolean present = in.bool();
        long version = natural(in, "version");
        long hash = in.fixed64();
        return new AuditedCopy(state, dirty, serving, present, version, hash, natural(in, "epoch"), natural(in, "txn"));
    }

    private static WireWriter head(WireWriter out, int type, CacheMessage message) {
        return out.u8(type).varint(message.epoch()).bytes(message.key());
    }

    /** Reads the message of this type; the type byte has been read already. */
    public static CacheMessage read(int type, WireReader in) throws MalformedMessageException {
        if (type < BUS_RD || type > CHANGES_SENT) {
            throw in.malformed("no cache message has the type " + type);
        }
        long epoch = natural(in, "epoch");
        Bytes key = in.bytes();
        return switch (type) {
            case BUS_RD -> new BusRd(epoch, key, natural(in, "request"));
            case BUS_RDX -> new BusRdX(epoch, key, natural(in, "request"));
            case BUS_UPGR -> new BusUpgr(epoch, key, natural(in, "request"));
            case SNOOP -> new Snoop(epoch, key, natural(in, "txn"), in.bool());
            case SNOOP_RESPONSE -> readSnoopResponse(epoch, key, in);
            case GRANT -> readGrant(epoch, key, in);
            case GRANT_ACK -> new GrantAck(epoch, key, natural(in, "txn"), in.bool());
            case WRITE_BACK -> new WriteBack(epoch, key, readValue(in));
            case WRITE_BACK_ACK -> new WriteBackAck(epoch, key, natural(in, "version"));
            case BACKUP -> new Backup(epoch, key, readValue(in));
            case BACKUP_ACK -> new BackupAck(epoch, key, natural(in, "version"));
            case BACKUP_RELEASE -> new BackupRelease(epoch, key, natural(in, "version"));
            case BACKUP_QUERY -> new BackupQuery(epoch, key, natural(in, "version"));
            case STATE_QUERY -> new StateQuery(epoch, key, natural(in, "query"));
            case STATE_REPLY ->
                new StateReply(epoch, key, natural(in, "query"), STATES[index(in, "state", STATES.length)]);
            case AUDIT_QUERY -> new AuditQuery(epoch, key, natural(in, "audit"));
            case AUDIT_REPLY -> new AuditReply(epoch, key, natural(in, "audit"), readCopy(in));
            case INTEREST -> readInterest(epoch, key, in);
            case SETTLE, SETTLED -> readSettle(type, epoch, key, in);
            case CHANGES_SENT -> readChangesSent(epoch, key, in);
            case NUMBERED_CHANGE -> readChanged(epoch, key, in);
            default -> throw in.malformed("no cache message has the type " + type);
        };
    }

    private static Grant readGrant(long epoch, Bytes key, WireReader in) throws MalformedMessageException {
        long request = natural(in, "request");
        long txn = natural(in, "txn");
        Permission permission = PERMISSIONS[index(in, "permission", PERMISSIONS.length)];
        if (permission == Permission.MODIFY_IN_PLACE) {
            return new Grant(epoch, key, request, txn, permission, Optional.empty(), true);
        }
        boolean stored = in.bool();
        return new Grant(epoch, key, request, txn, permission, Optional.of(readValue(in)), stored);
    }

    private static SnoopResponse readSnoopResponse(long epoch, Bytes key, WireReader in)
            throws MalformedMessageException {
        long txn = natural(in, "txn");
        boolean keptShared = in.bool();
        boolean backedUp = in.bool();
        return new SnoopResponse(epoch, key, txn, keptShared, readOptional(in), backedUp);
    }

    /** Writes a value as caches and main memory store it. */
    public static void writeValue(WireWriter out, MemoryValue value) {
        out.varint(value.version()).bool(value.deleted()).bytes(value.value());
        out.varint(value.expiresAtMillis()).count(value.recent().size());
        for (RecentWrite write : value.recent()) {
            out.text(write.key()).fixed64(write.fingerprint()).varint(write.version());
            out.bool(write.deleted()).varint(write.atMillis());
        }
    }

    /** Reads a value written by {@link #writeValue}. */
    public static MemoryValue readValue(WireReader in) throws MalformedMessageException {
        long version = natural(in, "version");
        boolean deleted = in.bool();
        Bytes value = in.bytes();
        long expires = natural(in, "expiry");
        int count = in.count(MIN_RECENT_BYTES);
        if (count > RecentWrites.MAX_RECORDS) {
            throw in.malformed(count + " remembered writes, at most " + RecentWrites.MAX_RECORDS + " are allowed");
        }
        List<RecentWrite> recent = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            recent.add(
                    new RecentWrite(in.text(), in.fixed64(), natural(in, "version"), in.bool(), natural(in, "time")));
        }
        return new MemoryValue(version, deleted, value, expires, recent);
    }

    private static void writeOptional(WireWriter out, Optional<MemoryValue> value) {
        out.bool(value.isPresent());
        value.ifPresent(present -> writeValue(out, present));
    }

    private static Optional<MemoryValue> readOptional(WireReader in) throws MalformedMessageException {
        return in.bool() ? Optional.of(readValue(in)) : Optional.empty();
    }

    /** Writes the type and the command. */
    public static void writeCommand(WireWriter out, MemoryCommand command) {
        out.u8(MEMORY_COMMAND).count(command.operations().size());
        for (MemoryOp op : command.operations()) {
            if (op instanceof MemoryOp.Sweep sweep) {
                out.u8(SWEEP).bytes(sweep.from()).bytes(sweep.to());
                out.text(sweep.cursor()).varint(sweep.limit());
                continue;
            }
            if (op instanceof MemoryOp.Fence fence && !fence.equals(new MemoryOp.Fence(fence.epoch()))) {
                out.u8(FENCE_WITH_FLOOR).varint(fence.epoch()).varint(fence.floor());
                continue;
            }
            int kind = op instanceof MemoryOp.PutIfNewer
                    ? PUT_IF_NEWER
                    : op instanceof MemoryOp.Fence ? FENCE : GET_FENCED;
            out.u8(kind).bytes(op.key()).varint(op.epoch());
            if (op instanceof MemoryOp.PutIfNewer put) {
                writeValue(out, put.value());
            }
        }
    }

    /** Writes the type and the command. */
    public static void writeCommand(WireWriter out, MemoryTable.ForgetDead command) {
        out.u8(command.keepsDead() ? RAISE_HORIZON : FORGET_DEAD)
                .varint(command.epoch())
                .varint(command.horizon());
    }

    /** Reads the command of this type; the type byte has been read already. */
    public static CommandBody readCommand(int type, WireReader in) throws MalformedMessageException {
        if (type == FORGET_DEAD || type == RAISE_HORIZON) {
            return new MemoryTable.ForgetDead(natural(in, "epoch"), natural(in, "horizon"), type == RAISE_HORIZON);
        }
        if (type != MEMORY_COMMAND) {
            throw in.malformed("no cache command has the type " + type);
        }
        int count = in.count(MIN_OPERATION_BYTES);
        List<MemoryOp> operations = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            operations.add(readOperation(in));
        }
        return new MemoryCommand(operations);
    }

    private static MemoryOp readOperation(WireReader in) throws MalformedMessageException {
        int kind = index(in, "operation", FENCE_WITH_FLOOR + 1);
        if (kind == FENCE_WITH_FLOOR) {
            return new MemoryOp.Fence(natural(in, "epoch"), natural(in, "version"));
        }
        Bytes key = in.bytes();
        if (kind == SWEEP) {
            Bytes to = in.bytes();
            return new MemoryOp.Sweep(key, to, in.text(), (int) in.varint("limit", 1, MemoryOp.Sweep.MAX_SWEEP));
        }
        if (kind == FENCE && !key.isEmpty()) {
            throw in.malformed("a fence has a key of " + key.size() + " bytes");
        }
        long epoch = natural(in, "epoch");
        return switch (kind) {
            case PUT_IF_NEWER -> new MemoryOp.PutIfNewer(key, epoch, readValue(in));
            case FENCE -> new MemoryOp.Fence(epoch);
            default -> new MemoryOp.GetFenced(key, epoch);
        };
    }

    /** Writes the type and the answer. */
    public static void writeAnswer(WireWriter out, MemoryCommand.Executed executed) {
        out.u8(EXECUTED).count(executed.answers().size());
        for (MemoryAnswer answer : executed.answers()) {
            switch (answer) {
                case MemoryAnswer.Fetched fetched -> writeValue(out.u8(FETCHED), fetched.value());
                case MemoryAnswer.Stored stored -> out.u8(STORED).varint(stored.version());
                case MemoryAnswer.Swept swept ->
                    out.u8(SWEPT).varint(swept.removed()).text(swept.cursor());
                case MemoryAnswer.Fenced fenced -> out.u8(FENCED).varint(fenced.fence());
            }
        }
    }

    /** Reads the answer of this type; the type byte has been read already. */
    public static MemoryCommand.Executed readAnswer(int type, WireReader in) throws MalformedMessageException {
        if (type != EXECUTED) {
            throw in.malformed("no cache answer has the type " + type);
        }
        int count = in.count(MIN_ANSWER_BYTES);
        List<MemoryAnswer> answers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            answers.add(
                    switch (index(in, "answer", SWEPT + 1)) {
                        case FETCHED -> new MemoryAnswer.Fetched(readValue(in));
                        case STORED -> new MemoryAnswer.Stored(natural(in, "version"));
                        case SWEPT -> new MemoryAnswer.Swept((int) in.varint("count", 0, Integer.MAX_VALUE), in.text());
                        default -> new MemoryAnswer.Fenced(natural(in, "fence"));
                    });
        }
        return new MemoryCommand.Executed(answers);
    }

    static void writeRecord(WireWriter out, MemoryTable.Record record) {
        switch (record) {
            case MemoryTable.Head head -> out.u8(MEMORY).varint(head.fence()).varint(head.floor());
            case MemoryTable.Horizon horizon -> {
                out.u8(MEMORY_HORIZON).varint(horizon.epoch()).varint(horizon.version());
                out.varint(horizon.markVersion()).varint(horizon.markMillis());
            }
            case MemoryTable.Entry entry -> {
                out.u8(MEMORY_KEY).bytes(entry.key()).varint(entry.endMillis());
                writeValue(out, entry.value());
            }
        }
    }

    static MemoryTable.Record readRecord(int type, WireReader in) throws MalformedMessageException {
        if (type == MEMORY) {
            return new MemoryTable.Head(natural(in, "fence"), natural(in, "floor"));
        } else if (type == MEMORY_HORIZON) {
            return new MemoryTable.Horizon(
                    natural(in, "epoch"), natural(in, "version"), natural(in, "version"), natural(in, "time"));
        } else if (type == MEMORY_KEY) {
            Bytes key = in.bytes();
            long endMillis = natural(in, "end");
            return new MemoryTable.Entry(key, readValue(in), endMillis);
        }
        throw in.malformed("no record of main memory has the type " + type);
    }

    static int index(WireReader in, String name, int size) throws MalformedMessageException {
        int value = in.u8();
        if (value >= size) {
            throw in.malformed(name + " is " + value + ", the greatest known is " + (size - 1));
        }
        return value;
    }

    private static long natural(WireReader in, String name) throws MalformedMessageException {
        return in.varint(name, 0, Long.MAX_VALUE);
    }
}
