package io.sinkron.wire;

import io.sinkron.Answer;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.spi.MalformedMessageException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes and decodes a client's requests and their answers. An answer's type byte is 1 to 15 for common refusals, 16
 * to 63 for locks, 64 to 95 for queues, and 96 to 111 for the cluster.
 */
@NullMarked
final class ClientCallWire {
    private static final int READ_LOCKS = 1;
    private static final int KEEP_ALIVE = 2;
    private static final int TO_QUEUE = 3;
    private static final int LIST_QUEUES = 4;
    private static final int RECONFIGURE = 5;
    private static final int TRANSFER = 6;

    private static final int FIRST_QUEUE = 64;
    private static final int MEMBERS_CHANGED = 96;
    private static final int LEADER_IS = 97;
    private static final int CHANGE_IN_PROGRESS = 98;
    private static final int NO_SUCH_MEMBER = 99;

    private ClientCallWire() {}

    static void write(WireWriter out, ClientRequest request) {
        switch (request) {
            case ClientRequest.ToQueue r ->
                QueueWire.writeRequest(out.u8(TO_QUEUE).text(r.queue()), r.request());
            case ClientRequest.KeepAlive r -> out.u8(KEEP_ALIVE).text(r.session());
            case ClientRequest.ReadLocks r -> {
                LockWire.writeCommand(out.u8(READ_LOCKS), r.read());
                out.bool(r.isStale());
            }
            case ClientRequest.ListQueues r ->
                out.u8(LIST_QUEUES).text(r.after()).varint(r.limit());
            case ClientRequest.Reconfigure r -> {
                MembershipChange change = r.change();
                ClusterWire.writeChange(out.u8(RECONFIGURE), change.voters(), change.learners(), change.removed());
            }
            case ClientRequest.Transfer r -> {
                out.u8(TRANSFER).bool(r.to().isPresent());
                r.to().ifPresent(out::node);
            }
        }
    }

    static ClientRequest readRequest(WireReader in) throws MalformedMessageException {
        int type = in.u8();
        return switch (type) {
            case READ_LOCKS -> new ClientRequest.ReadLocks(LockWire.readCommand(in.u8(), in), in.bool());
            case KEEP_ALIVE -> new ClientRequest.KeepAlive(in.text());
            case TO_QUEUE -> new ClientRequest.ToQueue(in.text(), QueueWire.readRequest(in));
            case LIST_QUEUES -> new ClientRequest.ListQueues(in.text(), in.varint32("limit"));
            case RECONFIGURE -> new ClientRequest.Reconfigure(ClusterWire.readMembershipChange(in));
            case TRANSFER -> new ClientRequest.Transfer(in.bool() ? Optional.of(in.node()) : Optional.empty());
            default -> throw in.malformed("no request of a client has the type " + type);
        };
    }

    static void write(WireWriter out, Answer answer) {
        if (answer instanceof LockAnswer lock) {
            LockWire.writeAnswer(out, lock);
        } else if (answer instanceof ClusterAnswer.MembersChanged a) {
            out.u8(MEMBERS_CHANGED).varint(a.index());
        } else if (answer instanceof ClusterAnswer.LeaderIs a) {
            out.u8(LEADER_IS).node(a.leader()).varint(a.term());
        } else if (answer instanceof ClusterAnswer.ChangeInProgress a) {
            out.u8(CHANGE_IN_PROGRESS).text(a.detail());
        } else if (answer instanceof ClusterAnswer.NoSuchMember a) {
            out.u8(NO_SUCH_MEMBER).text(a.detail());
        } else {
            QueueWire.writeAny(out, answer);
        }
    }

    static Answer readAnswer(WireReader in) throws MalformedMessageException {
        int type = in.u8();
        return switch (type) {
            case MEMBERS_CHANGED -> new ClusterAnswer.MembersChanged(in.varint());
            case LEADER_IS -> new ClusterAnswer.LeaderIs(in.node(), in.varint());
            case CHANGE_IN_PROGRESS -> new ClusterAnswer.ChangeInProgress(in.text());
            case NO_SUCH_MEMBER -> new ClusterAnswer.NoSuchMember(in.text());
            default ->
                type >= RefusalWire.FIRST_OTHER && type < FIRST_QUEUE
                        ? LockWire.readAnswer(type, in)
                        : QueueWire.readAny(type, in);
        };
    }
}
