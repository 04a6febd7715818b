package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Server;
import io.sinkron.lock.LockOwner;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** The lines of rarer events. */
@Timeout(20)
class NodeLogLinesTest {
    private static final long SECOND = 1_000_000_000;

    /** A test's last line is written after its end, so each test has a node of its own. */
    private final String node = "rare-" + UUID.randomUUID();

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.node");
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().startsWith("Node " + node + " ")) {
                lines.add(event.getFormattedMessage());
            }
        }
    };
    private final NodeLog log = new NodeLog(NodeId.of(node), new SystemPlatform("test"), List::of);

    @BeforeEach
    void listen() {
        logger.setLevel(Level.INFO);
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void stop() {
        log.stops();
        logger.detachAppender(appender);
        logger.setLevel(null);
    }

    private void assertLine(String part, NodeEvent event, long seconds) throws InterruptedException {
        log.event(event, seconds * SECOND);
        String line = lines.take();
        assertTrue(line.contains(part), line);
    }

    @Test
    void droppedClientsHaveOneLineAMinute() throws InterruptedException {
        NodeEvent dropped = new NodeEvent.ClientDropped("address", "why");
        assertLine("the client at address: why (1 so far)", dropped, 10);
        log.event(dropped, 69 * SECOND);
        assertLine("(3 so far)", dropped, 70);
    }

    @Test
    void linesCountHoldersAndMebibytes() throws InterruptedException {
        LockOwner owner = new LockOwner("s", "o");
        assertLine("it was free", new NodeEvent.LockForced("a", List.of()), 0);
        assertLine("'o' of session 's' and 2 more", new NodeEvent.LockForced("a", List.of(owner, owner, owner)), 0);
        assertLine("lost the lock 'a' and 2 more.", new NodeEvent.SessionExpired("s", 3, "a"), 0);
        assertLine("at index 7, 3 MiB", new NodeEvent.SnapshotTaken(7, 3 << 20), 0);
        assertLine("by the leader's snapshot, up to index 7", new NodeEvent.SnapshotTaken(7, 0), 0);
        assertLine("settings apply: a, b", new NodeEvent.SettingsDiffer(List.of("a", "b")), 0);
    }

    @Test
    void theMembersAreLoggedOnlyWhenTheyHaveChanged() throws InterruptedException {
        assertLine("knows the members {n1=a}", members("a", 500), 0);
        log.event(members("a", 900), 0);
        assertLine("knows the members {n1=b}", members("b", 900), 0);
    }

    private static NodeEvent members(String address, long electionMillis) {
        NodeId n1 = NodeId.of("n1");
        return new NodeEvent.MembersChanged(new Configuration(
                List.of(new Server(n1, 1)),
                List.of(),
                List.of(),
                List.of(),
                new TreeMap<>(Map.of(n1, address)),
                7,
                Bytes.EMPTY,
                new ElectionTimeouts(electionMillis, electionMillis, 2 * electionMillis)));
    }

    @Test
    void aClientLogsItsMembersAndNotTheCluster() throws InterruptedException {
        log.startsAsClient("c", List.of("server"));
        assertEquals("Node " + node + " starts as a client of cluster 'c' at [server]", lines.take());
        log.event(new NodeEvent.LockForced("a", List.of()), 0);
        assertLine("is a client of n1 at server", new NodeEvent.Connected(NodeId.of("n1"), "server"), 0);
        assertLine("disconnects from member n1: why", new NodeEvent.Disconnected(NodeId.of("n1"), "why"), 0);
    }
}
