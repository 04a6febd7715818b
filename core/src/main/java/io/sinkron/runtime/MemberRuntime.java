package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.node.Input;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.core.Node;
import io.sinkron.spi.LogStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * The part of a member's runtime that needs neither threads nor sockets: its external stores, its wall clock and its
 * findings. {@link EventLoop} and the simulator both run it. Only the loop uses it, unless a method says otherwise.
 */
@NullMarked
public final class MemberRuntime {
    private static final long REPORT_NANOS = Duration.ofSeconds(1).toNanos();

    private final StoreCalls stores;
    private final Findings findings;
    private final ClockGap clockGap;
    private final LongSupplier monotonicClock;
    private final LongSupplier wallClock;
    private long reportedNanos;

    /**
     * Creates the runtime of one start.
     *
     * @param logStore already recovered
     * @param wallClock in milliseconds
     * @param writer may wait for the disk, and runs one task at a time
     * @param warn takes a line for the node's log
     */
    public MemberRuntime(
            StoreCalls stores,
            Findings findings,
            LogStore logStore,
            LongSupplier monotonicClock,
            LongSupplier wallClock,
            Executor writer,
            Consumer<String> warn)
            throws IOException {
        this.stores = stores;
        this.findings = findings;
        this.clockGap = new ClockGap(logStore, writer, warn);
        this.monotonicClock = monotonicClock;
        this.wallClock = wallClock;
        this.reportedNanos = monotonicClock.getAsLong();
    }

    /** Creates the node of a start. It gets the wall clock less the {@linkplain ClockGap gap} that its disk remembers. */
    public static Node newNode(
            NodeOptions options,
            LogStore logStore,
            LogStore.Recovered recovered,
            RandomGenerator random,
            long nanos,
            long wallMillis)
            throws IOException {
        long lastStampMillis = recovered.headers().stampAt(recovered.headers().lastIndex());
        return new Node(options, recovered, random, nanos, ClockGap.corrected(wallMillis, logStore, lastStampMillis));
    }

    /** Tells a new node of its surroundings, before its first turn. */
    public void begin(Node node) {
        stores.memoryServer().ifPresent(server -> step(node, new Input.MemoryServer(server)));
        step(node, new Input.ClockGap(clockGap.aheadMillis()));
    }

    /** Ends a turn. Once a second, it compares the clocks, and tells the node which findings its clients get. */
    public void turned(Node node) {
        if (monotonicClock.getAsLong() - reportedNanos < REPORT_NANOS) {
            return;
        }
        NodeStatus status = node.status();
        long wallMillis = wallClock.getAsLong();
        reportedNanos = monotonicClock.getAsLong();
        if (status.isLeaseValid(reportedNanos)) {
            clockGap.observe(wallMillis, status.clusterTimeMillis());
            step(node, new Input.ClockGap(wallMillis - status.clusterTimeMillis()));
        }
        step(node, new Input.StoreTroubles(findings.forClients(ofNodeAndStores(node))));
    }

    private void step(Node node, Input input) {
        node.step(input, monotonicClock.getAsLong());
    }

    /** Returns the findings that can be read from the node and from its stores. Thread-safe. */
    public List<Finding> presentFindings(Node node) {
        List<Finding> present = new ArrayList<>(StatusFindings.ofMember(node.status(), monotonicClock.getAsLong()));
        present.addAll(ofNodeAndStores(node));
        return present;
    }

    /** Returns those that a client can't read from its member's status. */
    private List<Finding> ofNodeAndStores(Node node) {
        List<Finding> found = new ArrayList<>(node.findings());
        found.addAll(stores.findings(node.status().settings()));
        return found;
    }

    /** Returns the gap that a backup must remember; see {@link ClockGap#aheadMillis}. */
    long clockAheadMillis() {
        return clockGap.aheadMillis();
    }
}
