package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.lock.FencingGuard;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks of a node that is cut off from the two others for a while. */
@Tag("slow")
@Timeout(60)
class LocksInOutagesTest {
    private static final List<String> NAMES = List.of("n1", "n2", "n3");
    private static final Duration SOON = Duration.ofSeconds(20);

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<Sinkron> nodes = new ArrayList<>();
    private Duration timeToLive = Duration.ofSeconds(2);
    private Sinkron cutOff;
    private Sinkron other;

    private void start() throws Exception {
        for (String name : NAMES) {
            nodes.add(Sinkron.builder()
                    .node(name)
                    .members(NAMES)
                    .transport(network.transport(NodeId.of(name)))
                    .volatileLog()
                    .lockTimeToLive(timeToLive)
                    .start());
        }
        for (Sinkron node : nodes) {
            node.whenReady().toCompletableFuture().get(30, TimeUnit.SECONDS);
        }
        NodeId leader = nodes.get(0).cluster().status().leader().orElseThrow();
        cutOff = nodes.stream()
                .filter(node -> !node.cluster().self().equals(leader))
                .findFirst()
                .orElseThrow();
        other = nodes.get(nodes.get(0) == cutOff ? 1 : 0);
    }

    @AfterEach
    void halt() {
        nodes.forEach(Sinkron::halt);
    }

    @Test
    void theHolderIsNotifiedBeforeAnotherOwnerGetsTheLock() throws Exception {
        start();
        LockHandle lock = cutOff.locks().lock("job", SOON);
        CountDownLatch lost = new CountDownLatch(1);
        lock.onLost(lost::countDown);
        network.isolate(cutOff.cluster().self());
        try (LockHandle next = other.locks().lock("job", SOON)) {
            assertFalse(lock.isValid());
            assertTrue(lost.await(0, TimeUnit.SECONDS), "told before the other one was granted");
            assertTrue(next.fencingToken() > lock.fencingToken());
        }
        lock.close();
    }

    @Test
    void theGuardedResourceRefusesTheWriteOfAHolderThatWasPaused() throws Exception {
        start();
        FencingGuard resource = new FencingGuard();
        LockHandle paused = cutOff.locks().lock("file", SOON);
        assertTrue(resource.admits(paused.fencingToken()));
        // The holder stands still from here on, and asks nobody whether its lock is valid.
        network.isolate(cutOff.cluster().self());
        try (LockHandle next = other.locks().lock("file", SOON)) {
            assertTrue(resource.admits(next.fencingToken()));
            assertFalse(resource.admits(paused.fencingToken()));
            assertTrue(resource.admits(next.fencingToken()), "the new holder goes on");
        }
    }

    @Test
    void aHoldOutlivesTheLossOfTheLeader() throws Exception {
        timeToLive = Duration.ofSeconds(8);
        start();
        NodeId leader = cutOff.cluster().status().leader().orElseThrow();
        Sinkron holder = cutOff;
        Sinkron third = nodes.stream()
                .filter(node -> node != holder && !node.cluster().self().equals(leader))
                .findFirst()
                .orElseThrow();
        LockHandle lock = holder.locks().lock("job", SOON);
        network.isolate(leader);
        // Longer than the session lives: keepalives must have reached the next leader.
        assertThrows(LockTimeoutException.class, () -> third.locks().lock("job", Duration.ofSeconds(10)));
        assertTrue(lock.isValid());
        lock.close();
        third.locks().lock("job", SOON).close();
    }

    @Test
    void aJdkLockThatWasLostInAnOutageIsNotEnteredAgain() throws Exception {
        start();
        Lock lock = cutOff.locks().asLock("account");
        lock.lock();
        network.isolate(cutOff.cluster().self());
        other.locks().lock("account", SOON).close();
        assertThrows(NotHolderException.class, lock::lock);
        network.heal();
        assertThrows(NotHolderException.class, lock::lock);
        assertThrows(NotHolderException.class, lock::unlock);
    }

    @Test
    void anAcquireThatIsGivenUpInAnOutageAfterItsWaitLeavesNoLock() throws Exception {
        timeToLive = Duration.ofMinutes(10);
        start();
        cutOff.locks().lock("opens the session", SOON).close();
        network.isolate(cutOff.cluster().self());
        CompletableFuture<LockHandle> asked =
                cutOff.locks().lockAsync(LockRequest.exclusive("orders").maxWait(Duration.ofMillis(10)));
        assertThrows(CompletionException.class, asked.orTimeout(300, TimeUnit.MILLISECONDS)::join);
        network.heal();
        cutOff.locks().lock("follows the acquire", SOON).close();
        other.locks().lock("orders", SOON).close();
    }

    @Test
    void aLockThatIsClosedInAnOutageIsFreeAfterIt() throws Exception {
        timeToLive = Duration.ofMinutes(10);
        start();
        LockHandle lock = cutOff.locks().lock("job", SOON);
        cutOff.locks().asLock("report").lock();
        network.isolate(cutOff.cluster().self());
        assertDoesNotThrow(lock::close);
        assertDoesNotThrow(() -> cutOff.locks().asLock("report").unlock());
        network.heal();
        other.locks().lock("job", SOON).close();
        other.locks().lock("report", SOON).close();
    }
}
