package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.queue.BrokerCluster.Host;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.VersionTicket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each ticket of a queue is higher than all that were drawn before it. */
class TicketsTest extends BrokerScenario {
    private static final QueueRequest DRAW = new QueueRequest.DrawTicket();

    private VersionTicket last = VersionTicket.NONE;

    private void drawsHigher(Host host) {
        VersionTicket ticket = assertInstanceOf(QueueReply.Drawn.class, cluster.await(host, "q", DRAW))
                .ticket();
        assertTrue(ticket.isAbove(last), ticket + " follows " + last);
        last = ticket;
    }

    @Test
    void ticketsGrowBeforeAQueueExistsAndAcrossItsDrop() {
        drawsHigher(owner);
        drawsHigher(other);
        assertInstanceOf(QueueAnswer.NoSuchQueue.class, cluster.await(owner, "q", new QueueRequest.Describe()));
        cluster.await(owner, "q", enqueue("first"));
        drawsHigher(owner);
        cluster.await(owner, "q", operate(new QueueOp.Drop()));
        drawsHigher(other);
    }

    @Test
    void ticketsGrowAcrossARestartOfTheOwner() {
        cluster.await(owner, "q", enqueue("first"));
        drawsHigher(other);
        drawsHigher(other);
        cluster.crash(owner);
        cluster.restart(owner);
        cluster.installEverywhere(cluster.viewOf(2, "n1", "n2", "n3"));
        owner.lease(true);
        drawsHigher(other);
    }

    @Test
    void aTicketCostsOneReadOfTheStore() {
        cluster.await(owner, "q", enqueue("first"));
        describe("q"); // names the dead-letter queue
        List<QueueOp> operations = new ArrayList<>();
        cluster.witnesses.add((queue, operation, answer) -> operations.add(operation));
        drawsHigher(other);
        assertEquals(List.of(new QueueOp.Stats()), operations);
    }

    @Test
    void aReplacedOwnerGivesOutNoTicket() {
        cluster.await(owner, "q", enqueue("first"));
        drawsHigher(owner);
        cluster.install(other, cluster.viewOf(2, other.id.value()));
        drawsHigher(other);
        long stale = cluster.call(owner, "q", DRAW, 5_000);
        cluster.runFor(1_000);
        assertFalse(owner.ended.containsKey(stale));
        cluster.installEverywhere(cluster.viewOf(3, "n1", "n2", "n3"));
        drawsHigher(owner);
    }
}
