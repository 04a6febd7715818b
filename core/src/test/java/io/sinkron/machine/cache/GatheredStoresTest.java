package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.CacheMessage.WriteBack;
import io.sinkron.machine.cache.Line.ControllerState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A home lets the values that readers have got wait for main memory, and no call notices. The home is n1. */
class GatheredStoresTest {
    private final ManualCluster cluster = new ManualCluster(3);
    private final List<CacheMessage> sent = new ArrayList<>();

    /** Delivers all messages, and returns the number of message delays until the call has ended. */
    private int delaysOf(long call) {
        int delays = 0;
        while (!cluster.way.isEmpty()) {
            delays += cluster.answer(call) == null ? 1 : 0;
            List<ManualCluster.Letter> round = List.copyOf(cluster.way);
            cluster.way.clear();
            round.forEach(letter -> sent.add(letter.message()));
            round.forEach(cluster::deliver);
        }
        assertTrue(cluster.answers.containsKey(call), "the call waits for a timer");
        return delays;
    }

    private void writeAndRead(int writer, String value, int reader) {
        delaysOf(cluster.put(writer, value));
        long read = cluster.get(reader);
        delaysOf(read);
        assertEquals(value, cluster.text(read));
    }

    private void pass(long nanos) {
        for (Replica replica : cluster.replicas) {
            replica.now += nanos;
            cluster.turn(replica, new Replica.HoldEnded());
        }
    }

    /** Two of the messages, WriteBackAck and BackupRelease, follow the write to main memory. */
    @ParameterizedTest
    @CsvSource({"1, 2, 3, 13, 8", "2, 1, 3, 14, 10", "2, 3, 1, 14, 10"})
    void oneSnoopServesAllReadersAndNoneWaitsForMainMemory(
            int writer, int first, int second, int messages, int delays) {
        List.of(1, 2, 3).forEach(node -> delaysOf(cluster.get(node)));
        sent.clear();
        int taken = delaysOf(cluster.put(writer, "a"));
        for (int reader : List.of(first, second)) {
            long read = cluster.get(reader);
            taken += delaysOf(read);
            assertEquals("a", cluster.text(read));
        }
        assertEquals(delays, taken);
        assertEquals("", cluster.stored());

        pass(GatheredStores.GATHER_NANOS);
        delaysOf(1);
        assertEquals("a", cluster.stored());
        assertEquals(ControllerState.S, cluster.state(writer));
        assertEquals(messages, sent.size(), sent::toString);
        assertEquals(
                writer == 1 ? 0 : 1,
                sent.stream()
                        .filter(message -> message instanceof Snoop snoop && !snoop.exclusive())
                        .count());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theNextWriteWaitsForNoTimerAndItsValueIsStoredAtOnce(int next) {
        writeAndRead(2, "a", 3);
        writeAndRead(next, "b", next == 3 ? 2 : 3);
        assertEquals("b", cluster.stored());
    }

    @Test
    void aWriteThatQueuedDuringTheSnoopWaitsForNoTimer() {
        cluster.own(2, "a");
        cluster.get(1);
        delaysOf(cluster.put(3, "b"));
        assertEquals("a", cluster.stored());
    }

    @Test
    void aHurriedLineGathersAgainLater() {
        writeAndRead(2, "a", 3);
        writeAndRead(2, "b", 3);
        pass(cluster.n(1).node.context.options.flushAgeNanos());
        writeAndRead(2, "c", 3);
        assertEquals("b", cluster.stored());
    }

    @Test
    void anEvictionOrAFlushAtTheWriterEndsTheWait() {
        for (Replica.Event event : List.of(new Replica.Evicted(), new Replica.Flushing(99))) {
            ManualCluster nodes = new ManualCluster(3);
            nodes.own(2, "a");
            nodes.get(3);
            nodes.settle();
            assertEquals("", nodes.stored());
            nodes.turn(nodes.n(2), event);
            nodes.settle();
            assertEquals("a", nodes.stored());
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 2", "2, 0, 2", "3, 0, 1"})
    void aGatheredValueSurvivesTheLossOfAnyNode(int lost, int home, int other) {
        writeAndRead(2, "a", 3);
        cluster.kill(lost);
        cluster.view(2, home, home, other);
        cluster.settle();
        assertEquals("a", cluster.stored());
    }

    @Test
    void readersWaitUntilMainMemoryHasAValueWithoutABackup() {
        delaysOf(cluster.put(2, "a", -1, Durability.WRITE_BACK));
        cluster.isMemoryThere = false;
        long read = cluster.get(3);
        cluster.settle();
        assertNull(cluster.answer(read));
        cluster.remember();
        cluster.settle();
        assertEquals("a", cluster.text(read));
    }

    @Test
    void aLargeValueIsStoredAtOnceAndSentOnce() {
        String large = "x".repeat(GatheredStores.MAX_VALUE_BYTES + 1);
        cluster.own(2, large);
        cluster.isMemoryThere = false;
        delaysOf(cluster.get(3));
        assertEquals(1, cluster.asked.size());
        cluster.put(2, "b");
        assertTrue(cluster.way.stream().noneMatch(letter -> letter.message() instanceof WriteBack));
    }

    @Test
    void anotherLinesWriteBackTakesTheGatheredValuesAlong() {
        writeAndRead(2, "a", 3);
        delaysOf(cluster.put(3, Bytes.utf8("l"), "b"));
        cluster.turn(cluster.n(3), new Replica.Flushing(99));
        cluster.settle();
        assertEquals(2, cluster.memory.snapshot().entries().size());
    }
}
