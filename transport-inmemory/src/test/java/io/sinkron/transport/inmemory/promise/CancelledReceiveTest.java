package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A consumer's session is closed while the answer of its receive is on a slow way. */
class CancelledReceiveTest {
    private static final Duration STEP = Duration.ofMillis(40);

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false"})
    void itsMessageIsBackBeforeTheSessionEnds(boolean isClient, boolean isExternal) {
        try (SimulatedNodes three = new SimulatedNodes(
                Memory.REPLICATED, options -> isExternal ? SimulatedNodes.withExternalQueues(options) : options)) {
            int worker = isClient ? three.addClient() : (three.leader() + 1) % 3;
            int member = isClient ? three.memberOf(worker) : worker;
            int owner = (member + 1) % 3;
            String name = Stream.iterate("q", shorter -> shorter + "q")
                    .filter(each -> three.index(three.node(0).internals().ring().owner(each)) == owner)
                    .findFirst()
                    .orElseThrow();
            MessageQueue<String> atOwner = three.node(owner).queue(name, Codec.utf8());
            MessageQueue<String> atWorker = three.node(worker).queue(name, Codec.utf8());
            LockSession session =
                    three.call(worker, () -> three.node(worker).locks().openSession());
            three.run(
                    worker,
                    () -> atWorker.subscribe(
                            job -> {}, ConsumerOptions.defaults().session(session)));
            three.pass(STEP);

            NodeId answering = three.host(isClient ? member : owner).id();
            three.network().clog(answering, three.host(worker).id(), true);
            CompletableFuture<String> sent = three.begin(owner, () -> atOwner.send("job"));
            three.pass(STEP);
            CompletableFuture<Boolean> closed = three.begin(worker, () -> {
                session.close();
                return true;
            });
            three.pass(STEP);
            three.network().clog(answering, three.host(worker).id(), false);
            three.await(sent);
            three.await(closed);

            Delivery<String> job = three.call(owner, () -> atOwner.receive(1, Duration.ofSeconds(1)))
                    .get(0);
            assertFalse(job.isRedelivered(), job.toString());
        }
    }
}
