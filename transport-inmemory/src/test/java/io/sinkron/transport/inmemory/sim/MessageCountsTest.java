package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.MessageQueue;
import io.sinkron.service.ClientSessions;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Code;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How many messages three members send for each common call. A number that grows makes that call slower. */
class MessageCountsTest {
    private static final Duration WAIT = Duration.ofSeconds(5);
    private static final int REPEATS = 501;

    private int sent;
    private final SimulatedNodes three = new SimulatedNodes(new WorldObserver() {
        @Override
        public void sent(NodeId from, NodeId to, Message message) {
            sent++;
        }
    });
    private final int leader = three.leader();
    private final int follower = (leader + 1) % 3;

    @AfterEach
    void stop() {
        three.close();
    }

    /**
     * Returns the most frequent count, which leaves out heartbeats, leases and what only the first call needs. The median
     * would depend on the seed, because such messages fall into nearly half of the calls.
     */
    private int messages(int node, Code call) {
        Map<Integer, Integer> frequencies = new TreeMap<>();
        three.run(node, () -> {
            for (int i = 0; i < REPEATS; i++) {
                int before = sent;
                call.run();
                frequencies.merge(sent - before, 1, Integer::sum);
            }
        });
        return Collections.max(frequencies.entrySet(), Map.Entry.comparingByValue())
                .getKey();
    }

    private int lockPair(int node) {
        return messages(node, () -> three.node(node).locks().lock("a", WAIT).close());
    }

    @Test
    void aLockAndItsUnlock() {
        int client = three.addClient();
        assertEquals(
                List.of(8, 12, three.memberOf(client) == leader ? 8 : 12),
                List.of(lockPair(leader), lockPair(follower), lockPair(client)));
    }

    @Test
    void aLockAndItsReleaseByToken() {
        ClientSessions sessions = three.node(follower).internals().clientSessions();
        String session = three.await(sessions.openAsync(Duration.ofMinutes(1), "", CallOptions.DEFAULT))
                .id();
        assertEquals(12, messages(follower, () -> {
            long token = sessions.acquireAsync(
                            session, LockRequest.exclusive("a").owner("o"), CallOptions.DEFAULT)
                    .get()
                    .token();
            sessions.releaseAsync(session, "o", "a", token, CallOptions.DEFAULT).get();
        }));
    }

    @Test
    void aSendAndAReceiveWithItsAck() {
        MessageQueue<String> queue = three.node(follower).queue("q", Codec.utf8());
        assertEquals(
                List.of(7, 14),
                List.of(
                        messages(follower, () -> queue.send("m")),
                        messages(follower, () -> queue.receive(1, WAIT).get(0).ack())));
    }

    @Test
    void aCacheWriteAndAHit() {
        CoherentCache<String, Long> cache =
                three.call(follower, () -> three.node(follower).cache("c", Codec.utf8(), Codec.longs()));
        assertEquals(
                List.of(2, 0, 0),
                List.of(
                        messages(follower, () -> cache.put("k", 1L)),
                        messages(follower, () -> cache.get("k")),
                        messages(follower, () -> cache.get("absent"))));
    }
}
