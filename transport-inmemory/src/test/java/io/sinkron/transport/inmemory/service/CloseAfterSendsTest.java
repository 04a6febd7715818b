package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A program closes its node without waiting for its sends. One warning counts those that fail. */
class CloseAfterSendsTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(60));

    private final SimulatedNodes three = new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
    private final Logger logger = (Logger) LoggerFactory.getLogger(Sinkron.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        logger.setLevel(Level.WARN);
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
        logger.setLevel(null);
        three.close();
    }

    private MessageQueue<String> queue(int node) {
        return three.node(node).queue("q", Codec.utf8());
    }

    /** Starts the sends, closes the node, and returns how many of them have failed. */
    private long sendAndClose(int node, int count) {
        return sendAndClose(node, Collections.nCopies(count, queue -> queue.sendAsync(Message.of("m"), PATIENT)));
    }

    private long sendAndClose(int node, List<Function<MessageQueue<String>, CompletableFuture<?>>> calls) {
        List<CompletableFuture<?>> sends = new ArrayList<>();
        three.run(node, () -> {
            calls.forEach(call -> sends.add(call.apply(queue(node))));
            three.node(node).close();
        });
        three.until(() -> sends.stream().allMatch(CompletableFuture::isDone));
        return sends.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .count();
    }

    private List<String> warnings() {
        synchronized (log) {
            return log.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.contains(" sends "))
                    .toList();
        }
    }

    private void assertWarnsOf(long failed) {
        assertEquals(1, warnings().size(), warnings()::toString);
        assertTrue(warnings().get(0).contains(" " + failed + " sends "), failed + " failed: " + warnings());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyKindOfSendIsCounted(boolean isClient) {
        int node = isClient ? three.addClient() : 0;
        three.store().away(true);
        long failed = sendAndClose(
                node,
                List.of(
                        queue -> queue.sendAsync(Message.of("m"), PATIENT),
                        queue -> queue.sendAllAsync(List.of(Message.of("m")), PATIENT),
                        queue -> queue.sendLatestAsync("key", "m", Duration.ZERO, PATIENT)));
        assertEquals(3, failed);
        assertWarnsOf(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void theSendsBeyondTheLimitsAreCounted(boolean isClient) {
        long failed = sendAndClose(isClient ? three.addClient() : 0, 20_000);
        assertWarnsOf(failed);
        assertEquals(20_000 - failed, three.call(1, () -> queue(1).stats().ready()));
    }

    @Test
    void sendsThatFinishAndEarlierFailuresCauseNoWarning() {
        three.store().away(true);
        three.run(0, () -> assertThrows(SinkronException.class, () -> queue(0).send("m")));
        three.store().away(false);
        three.pass(ofSeconds(10));
        assertEquals(0, sendAndClose(0, 100));
        assertEquals(List.of(), warnings());
    }
}
