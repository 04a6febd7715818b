package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@link WithLock} with an expression that gives a collection or an array. */
@Timeout(120)
class SeveralLocksTest {
    private final Sinkron node = Sinkron.inMemory();
    private final FakeTransactions transactions = new FakeTransactions();
    private final ConfigurableApplicationContext app = Apps.start(node, Stock.class);
    private final Stock stock = app.getBean(Stock.class);

    static class Stock {
        @WithLock(value = "#p0.!['stock/' + #this]", maxWait = "0")
        public <T> T reserve(List<String> products, Supplier<T> work) {
            return work.get();
        }

        @WithLock("#p0")
        public String nameOf(Object names) {
            return CurrentLock.get().name();
        }

        @WithLock(value = "#p0.!['stock/' + #this]", maxWait = "20s")
        public CompletableFuture<String> later(List<String> products, CompletableFuture<String> work) {
            return work;
        }

        @WithLock(value = "#p0.!['stock/' + #this]", maxWait = "20s")
        public <T> Mono<T> reactive(List<String> products, Mono<T> work) {
            return work;
        }
    }

    @AfterEach
    void stop() {
        app.close();
        node.close();
    }

    private List<String> held() {
        return Stream.of("a", "b", "c")
                .filter(product -> Apps.isHeld(node, "stock/" + product))
                .toList();
    }

    private void awaitRelease() {
        Apps.await("all are released", () -> held().isEmpty());
    }

    private void inTransaction(Runnable work) {
        new TransactionTemplate(transactions).executeWithoutResult(status -> work.run());
    }

    @Test
    void aCallTakesAllItsLocksOrNone() {
        assertEquals(List.of("a", "b"), stock.reserve(List.of("a", "b", "a"), this::held));
        awaitRelease();
        LockHandle other = node.locks().lock(LockRequest.exclusive("stock/b").owner("other"));
        try (other) {
            assertThrows(LockTimeoutException.class, () -> stock.reserve(List.of("a", "b"), () -> 0));
            assertEquals(List.of("b"), held());
        }
    }

    @Test
    void arraysAndCollectionsGiveOneHandleAndTheirElementsAreChecked() {
        assertEquals("x, y", stock.nameOf(new String[] {"x", "y", "x"}));
        assertEquals("1, 2", stock.nameOf(new long[] {1, 2}));
        assertEquals("7", stock.nameOf(List.of(7)));
        for (List<?> unfit : List.of(Arrays.asList("x", null), List.of("x", new Object()))) {
            String message = assertThrows(IllegalArgumentException.class, () -> stock.nameOf(unfit))
                    .getMessage();
            assertTrue(message.contains("@WithLock on"), message);
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> stock.nameOf(IntStream.range(0, 1_001).toArray()));
    }

    @Test
    void anEmptyCollectionTakesNoLock() {
        assertFalse(stock.reserve(List.of(), CurrentLock::isPresent));
        assertEquals(
                "done",
                stock.later(List.of(), CompletableFuture.completedFuture("done"))
                        .join());
        assertEquals("done", stock.reactive(List.of(), Mono.just("done")).block(PATIENCE));
    }

    @Test
    void aTransactionKeepsTheLocksAndItsCallsReenterThemWhateverTheirOwners() {
        inTransaction(() -> {
            stock.reserve(List.of("a"), () -> stock.reserve(List.of("a"), () -> 0));
            stock.later(List.of("b"), CompletableFuture.completedFuture("")).join();
            stock.reserve(List.of("a", "b", "c"), () -> stock.reserve(List.of("c", "b"), () -> 0));
            stock.later(List.of("a", "b", "c"), CompletableFuture.completedFuture(""))
                    .join();
            assertEquals(List.of("a", "b", "c"), held());
        });
        awaitRelease();
    }

    @Test
    void theLossOfOneLockRollsTheTransactionBack() {
        assertThrows(
                NotHolderException.class,
                () -> inTransaction(() -> {
                    LockHandle all = stock.reserve(List.of("a", "b"), CurrentLock::get);
                    node.locks().administration().forceRelease("stock/b");
                    Apps.await("the holder knows", () -> !all.isValid());
                }));
        awaitRelease();
    }

    @Test
    void aFutureHoldsAllItsLocks() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = stock.later(List.of("a", "b"), work);
        assertThrows(LockTimeoutException.class, () -> stock.reserve(List.of("b", "c"), () -> 0));
        work.complete("done");
        assertEquals("done", result.join());
        awaitRelease();
    }

    @Test
    void aReactiveMethodHasOneHandleAndReentersTheLocksOfSeveralEnclosingMethods() {
        Mono<String> name = ReactiveCurrentLock.get().map(LockHandle::name);
        assertEquals("stock/a, stock/b", stock.reactive(List.of("a", "b"), name).block(PATIENCE));
        Mono<List<String>> innermost = stock.reactive(List.of("c", "b", "a"), Mono.fromSupplier(this::held));
        assertEquals(
                List.of("a", "b", "c"),
                stock.reactive(List.of("a"), stock.reactive(List.of("b"), innermost))
                        .block(PATIENCE));
        awaitRelease();
    }

    @Test
    void concurrentReactiveCallsExcludeEachOtherWithinAMethodAndATransaction() {
        Map<String, Boolean> inside = new ConcurrentHashMap<>();
        List<List<String>> baskets = List.of(List.of("a", "b"), List.of("b", "c"), List.of("c", "a"), List.of("b"));
        Mono<Long> calls = Flux.fromIterable(baskets)
                .repeat(2)
                .flatMap(basket -> stock.reactive(
                        basket,
                        Mono.fromRunnable(() -> basket.forEach(each -> assertEquals(null, inside.put(each, true))))
                                .then(Mono.delay(Duration.ofMillis(5)))
                                .doOnNext(tick -> basket.forEach(inside::remove))))
                .count();
        Mono<Long> inTransaction =
                TransactionalOperator.create(new FakeReactiveTransactions()).transactional(calls);
        for (Mono<Long> work : List.of(calls, inTransaction)) {
            assertEquals(12, work.block(PATIENCE));
            assertEquals(12, stock.reactive(List.of("a"), work).block(PATIENCE));
            assertEquals(12, stock.reactive(List.of("a", "b", "c"), work).block(PATIENCE));
        }
        awaitRelease();
    }
}
