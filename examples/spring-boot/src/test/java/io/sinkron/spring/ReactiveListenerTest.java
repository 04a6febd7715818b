package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueStats;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** {@link QueueListener} on methods whose work ends after they have returned. */
class ReactiveListenerTest {
    private static final List<String> KINDS = List.of("mono", "flux", "future");
    private static final List<String> SEEN = new CopyOnWriteArrayList<>();

    private static Sinkron node;

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static MessageQueue<String> queue(String name) {
        return node.queue(name, Codec.utf8());
    }

    private static long messages(String queue) {
        QueueStats stats = queue(queue).stats();
        return stats.ready() + stats.delayed() + stats.inFlight() + stats.leaving();
    }

    private static List<String> seen(String queue) {
        return SEEN.stream()
                .filter(entry -> entry.startsWith(queue + " "))
                .map(entry -> entry.substring(queue.length() + 1))
                .sorted()
                .toList();
    }

    /** The first delivery of a message ends as its text says. */
    static class Audit {
        private static Mono<String> work(String queue, String text) {
            boolean isFirst = !seen(queue).contains(text);
            SEEN.add(queue + " " + text);
            return switch (isFirst ? text : "fine") {
                case "throws" -> throw new IllegalStateException("away");
                case "null" -> null;
                case "fails" -> later(new IOException("away"));
                case "wrong" -> later(new IllegalArgumentException("never fits"));
                case "postponed" -> later(new PostponeException(Duration.ofMillis(1)));
                case "hangs" -> Mono.<String>never().doOnCancel(() -> SEEN.add(queue + " cancelled"));
                default -> Mono.just("dropped");
            };
        }

        private static Mono<String> later(Exception failure) {
            return Mono.delay(Duration.ofMillis(1)).then(Mono.error(failure));
        }

        @QueueListener(value = "mono", retryDelay = "1ms", noRetryFor = IllegalArgumentException.class)
        public Mono<String> mono(String text) {
            return work("mono", text);
        }

        @QueueListener(value = "flux", retryDelay = "1ms", noRetryFor = IllegalArgumentException.class)
        public Flux<String> flux(String text) {
            Mono<String> work = work("flux", text);
            return work == null ? null : Flux.just("first", "second").concatWith(work);
        }

        @QueueListener(value = "future", retryDelay = "1ms", noRetryFor = IllegalArgumentException.class)
        public CompletableFuture<String> future(String text) {
            Mono<String> work = work("future", text);
            return work == null ? null : work.toFuture();
        }

        @QueueListener(value = "slow-mono", retryDelay = "1ms", handlerTimeout = "300ms")
        public Mono<String> slowMono(String text) {
            return work("slow-mono", text);
        }

        @QueueListener(value = "slow-future", retryDelay = "1ms", handlerTimeout = "300ms")
        public CompletableFuture<String> slowFuture(String text) {
            return work("slow-future", text).toFuture();
        }
    }

    @Test
    void anErrorCountsAsAThrownExceptionAndATimeoutCancels() {
        try (ConfigurableApplicationContext app = Apps.start(node, Audit.class)) {
            QueueSender sender = app.getBean(QueueSender.class);
            List.of("slow-mono", "slow-future").forEach(queue -> sender.send(queue, "hangs"));
            for (String kind : KINDS) {
                queue(kind).reconfigure(settings -> settings.deadLetterQueue(kind + "-dead"));
                List.of("fine", "throws", "null", "fails", "wrong", "postponed")
                        .forEach(text -> sender.send(kind, text));
            }
            for (String kind : KINDS) {
                Apps.await(kind + " is empty", () -> messages(kind) == 0 && messages(kind + "-dead") == 1);
                assertEquals(
                        "[fails, fails, fine, null, null, postponed, postponed, throws, throws, wrong]",
                        seen(kind).toString(),
                        kind);
            }
            for (String queue : List.of("slow-mono", "slow-future")) {
                Apps.await(queue + " is empty", () -> messages(queue) == 0);
                assertEquals(List.of("cancelled", "hangs", "hangs"), seen(queue).subList(0, 3), queue);
            }
        }
    }

    static class Three {
        static final Overlap RUNS = new Overlap();
        static final Sinks.Empty<Void> END = Sinks.empty();

        @QueueListener(value = "three", concurrency = "3")
        public Mono<Void> work(String item) {
            return RUNS.around(END.asMono());
        }
    }

    @Test
    void concurrencyBoundsTheOpenResultsAndNoneIsAcknowledgedEarly() {
        try (ConfigurableApplicationContext app = Apps.start(node, Three.class)) {
            for (int i = 0; i < 10; i++) {
                app.getBean(QueueSender.class).send("three", "item");
            }
            Apps.await("three run", () -> Three.RUNS.running.get() >= 3);
            assertEquals(10, messages("three"));
            Three.END.tryEmitEmpty();
            Apps.await("the queue is empty", () -> messages("three") == 0);
            assertEquals("10 done, 3 at a time", Three.RUNS.toString());
        }
    }

    static class Endless {
        static final Overlap RUNS = new Overlap();

        @QueueListener(value = "endless", closeTimeout = "50ms")
        @WithLock("endless")
        public Mono<Void> work(String item) {
            return RUNS.around(Mono.never());
        }
    }

    @Test
    void theShutdownCancelsTheResultAndReturnsItsMessageAndItsLock() {
        try (ConfigurableApplicationContext app = Apps.start(node, Endless.class)) {
            app.getBean(QueueSender.class).send("endless", "item");
            Apps.await("it runs", () -> Endless.RUNS.running.get() == 1);
            assertTrue(Apps.isHeld(node, "endless"));
        }
        Apps.await("it is cancelled", () -> Endless.RUNS.running.get() == 0 && !Apps.isHeld(node, "endless"));
        Apps.await("the message is back", () -> queue("endless").stats().ready() == 1);
    }

    static class Traced {
        final CompletableFuture<Observation> seen = new CompletableFuture<>();

        @QueueListener("traced")
        public Mono<Boolean> work(String item) {
            return Mono.deferContextual(context -> Mono.just(seen.complete(context.get("micrometer.observation"))));
        }
    }

    @Test
    void theResultContinuesTheTraceOfItsMessage() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(context -> true);
        try (ConfigurableApplicationContext app = Apps.start(node, Traced.class, registry)) {
            queue("traced").send("item");
            CompletableFuture<Observation> seen = app.getBean(Traced.class).seen;
            Apps.await("the message is handled", seen::isDone);
            String observed = seen.join().getContext().toString();
            assertTrue(observed.contains("traced"), observed);
        }
    }
}
