package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** A handler passes its message to another thread, which settles it after the handler has returned. */
@Timeout(60)
class LateSettlementTest {
    private static final Duration LATER = Duration.ofHours(1);

    private final Sinkron node = Sinkron.inMemory();
    private final MessageQueue<String> mails = node.queue("mails", Codec.utf8());

    @AfterEach
    void close() {
        node.close();
    }

    /** Returns a delivery once the subscription has finished with it. */
    private Delivery<String> afterHandler(MessageHandler<String> handler) throws Exception {
        CompletableFuture<Delivery<String>> passed = new CompletableFuture<>();
        mails.send("mail");
        QueueConsumer consumer = mails.subscribe(mail -> {
            passed.complete(mail);
            handler.handle(mail);
        });
        Delivery<String> mail = passed.get();
        consumer.close();
        return mail;
    }

    @Test
    void givingBackAnAcknowledgedMessageThrowsAndLogsTheCure() throws Exception {
        Delivery<String> mail = afterHandler(passed -> {});
        try (TestLog log = new TestLog(ReceivedMessage.class.getName(), Level.ERROR)) {
            for (Executable late :
                    List.<Executable>of(() -> mail.retry(LATER), () -> mail.postpone(LATER), () -> mail.reject("no"))) {
                assertFalse(mail.ack());
                String text = assertThrows(IllegalStateException.class, late).getMessage();
                assertTrue(text.contains("'mails'") && text.contains("Let the handler wait"), text);
            }
            assertEquals(3, log.events("Let the handler wait").size());
        }
    }

    @Test
    void aDeliveryThatTheHandlerHasAcknowledgedIsOnlyStale() throws Exception {
        assertFalse(afterHandler(Delivery::ack).retry(LATER));
    }

    @Test
    void aDeliveryThatHasFailedIsOnlyStale() throws Exception {
        Delivery<String> mail = afterHandler(passed -> {
            throw new IllegalArgumentException("expected");
        });
        assertFalse(mail.retry(LATER));
    }

    @Test
    void aDeliveryThatEndedBeforeTheHandlersReturnIsOnlyStale() throws Exception {
        assertFalse(afterHandler(passed -> node.queues().purge("mails")).retry(LATER));
    }
}
