package io.sinkron.examples.demo;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.machine.cache.LineState;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;

/** One line of the coherent cache goes through the states of MESI. */
final class CacheTour {
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final String ROW = "       %-34s %-4s %-4s %-4s";

    /** By default, a replacement is saved immediately, so the state M would be too short to show. */
    private static final PutOptions SAVED_LATER = PutOptions.DEFAULT.durable(Durability.WRITE_BACK);

    private final DemoCluster cluster;
    private final Report report;
    private final String key;

    CacheTour(DemoCluster cluster, Report report, String run) {
        this.cluster = cluster;
        this.report = report;
        this.key = "greeting" + run;
    }

    void play() {
        List<NodeId> ids = cluster.running();
        Sinkron first = cluster.node(ids.get(0));
        Sinkron second = cluster.node(ids.get(1));
        Sinkron third = cluster.node(ids.get(2));
        report.chapter("A cache entry stays coherent on all nodes (MESI)", """
            Each node keeps copies of what it uses. M: written here, not yet saved. E: the only copy.
            S: others may have it too. I: no copy. At no time may one node have M or E while another has any copy.\
            """);
        report.say(String.format(Locale.ROOT, ROW, "", ids.get(0), ids.get(1), ids.get(2)));

        first.cache().put(Bytes.utf8(key), Bytes.utf8("hello"));
        Await.until(PATIENCE, () -> stateAt(ids.get(0)) == LineState.E);
        row("n1 wrote; the store has the value", LineState.E, LineState.I, LineState.I);

        Await.result(
                first.cache().putAsync(Bytes.utf8(key), Bytes.utf8("hello again"), SAVED_LATER, CallOptions.DEFAULT));
        row("n1 writes once more", LineState.M, LineState.I, LineState.I);

        String read = second.cache().get(Bytes.utf8(key)).map(Bytes::asUtf8).orElse("nothing");
        row("n2 reads", LineState.S, LineState.S, LineState.I);
        report.check("n2 reads what n1 wrote last", read, read.equals("hello again"));

        Await.result(third.cache().putAsync(Bytes.utf8(key), Bytes.utf8("good bye"), SAVED_LATER, CallOptions.DEFAULT));
        row("n3 writes", LineState.I, LineState.I, LineState.M);
        String after = first.cache().get(Bytes.utf8(key)).map(Bytes::asUtf8).orElse("nothing");
        report.check("n1 lost its copy and reads the value that n3 wrote", after, after.equals("good bye"));
    }

    private LineState stateAt(NodeId id) {
        return states().getOrDefault(id, LineState.I);
    }

    private SortedMap<NodeId, LineState> states() {
        Sinkron node = cluster.node(cluster.running().get(0));
        return node.internals().lineStates(node.cache(), Bytes.utf8(key)).states();
    }

    private void row(String what, LineState... expected) {
        SortedMap<NodeId, LineState> states = states();
        List<NodeId> ids = cluster.running();
        List<LineState> seen =
                ids.stream().map(id -> states.getOrDefault(id, LineState.I)).toList();
        report.say(String.format(Locale.ROOT, ROW, what, seen.get(0), seen.get(1), seen.get(2)));
        if (!seen.equals(List.of(expected))) {
            report.check(List.of(expected) + " on " + ids, seen.toString(), false);
        }
    }
}
