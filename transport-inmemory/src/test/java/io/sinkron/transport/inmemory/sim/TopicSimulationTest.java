package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.sim.workload.TopicWorkload;
import io.sinkron.transport.inmemory.sim.world.Marks;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics under the faults, limits and stores that the swarm draws for each seed. */
@Tag("slow")
class TopicSimulationTest {
    @Test
    void aBusyTopicForgetsCopiesWhoseIdsExceedTheLongestCommand() {
        try (SimulatedNodes one = new SimulatedNodes(
                1,
                SimulatedNodes.SEED,
                options -> options.withLimits(options.limits().withMaxCommandBytes(8_192)))) {
            one.run(0, () -> {
                MessageQueue<String> topic = one.node(0).queue("placed", Codec.utf8());
                for (int i = 0; i < 10; i++) {
                    topic.sendAll(Collections.nCopies(100, Message.of("m")));
                }
                one.node(0).queues().bind("placed", "mail");
                // A call is waiting whenever the owner has been refused, and succeeds when it is repeated alone.
                for (int i = 0;
                        i < 1_000 && topic.stats().ready() + topic.stats().leaving() > 0;
                        i++) {
                    one.sleep(0, Duration.ofMillis(1));
                }
                assertEquals(0, topic.stats().leaving());
                assertEquals(
                        1_000, one.node(0).queue("mail", Codec.utf8()).stats().ready());
            });
        }
    }

    @Test
    void everyBoundQueueGetsEveryMessage() {
        Marks marks = new Marks();
        SeedSweep.run(LongStream.range(Effort.firstSeed(), Effort.firstSeed() + Effort.scale(10)), seed -> {
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(3)
                    .duration(Duration.ofSeconds(60))
                    .workload(TopicWorkload::new)
                    .replayCommand("TopicSimulationTest, seed " + seed)
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        });
        for (String situation : List.of(
                "copy arrived", "queue unbound", "unbind discarded copies", "full topic named its stuck queue")) {
            assertTrue(marks.count(situation) > 0, () -> situation + " is not among " + marks.counts());
        }
    }
}
