package io.sinkron.examples.demo;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import java.time.Duration;
import java.util.List;

/** Messages go in at one node and come out at another; one that isn't acknowledged comes again. */
final class QueueTour {
    private static final Duration LONG = Duration.ofSeconds(10);
    private static final Duration VISIBILITY = Duration.ofSeconds(1);

    private final Sinkron sender;
    private final Report report;
    private final String name;
    /** The same queue, seen from two nodes. */
    private final MessageQueue<String> here;

    private final MessageQueue<String> there;

    QueueTour(DemoCluster cluster, Report report, String run) {
        this.sender = cluster.node(cluster.running().get(0));
        this.report = report;
        this.name = "parcels" + run;
        this.here = sender.queue(name, Codec.utf8());
        this.there = cluster.node(cluster.running().get(2)).queue(name, Codec.utf8());
    }

    void play() {
        here.configure(QueueSettings.defaults().visibilityTimeout(VISIBILITY));
        sendAndReceive();
        redelivery();
    }

    private void sendAndReceive() {
        String owner = sender.internals().ring().owner(name).value();
        report.chapter(
                "A queue, from any node to any node",
                "Messages are sent through n1 and received through n3; the member that serves the queue is " + owner
                        + ".");
        here.sendAll(List.of(Message.of("one"), Message.of("two"), Message.of("three")));
        List<Delivery<String>> received = there.receive(10, LONG);
        List<String> bodies = received.stream().map(Delivery::value).toList();
        report.check(
                "one, two, three, in this order",
                String.join(", ", bodies),
                bodies.equals(List.of("one", "two", "three")));
        long acked = received.stream().filter(Delivery::ack).count();
        QueueStats left = here.stats();
        long count = left.ready() + left.delayed() + left.inFlight();
        report.check(
                "acknowledged messages are removed from the queue",
                acked + " acknowledged, " + count + " left",
                acked == 3 && count == 0);
    }

    private void redelivery() {
        report.chapter(
                "A consumer that doesn't acknowledge",
                "A delivery is invisible to others for this queue's timeout of " + VISIBILITY.toMillis()
                        + " ms. A consumer that crashes loses no message.");
        here.send("fragile");
        Delivery<String> lost = there.receive(1, LONG).get(0);
        boolean isHidden = here.receive(1, Duration.ZERO).isEmpty();
        report.check("at first no other consumer gets it", isHidden ? "nothing" : "it came twice", isHidden);
        long began = System.nanoTime();
        Delivery<String> again = here.receive(1, LONG).get(0);
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        report.check(
                "after the timeout, the message is delivered a second time",
                "'" + again.value() + "' after " + Report.seconds(took) + ", delivery " + again.attempt(),
                again.id().equals(lost.id()) && again.attempt() == 2);
        boolean lateCounts = lost.ack();
        report.check(
                "the first consumer's late acknowledgement removes nothing",
                lateCounts ? "it did" : "stale",
                !lateCounts);
        boolean counts = again.ack();
        report.check(
                "the second consumer's acknowledgement removes the message", counts ? "acknowledged" : "stale", counts);
    }
}
