package io.sinkron.outbox;

import static io.sinkron.outbox.TestDatabase.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.logging.LogWriter;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.TestCluster;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class H2OutboxTest extends OutboxContract {
    H2OutboxTest() {
        super(Dialect.H2);
    }

    @Test
    void aRelayThatStopsWithoutAnAnswerSuppressesNoWarning() throws Exception {
        RelayLocation running = new RelayLocation();
        RelayLocation stopping = new RelayLocation();
        running.register();
        stopping.register();
        AtomicInteger warnings = new AtomicInteger();
        RelayLocation.ifUnread(new Location("url", "server", "tenant", ""), warnings::incrementAndGet);
        stopping.stop();
        running.answer(new Database(database.pool, 20));
        running.stop();
        assertEquals(1, warnings.get());
    }

    @Test
    void closingWaitsForTheLinesThatASlowBackendIsWriting() throws Exception {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        try (OutboxRelay relay = Outbox.startRelay(node, database.pool)) {
            await("the relay is active", relay::isActive);
            LogWriter.submit(written.completeOnTimeout(true, 200, TimeUnit.MILLISECONDS)::join, false);
        }
        assertTrue(written.isDone());
    }

    @Test
    void closingEndsAlthoughTheBackendIsBlocked() throws Exception {
        CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
        LogWriter.submit(unblocked.completeOnTimeout(true, 30, TimeUnit.SECONDS)::join, false);
        Outbox.startRelay(node, database.pool).close();
        assertTrue(unblocked.complete(true), "close() has waited for as long as the backend was blocked");
    }

    @Test
    void anOverloadDelaysRowsWithoutShrinkingTheirBatch() throws Exception {
        database.add(name, bodies(40));
        List<Integer> batches = new ArrayList<>();
        Forwarder.Sender refusingFour = (queue, batch) -> {
            batches.add(batch.size());
            return batches.size() > 4
                    ? OutboxRelay.senderOf(node).send(queue, batch)
                    : CompletableFuture.failedFuture(
                            new UnavailableException(new Refusal.Overloaded("waiting sends", 1)));
        };
        Forwarder patient = new Forwarder(table(database.pool), refusingFour, Duration.ofHours(1));
        forward(patient);
        forward(patient);
        assertEquals(List.of(40), batches);

        Forwarder eager = new Forwarder(table(database.pool), refusingFour, Duration.ZERO);
        try (Warnings warnings = new Warnings(Forwarder.class)) {
            for (int i = 0; i < 4; i++) {
                forward(eager);
            }
            assertEquals(1, warnings.lines().size());
        }
        assertEquals(List.of(40, 40, 40, 40, 40), batches);
        assertEquals(List.of(bodies(40)), drain(name));
    }

    @Test
    void onlyASampleOfTheCommitsCostsAnotherStatement() throws Exception {
        AtomicInteger moments = new AtomicInteger();
        ManagedOutbox outbox = new ManagedOutbox(database.pool);
        for (int i = 0; i < 100; i++) {
            commit(outbox, database.watched(moments::incrementAndGet));
        }
        assertTrue(moments.get() / 2 < 115, moments::toString);
    }

    @Test
    void aReplicaBehindTheSameUrlHasTheSameOutboxButAnotherServerDoesNot() {
        Location written = new Location("proxy", "primary", "shop", "");
        assertTrue(written.isSameOutbox(new Location("proxy", "replica", "shop", "")));
        assertFalse(written.isSameOutbox(new Location("elsewhere", "other", "shop", "")));
    }

    @Test
    @Tag("slow")
    void aSingleNodeSucceedsAClusterIfItIsDurable(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.start(2);
                Sinkron durable = durableNode(directory)) {
            for (Sinkron each : List.of(cluster.addClient("client"), cluster.node("n1"), durable)) {
                database.add(name, "paid");
                try (OutboxRelay relay = Outbox.startRelay(each, database.pool, Duration.ofDays(1))) {
                    await("the row is sent", () -> relay.sent() == 1);
                }
                assertFalse(new Lease(new Database(database.pool, 20), "ide", true).hold());
            }
        }
    }

    @Test
    @Tag("slow")
    void anIdleRelayRunsAtMostTenStatementsASecond() throws Exception {
        AtomicInteger moments = new AtomicInteger();
        try (OutboxRelay relay = Outbox.startRelay(node, database.watched(moments::incrementAndGet))) {
            await("the relay is active", relay::isActive);
            Thread.sleep(200);
            long began = System.nanoTime();
            moments.set(0);
            Thread.sleep(2_000);
            assertTrue(moments.get() / 2 <= (System.nanoTime() - began) / 100_000_000, moments::toString);
        }
    }

    @Test
    @Tag("slow")
    void aCommitEndsThePauseOfABusyRelayAndOfAnIdleOne() throws Exception {
        ManagedOutbox outbox = new ManagedOutbox(database.pool);
        try (OutboxRelay relay = outbox.startRelay(node, Duration.ofDays(1))) {
            for (int idleMillis : List.of(0, 130)) {
                long fastest = Long.MAX_VALUE;
                for (int i = 0; i < (idleMillis == 0 ? 100 : 8); i++) {
                    Thread.sleep(idleMillis);
                    long sent = relay.sent();
                    long began = System.nanoTime();
                    commit(outbox, database.pool);
                    while (relay.sent() == sent) {
                        LockSupport.parkNanos(100_000);
                    }
                    fastest = Math.min(fastest, System.nanoTime() - began);
                }
                assertTrue(fastest < 20_000_000, fastest + " ns after " + idleMillis + " ms");
            }
        }
    }

    @Test
    @Tag("slow")
    void commitsThatAddNoRowKeepTheDatabaseMostlyIdle() {
        AtomicInteger moments = new AtomicInteger();
        ManagedOutbox outbox = new ManagedOutbox(database.watched(() -> {
            Thread.sleep(1);
            return moments.incrementAndGet();
        }));
        long began = System.nanoTime();
        OutboxRelay relay = outbox.startRelay(node, Duration.ofDays(1));
        try (relay) {
            for (int i = 0; i < 1_000; i++) {
                LockSupport.parkNanos(1_000_000);
                outbox.committed();
            }
        }
        assertTrue(moments.get() / 2 <= (System.nanoTime() - began) / 14_000_000 + 15, moments::toString);
    }

    @Test
    void aRunningRelayLetsATopicForgetItsIds() throws Exception {
        node.queues().bind(name, name + " bound");
        database.add(name, bodies(2_500));
        List<String> keys = database.column("SELECT message_key FROM sinkron_outbox ORDER BY id");
        Database source = new Database(database.pool, 20);
        try (OutboxRelay relay = OutboxRelay.start(node, source, Duration.ofDays(1), false, Duration.ofMillis(50))) {
            await("all rows are sent", () -> relay.sent() == keys.size());
            await("the last id is forgotten", () -> !remembers(keys.getLast()));
            assertFalse(remembers(keys.getFirst()));
        }
        await("each row is copied", () -> queue(name + " bound").stats().enqueued() == keys.size());
    }

    @Test
    void idsAreForgottenUnderALowMaxCommandBytes() throws Exception {
        try (Sinkron small = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .maxCommandBytes(8 << 10)
                .start()) {
            small.awaitReady(Duration.ofMinutes(1));
            Lease lease = new Lease(new Database(database.pool, 20), "shop");
            SentIds ids = new SentIds(small.internals().clientQueues(), lease, Duration.ZERO);
            assertTrue(lease.holdNow());
            database.add(name, bodies(600));
            var forwarder = new Forwarder(table(database.pool), OutboxRelay.senderOf(small), Duration.ofHours(1));
            for (int step = 0; step < 600 && database.count("waiting") > 0; step++) {
                forwarder.step(ids);
            }
            ids.forgetDue();
            var queue = small.queue(name, Codec.utf8());
            assertEquals(600, queue.stats().enqueued());
            Message<String> probe = Message.of("probe").deduplicationId(keyOf(599));
            await("the id is forgotten", () -> {
                queue.send(probe);
                return queue.stats().enqueued() > 600;
            });
        }
    }

    @Test
    void anIdOutlivesAMarkThatTheDatabaseLosesInAFailover() throws Exception {
        database.add(name, "paid");
        try (OutboxRelay relay = Outbox.startRelay(node, database.pool)) {
            await("the row is sent", () -> relay.sent() == 1);
            database.add(name, "later");
            await("another row is sent", () -> relay.sent() == 2);
            database.execute("UPDATE sinkron_outbox SET state = 'waiting'");
            database.awaitSent();
        }
        assertEquals(List.of("paid", "later"), drain(name));
    }

    @Test
    @Tag("slow")
    void theLastPassEndsAlthoughRowsKeepComing(@TempDir Path directory) throws Exception {
        DataSource busy = database.watched(() -> {
            database.execute(
                    "INSERT INTO sinkron_outbox (queue, body) SELECT '" + name + "', 'x' FROM system_range(1, 200)");
            return null;
        });
        try (Sinkron durable = durableNode(directory)) {
            OutboxRelay relay = Outbox.startRelay(durable, busy);
            await("the relay sends", () -> relay.sent() > 0);
            relay.close();
            await("the relay has stopped", () -> relay.status().isEmpty());
            assertFalse(relay.isActive());
        }
        assertTrue(database.count("waiting") > 0);
    }

    @Test
    void aClosingRelayMovesNoRowsIntoMemoryThatIsAboutToVanish() throws Exception {
        CompletableFuture<Void> failed = new CompletableFuture<>();
        // After a failure the relay pauses, so only a last pass could send the row.
        DataSource failingOnce = database.watched(() -> {
            if (failed.complete(null)) {
                throw new AssertionError("the first statement fails");
            }
            return null;
        });
        database.add(name, "paid");
        OutboxRelay relay = Outbox.startRelay(node, failingOnce);
        failed.join();
        relay.close();

        assertEquals(1, database.count("waiting"));
    }

    @Test
    @Tag("slow")
    void aRelayReleasesItsLeaseThroughABusyPool(@TempDir Path directory) throws Exception {
        AtomicInteger delayMillis = new AtomicInteger();
        DataSource slow = database.watched(() -> {
            Thread.sleep(delayMillis.get());
            return null;
        });
        try (Sinkron durable = durableNode(directory);
                OutboxRelay relay = Outbox.startRelay(durable, slow)) {
            await("the relay is active", relay::isActive);
            delayMillis.set(750);
        }
        assertTrue(new Lease(new Database(database.pool, 20), "next", false).hold());
    }

    @Test
    @Tag("slow")
    void slowPollsAreNotHurriedByCommits() throws Exception {
        AtomicInteger moments = new AtomicInteger();
        ManagedOutbox outbox = new ManagedOutbox(database.watched(() -> {
            Thread.sleep(20);
            return moments.incrementAndGet();
        }));
        long began = System.nanoTime();
        OutboxRelay relay = outbox.startRelay(node, Duration.ofDays(1));
        try (relay) {
            for (int i = 0; i < 300; i++) {
                Thread.sleep(10);
                outbox.committed();
            }
        }
        assertTrue(moments.get() / 2 <= (System.nanoTime() - began) / 200_000_000 + 15, moments::toString);
    }

    @Test
    void aGeneralErrorOfTheDriverDoesNotTurnTheOutboxOff() throws Exception {
        DataSource failing = database.watched(() -> {
            throw new SQLException("General error", "S1000");
        });
        try (Connection transaction = failing.getConnection()) {
            assertThrows(SQLException.class, () -> new ManagedOutbox(failing).isRelayed(transaction));
        }
    }

    @Test
    void aSmallCommandLimitSplitsBatchesAndSetsOnlyALargerRowAside() throws Exception {
        String fitting = "x".repeat(100_000);
        database.add(name, fitting, fitting, fitting, "x".repeat(300_000), fitting);
        try (Sinkron small = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .maxCommandBytes(256 << 10)
                .start()) {
            small.awaitReady(Duration.ofMinutes(1));
            forward(new Forwarder(table(database.pool), OutboxRelay.senderOf(small), Duration.ofHours(1)));
        }
        assertEquals(List.of(4, 1), List.of(database.count("sent"), database.count("failed")));
    }
}
