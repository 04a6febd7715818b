package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.lock.LockOwner;
import io.sinkron.logging.Log;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Logs the life of a node in a few lines for operators: the reasons for a delayed start, when it serves, leaders,
 * arriving and leaving nodes, its findings, and why it stops. All lines go through the
 * {@link io.sinkron.logging.LogWriter}, so they keep their order and no caller waits for the backend. Thread-safe.
 */
final class NodeLog {
    private static final Log LOG = Log.of("io.sinkron.node").deferred();
    private static final long WAITING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long FINDINGS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long DROPPED_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MEBIBYTE = 1 << 20;

    private final NodeId self;
    private final Supplier<List<Finding>> findings;
    private final FindingLog findingLog = new FindingLog(this::warn, this::info);
    private final long waitingNanos;
    private final Platform platform;
    private SortedSet<NodeId> live = new TreeSet<>();
    private Map<NodeId, String> members = Map.of();
    private Optional<NodeId> leader = Optional.empty();
    private volatile boolean hasServed;
    private volatile boolean isLeaving;
    private volatile boolean hasStopped;
    private volatile boolean isClient;
    private Runnable cancelWatch = () -> {};
    private long droppedCount;
    private long droppedNanos;

    NodeLog(NodeId self, Platform platform, Supplier<List<Finding>> findings) {
        this(self, platform, findings, WAITING_NANOS);
    }

    /** @param waitingNanos how often a node that isn't ready yet logs the reasons */
    NodeLog(NodeId self, Platform platform, Supplier<List<Finding>> findings, long waitingNanos) {
        this.self = self;
        this.waitingNanos = waitingNanos;
        this.findings = findings;
        this.platform = platform;
    }

    private void info(String text) {
        LOG.info("Node {} {}", self, text);
    }

    void warn(String text) {
        LOG.warn("Node {} {}", self, text);
    }

    void starts(String cluster, LogStore.Recovered recovered) {
        long last = recovered.headers().isEmpty()
                ? recovered.snapshot().map(snapshot -> snapshot.index()).orElse(0L)
                : recovered.headers().lastIndex();
        info("starts in cluster '" + cluster + "'"
                + (last == 0 ? " with an empty log" : ", its log ends at entry " + last));
        platform.after(waitingNanos, this::stillWaiting);
        watchLater();
    }

    void startsAsClient(String cluster, List<String> servers) {
        isClient = true;
        info("starts as a client of cluster '" + cluster + "' at " + servers);
        platform.after(waitingNanos, this::stillWaiting);
        watchLater();
    }

    private void stillWaiting() {
        List<String> reasons = Findings.reasonsNotReady(findings.get());
        if (!hasServed && !hasStopped) {
            info("waits: " + FindingLog.oneLine(String.join("; ", reasons)));
            platform.after(waitingNanos, this::stillWaiting);
        }
    }

    private synchronized void watchLater() {
        if (!hasStopped) {
            cancelWatch = platform.after(FINDINGS_NANOS, () -> {
                watchLater();
                compareFindings();
            });
        }
    }

    /** Holds no lock while it reads the findings, because adapters have locks of their own. */
    private void compareFindings() {
        long now = platform.nanos();
        boolean hadServed = hasServed;
        List<Finding> present = findings.get();
        if (!isLeaving) {
            findingLog.compare(present, hadServed, now);
        }
    }

    /** Logs the findings for the last time, because a node that stops loses its lease on purpose. */
    void beginsToStop() {
        compareFindings();
        isLeaving = true;
    }

    synchronized void leaves() {
        isLeaving = true;
        info("leaves the cluster");
    }

    synchronized void stops() {
        if (!hasStopped) {
            hasStopped = true;
            cancelWatch.run();
            info("has stopped");
        }
    }

    /** Takes an event of the node; most events are not logged. */
    void event(NodeEvent event, long now) {
        tell(event, now);
        if (event instanceof NodeEvent.LeaseLost || event instanceof NodeEvent.LeaseGained) {
            compareFindings(); // a lease may be back before the next regular look
        }
    }

    private synchronized void tell(NodeEvent event, long now) {
        if (event instanceof NodeEvent.Connected connected) {
            info("is a client of " + connected.member() + " at " + connected.address());
            hasServed = true;
        } else if (event instanceof NodeEvent.Disconnected left) {
            info("disconnects from member " + left.member() + ": " + left.reason());
        } else if (!isClient) { // the members log the cluster's story
            eventOfMember(event, now);
        }
    }

    private void eventOfMember(NodeEvent event, long now) {
        if (event instanceof NodeEvent.ClientDropped dropped) {
            if (droppedCount++ == 0 || now - droppedNanos >= DROPPED_NANOS) {
                droppedNanos = now;
                warn("has dropped the client at " + dropped.address() + ": " + dropped.reason() + " (" + droppedCount
                        + " so far). Check whether its process has died, was paused or was cut off");
            }
        } else if (event instanceof NodeEvent.LeaderChanged changed) {
            if (!changed.leader().equals(leader)) {
                leader = changed.leader();
                info(leader.map(id -> id.equals(self) ? "leads" : "follows " + id)
                                .orElse("knows no leader") + ", term " + changed.term());
            }
        } else if (event instanceof NodeEvent.ViewChanged changed && changed.active()) {
            comeAndGo(changed.view().members().stream().map(Member::id).collect(Collectors.toCollection(TreeSet::new)));
        } else if (event instanceof NodeEvent.LeaseGained && !hasServed) {
            info("is ready");
            hasServed = true;
        } else if (event instanceof NodeEvent.MembersChanged changed) {
            // The group also has the election timeouts, so a change of these settings is such an event.
            if (!members.equals(changed.group().memberAddresses())) {
                members = changed.group().memberAddresses();
                info("knows the members " + members);
            }
        } else if (event instanceof NodeEvent.SettingsDiffer differ) {
            info("was started with other settings than the cluster's; the cluster's settings apply: "
                    + String.join(", ", differ.differences()));
        } else if (event instanceof NodeEvent.SettingChanged changed) {
            info("notes that the setting " + changed.setting().label() + " was changed from " + changed.before()
                    + " to " + changed.after());
        } else if (event instanceof NodeEvent.LockForced forced) {
            info("notes that the lock " + quoted(forced.lock()) + " was released by force; "
                    + holders(forced.holders()));
        } else if (event instanceof NodeEvent.SessionExpired expired) {
            warn("notes that the session " + quoted(expired.session()) + " has expired and lost the lock "
                    + quoted(expired.firstLock())
                    + (expired.holds() > 1 ? " and " + (expired.holds() - 1) + " more" : "")
                    + ". Check whether its process has died, was paused or was cut off");
        } else if (event instanceof NodeEvent.SnapshotTaken taken) {
            info(
                    taken.bytes() == 0
                            ? "was brought up to date by the leader's snapshot, up to index " + taken.index()
                            : "has taken a snapshot at index " + taken.index() + ", " + taken.bytes() / MEBIBYTE
                                    + " MiB");
        }
    }

    private static String holders(List<LockOwner> holders) {
        if (holders.isEmpty()) {
            return "it was free";
        }
        LockOwner first = holders.get(0);
        return "it was held by " + quoted(first.name()) + " of session " + quoted(first.session())
                + (holders.size() > 1 ? " and " + (holders.size() - 1) + " more" : "");
    }

    private static String quoted(String name) {
        return "'" + FindingLog.oneLine(name) + "'";
    }

    private void comeAndGo(SortedSet<NodeId> now) {
        if (now.equals(live)) {
            return;
        }
        SortedSet<NodeId> came = new TreeSet<>(now);
        came.removeAll(live);
        SortedSet<NodeId> gone = new TreeSet<>(live);
        gone.removeAll(now);
        live = now;
        info("sees the live members " + now + (came.isEmpty() ? "" : "; newly live: " + came)
                + (gone.isEmpty() ? "" : "; gone: " + gone));
    }
}
