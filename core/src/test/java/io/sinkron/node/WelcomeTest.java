package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.ClientGroup.Pipe;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a member welcomes a client, and what happens to its connection meanwhile. */
class WelcomeTest {
    private static final NodeId ID = ClientIds.of(NodeId.of("x"), 1);

    private final ClientGroup group = new ClientGroup();
    private final NodeId leader = group.members.leader();
    private final NodeId follower = MEMBERS.get(leader.equals(MEMBERS.get(0)) ? 1 : 0);

    private Pipe greet(NodeId member) {
        Pipe pipe = group.stranger(member);
        pipe.send(new ClientMessage.Hello(ID));
        group.members.settle();
        return pipe;
    }

    private static Optional<ClientMessage.Welcome> welcome(Pipe pipe) {
        return pipe.received.stream()
                .filter(ClientMessage.Welcome.class::isInstance)
                .map(ClientMessage.Welcome.class::cast)
                .findFirst();
    }

    @Test
    void aMemberWithAValidLeaseCatchesUpBeforeItWelcomes() {
        group.members.cut(follower);
        group.members.call(leader, new LockCommand.OpenSession("s", 60_000, "", leader));
        long seen = group.status(leader).appliedIndex();
        assertTrue(group.status(follower).appliedIndex() < seen);
        assertTrue(group.status(follower).isLeaseValid(group.members.now()));
        Pipe pipe = greet(follower);
        group.advance(50 * MILLI);
        assertEquals(List.of(), pipe.received);
        group.members.heal(follower);
        group.advance(1_500 * MILLI);
        assertTrue(welcome(pipe).orElseThrow().status().appliedIndex() >= seen);
    }

    @Test
    void aMemberThatCannotCatchUpSaysGoodbye() {
        group.members.cut(follower);
        Pipe pipe = greet(follower);
        group.advance(2_100 * MILLI);
        assertInstanceOf(ClientMessage.Goodbye.class, pipe.received.get(0));
        assertFalse(pipe.isOpen());
    }

    @Test
    void aClientThatGoesWhileItsMemberCatchesUpDoesNotReplaceItsOtherConnection() {
        Pipe served = greet(follower);
        group.members.cut(follower);
        greet(follower).reset();
        group.members.heal(follower);
        group.advance(2 * SECOND);
        assertTrue(served.isOpen());
    }

    @Test
    void aSecondConnectionOfAClientReplacesItsFirst() {
        Pipe first = greet(leader);
        Pipe second = greet(leader);
        assertFalse(first.isOpen());
        assertTrue(welcome(second).isPresent());
        assertEquals(1, group.members.node(leader).clients());
    }
}
