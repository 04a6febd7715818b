package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.sinkron.CallOptions;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.View;
import io.sinkron.lock.LockRequest;
import io.sinkron.service.ClientSessions;
import io.sinkron.spi.LogStore;
import io.sinkron.wal.VolatileLogStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** The lines that an operator reads. */
@Timeout(20)
class NodeLogTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final long NEVER = TimeUnit.HOURS.toNanos(1);

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.node");
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
        }
    };

    @BeforeEach
    void listen() {
        TestLog.awaitWritten();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(appender);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    private void assertNext(String line) throws InterruptedException {
        assertEquals(line, lines.poll(10, TimeUnit.SECONDS));
    }

    private static LogStore.Recovered emptyDisk() throws Exception {
        return new VolatileLogStore(1).recover();
    }

    private static View view(long epoch, NodeId... live) {
        return new View(epoch, Stream.of(live).map(id -> new Member(id, 1, 1)).toList());
    }

    @Test
    void aNodeThatIsNotReadyLogsTheReason() throws Exception {
        NodeLog log = new NodeLog(
                N1,
                new SystemPlatform("test"),
                () -> List.of(FindingCode.NO_LEADER.finding("no leader is known; not heard from yet: [n2]")),
                1_000_000);
        log.starts("shop", emptyDisk());
        assertNext("Node n1 starts in cluster 'shop' with an empty log");
        assertNext("Node n1 waits: no leader is known; not heard from yet: [n2]");
        assertNext("Node n1 waits: no leader is known; not heard from yet: [n2]");
        log.stops();
    }

    @Test
    void linesThatASlowLogLosesAreCounted() throws Exception {
        NodeLog log = new NodeLog(N1, new SystemPlatform("test"), List::of, NEVER);
        // The appender takes its own lock for each line.
        synchronized (appender) {
            for (int i = 0; i < 10_000; i++) {
                log.warn("says");
            }
        }
        // Takes every line, so that none arrives during the next test.
        int accounted = 0;
        while (accounted < 10_000) {
            String line = lines.take();
            Matcher lost = Pattern.compile("Sinkron has dropped ([0-9]+) log messages.*")
                    .matcher(line);
            accounted += lost.matches() ? Integer.parseInt(lost.group(1)) : line.equals("Node n1 says") ? 1 : 0;
        }
        assertEquals(10_000, accounted);
    }

    @Test
    void aNodeThatLeavesDoesNotWarnOfItsRemoval() throws Exception {
        List<Finding> removed = List.of(FindingCode.REMOVED.finding("removed"));
        NodeLog log = new NodeLog(N1, new SystemPlatform("test"), () -> removed, NEVER);
        log.leaves();
        log.event(new NodeEvent.LeaseLost(), 0);
        log.event(new NodeEvent.Removed(), 0);
        log.stops();
        assertNext("Node n1 leaves the cluster");
        assertNext("Node n1 has stopped");
    }

    @Test
    void aDayOfANodeIsAFewLines() throws Exception {
        AtomicReference<List<Finding>> findings = new AtomicReference<>(List.of());
        NodeLog log = new NodeLog(N1, new SystemPlatform("test"), findings::get, NEVER);
        log.starts("shop", emptyDisk());
        log.event(new NodeEvent.LeaderChanged(Optional.of(N2), 1), 0);
        log.event(new NodeEvent.ViewChanged(view(1, N1, N2), false), 0);
        log.event(new NodeEvent.ViewChanged(view(1, N1, N2), true), 0);
        log.event(new NodeEvent.LeaseGained(), 0);
        log.event(new NodeEvent.LineInvalidated(io.sinkron.Bytes.utf8("key")), 0);
        log.event(new NodeEvent.ViewChanged(view(2, N1), true), 0);
        log.event(new NodeEvent.SnapshotTaken(900, 64 << 20), 0);
        findings.set(List.of(FindingCode.NO_LEASE.finding("this node has no valid lease")));
        log.event(new NodeEvent.LeaseLost(), 0);
        findings.set(List.of());
        log.event(new NodeEvent.LeaseGained(), 0);
        log.stops();
        assertNext("Node n1 starts in cluster 'shop' with an empty log");
        assertNext("Node n1 follows n2, term 1");
        assertNext("Node n1 sees the live members [n1, n2]; newly live: [n1, n2]");
        assertNext("Node n1 is ready");
        assertNext("Node n1 sees the live members [n1]; gone: [n2]");
        assertNext("Node n1 has taken a snapshot at index 900, 64 MiB");
        assertEquals(true, lines.poll(10, TimeUnit.SECONDS).startsWith("Node n1 finds [no-lease] this node has no"));
        assertEquals(true, lines.poll(10, TimeUnit.SECONDS).startsWith("Node n1 no longer finds [no-lease] after "));
        assertNext("Node n1 has stopped");
    }

    @Test
    @Tag("slow")
    void forcedLocksChangedSettingsAndExpiredHoldersLeaveALineEach() throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            ClientSessions clients = node.internals().clientSessions();
            clients.openAsync("steady", Duration.ofMinutes(1), "", CallOptions.DEFAULT)
                    .join();
            clients.acquireAsync("steady", LockRequest.exclusive("a\nb"), CallOptions.DEFAULT)
                    .join();
            node.locks().administration().forceRelease("a\nb");
            assertEquals(
                    "the lock 'a b' was released by force; it was held by 'default' of session 'steady'", nextNote());
            long holds = node.cluster().settings().get(Setting.MAX_HOLDS);
            node.cluster().set("maxHolds", holds);
            node.cluster().set("maxHolds", holds + 1);
            assertEquals("the setting maxHolds was changed from " + holds + " to " + (holds + 1), nextNote());
            clients.openAsync("idle", Duration.ofSeconds(1), "", CallOptions.DEFAULT)
                    .join();
            clients.openAsync("gone", Duration.ofSeconds(2), "", CallOptions.DEFAULT)
                    .join();
            clients.acquireAsync("gone", LockRequest.exclusive("job"), CallOptions.DEFAULT)
                    .join();
            assertEquals(
                    "the session 'gone' has expired and lost the lock 'job'. Check whether its process has died, was paused or was cut off",
                    nextNote());
        }
    }

    private String nextNote() throws InterruptedException {
        String start = "Node n1 notes that ";
        String line = lines.take();
        while (!line.startsWith(start)) {
            line = lines.take();
        }
        return line.substring(start.length());
    }
}
