package io.sinkron.transport.inmemory.promise;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An operator can tell which program holds a lock, waits for it, or leads. */
class LabelsTest {
    private SimulatedNodes three;
    private int client;

    @BeforeEach
    void start() {
        three = new SimulatedNodes(Memory.REPLICATED);
        client = three.addClient();
    }

    @AfterEach
    void stop() {
        three.close();
    }

    private LockAdministration administration(int node) {
        return three.node(node).locks().administration();
    }

    @Test
    void membersAndClientsSeeTheLabelsOfHoldersAndWaiters() {
        LockRequest request = LockRequest.exclusive("report");
        three.call(0, () -> three.node(0).locks().lock(request.label("export")));
        three.call(
                1, () -> three.node(1).locks().lockAsync(request.label("import").maxWait(ofSeconds(60))));
        three.pass(ofMillis(100));

        for (int node : List.of(2, client)) {
            LockStatus status = three.call(node, () -> administration(node).status("report"));
            assertEquals("export", status.holders().get(0).label());
            assertEquals("import", status.waiters().get(0).label());
            LockStatus listed = three.call(node, () -> administration(node).locks("", "", 10))
                    .locks()
                    .get(0);
            assertEquals(status.holders(), listed.holders());
            assertEquals("import", listed.waiters().get(0).label());
            LockTimeoutException busy = assertThrows(
                    LockTimeoutException.class,
                    () -> three.call(node, () -> three.node(node).locks().lock("report", ofMillis(10))));
            assertEquals(status.holders(), busy.holders());
        }
    }

    @Test
    void everyCandidateNamesTheLeader() {
        LeaderElection first = elect(client);
        LeaderElection second = elect(1);
        NodeId leader = three.node(client).cluster().self();
        assertEquals(Optional.of(leader), three.call(client, first::leader));
        assertEquals(Optional.of(leader), three.call(1, second::leader));
        String label = three.call(0, () -> administration(0).status("scheduler"))
                .waiters()
                .get(0)
                .label();
        assertTrue(label.startsWith("n2/"), label);

        three.run(client, first::close);
        assertEquals(Optional.of(NodeId.of("n2")), three.call(client, first::leader));
        three.run(1, second::close);
        assertEquals(Optional.empty(), three.call(1, second::leader));
    }

    private LeaderElection elect(int node) {
        LeaderElection election =
                three.call(node, () -> three.node(node).locks().elect("scheduler", LeaderElection.Term::awaitLoss));
        three.pass(ofMillis(100));
        return election;
    }
}
