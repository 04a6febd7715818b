package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueuedMessage;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.support.GenericMessage;

/** A listener has the parameters that it had with one of Spring's own listener annotations. */
@Timeout(120)
class ListenerParametersTest {
    private static final BlockingQueue<List<Object>> CALLS = new LinkedBlockingQueue<>();
    private static final Order ORDER = new Order("o1");

    private static ConfigurableApplicationContext app;

    record Order(String id) {}

    static class Listeners {
        @QueueListener("message")
        public void message(org.springframework.messaging.Message<List<Order>> message, @Header("id") String id) {
            CALLS.add(Arrays.asList(message.getPayload(), message.getHeaders().get("replyChannel"), id));
        }

        @QueueListener("headers")
        public void headers(QueuedMessage<Order> order, MessageHeaders plain, @Headers MessageHeaders annotated) {
            CALLS.add(Arrays.asList(order.value(), plain.get("tenant"), annotated.get("tenant")));
        }

        @QueueListener("optional")
        public void optional(
                Order order,
                @Header("tenant") @Nullable String ofType,
                @Header("tenant") @jakarta.annotation.Nullable Long ofParameter,
                @Header("tenant") Optional<Long> wrapped,
                @Header(name = "urgent", required = false) boolean isUrgent,
                @Header(name = "copies", defaultValue = "1") int copies) {
            CALLS.add(Arrays.asList(ofType, ofParameter, wrapped, isUrgent, copies));
        }
    }

    static class WrongImport {
        @QueueListener("orders")
        public void ship(Message<Order> message) {}
    }

    static class Untyped {
        @QueueListener("orders")
        public void ship(org.springframework.messaging.Message<?> message) {}
    }

    @BeforeAll
    static void start() {
        app = Apps.start(Listeners.class);
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private static List<Object> arguments(String queue, Message<?> message) throws InterruptedException {
        app.getBean(QueueSender.class).send(queue, message);
        return CALLS.take();
    }

    @Test
    void springsMessageHasTheValueAndTheHeaders() throws InterruptedException {
        assertEquals(
                List.of(List.of(ORDER), "answers", "7"),
                arguments(
                        "message",
                        Message.of(List.of(ORDER))
                                .header("replyChannel", "answers")
                                .header("id", "7")));
        assertEquals(
                List.of(ORDER, "7", "7"), arguments("headers", Message.of(ORDER).header("tenant", "7")));
    }

    @Test
    void sendingSpringsMessageIsRefused() {
        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> app.getBean(QueueSender.class).send("envelopes", new GenericMessage<>(ORDER)))
                .getMessage();
        assertTrue(message.contains("'envelopes'") && message.contains("Send the payload"), message);
    }

    @Test
    void optionalHeadersMayBeAbsent() throws InterruptedException {
        assertEquals(Arrays.asList(null, null, Optional.empty(), false, 1), arguments("optional", Message.of(ORDER)));
        assertEquals(
                List.of("7", 7L, Optional.of(7L), true, 1),
                arguments(
                        "optional",
                        Message.of(ORDER)
                                .header("tenant", "7")
                                .header("urgent", "true")
                                .header("copies", "")));
    }

    @Test
    void aParameterThatNoMessageCanFillFailsTheStart() {
        Sinkron node = app.getBean(Sinkron.class);
        Apps.refused(List.of(node, WrongImport.class), "WrongImport.ship", "is for sending");
        Apps.refused(List.of(node, Untyped.class), "Untyped.ship", "name the type");
    }
}
