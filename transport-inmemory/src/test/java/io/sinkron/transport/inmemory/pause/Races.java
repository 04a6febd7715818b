package io.sinkron.transport.inmemory.pause;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.runtime.Interrupter;
import io.sinkron.runtime.SystemPlatform;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.function.Executable;

/** The races of the sweep. Each prepares its calls on a lock, queue or cache that no earlier trial has used. */
enum Races {
    GRANT_AND_CANCEL {
        @Override
        Race prepare(Stage stage) {
            LockHandle holder = stage.locks().lock(stage.request());
            var waiter = stage.locks().lockAsync(stage.request()).thenAccept(LockHandle::close);
            return new Race(holder::close, () -> waiter.cancel(false), stage::isLockFree);
        }
    },
    GRANT_AND_INTERRUPT {
        @Override
        Race prepare(Stage stage) {
            LockHandle holder = stage.locks().lock(stage.request());
            Thread waiter = new Thread(
                    new FutureTask<>(() -> stage.locks().lock(stage.request()).close(), null));
            waiter.start();
            return new Race(holder::close, waiter::interrupt, () -> !waiter.isAlive() && stage.isLockFree());
        }
    },
    TIMED_GET_AND_GRANT {
        @Override
        Race prepare(Stage stage) {
            LockHandle holder = stage.locks().lock(stage.request());
            var waiter = stage.locks().lockAsync(stage.request());
            return new Race(mayFail(() -> waiter.get(1, TimeUnit.MILLISECONDS)), holder::close, waiter::isDone);
        }
    },
    LOCK_AND_SESSION_CLOSE {
        @Override
        Race prepare(Stage stage) {
            LockSession session = stage.locks().openSession();
            AtomicInteger untold = new AtomicInteger();
            Executable lock = () -> {
                session.lock(stage.request()).onLost(untold::decrementAndGet);
                untold.incrementAndGet();
            };
            return new Race(mayFail(lock), session::close, () -> untold.get() == 0 && stage.isLockFree());
        }
    },
    ELECT_AND_CLOSE {
        @Override
        Race prepare(Stage stage) {
            stage.locks().lock(stage.request());
            CompletableFuture<LeaderElection> candidate = new CompletableFuture<>();
            return new Race(
                    () -> candidate.complete(stage.locks().elect(stage.name(), term -> term.awaitLoss())),
                    () -> candidate.join().close(),
                    () -> stage.threads("-candidate-").isEmpty());
        }
    },
    GET_AND_PUT {
        @Override
        Race prepare(Stage stage) {
            var cache = stage.cache();
            cache.put("k", 1L);
            return new Race(
                    () -> cache.get("k"),
                    () -> cache.put("k", 2L),
                    () -> cache.get("k").equals(Optional.of(2L)));
        }
    },
    LOAD_AND_REMOVE {
        @Override
        Race prepare(Stage stage) {
            var cache = stage.cache();
            AtomicLong row = new AtomicLong(1);
            Executable update = () -> {
                row.set(2);
                cache.remove("k");
            };
            return new Race(
                    () -> cache.get("k", key -> row.get()), update, () -> cache.get("k", key -> row.get()) == 2);
        }
    },
    DELIVERY_AND_UNSUBSCRIBE {
        @Override
        Race prepare(Stage stage) {
            AtomicInteger handled = new AtomicInteger();
            AtomicInteger handledAtClose = new AtomicInteger();
            QueueConsumer consumer = stage.queue().subscribe(message -> handled.incrementAndGet());
            Executable close = () -> {
                consumer.close();
                handledAtClose.set(handled.get());
            };
            return new Race(
                    () -> stage.queue().send("m"),
                    close,
                    () -> handled.get() == handledAtClose.get() && hasOneMessage(stage, handled.get()));
        }
    },
    DELIVERY_AND_CANCEL {
        @Override
        Race prepare(Stage stage) {
            AtomicInteger received = new AtomicInteger();
            var receive = stage.queue()
                    .receiveAsync(1, Duration.ofSeconds(15), CallOptions.DEFAULT)
                    .thenAccept(messages -> received.set(messages.size()));
            return new Race(
                    () -> stage.queue().send("m"),
                    () -> receive.cancel(false),
                    () -> hasOneMessage(stage, received.get()));
        }
    },
    INTERRUPT_AND_END_OF_TASK {
        @Override
        Race prepare(Stage stage) {
            CompletableFuture<Interrupter> task = new CompletableFuture<>();
            CompletableFuture<Void> mayEnd = new CompletableFuture<>();
            AtomicBoolean isNextTaskSafe = new AtomicBoolean();
            new Thread(() -> {
                        task.complete(new Interrupter(SystemPlatform.shared()));
                        mayEnd.join();
                        task.join().endAndClear();
                        boolean isReused = Interrupter.isThreadReusable();
                        task.join().whenDelivered().join();
                        isNextTaskSafe.set(!(isReused && Thread.interrupted()));
                    })
                    .start();
            return new Race(task.join()::interrupt, () -> mayEnd.complete(null), isNextTaskSafe::get);
        }
    },
    LISTEN_AND_CACHE_CLOSE {
        @Override
        Race prepare(Stage stage) {
            var cache = stage.cache();
            return new Race(
                    mayFail(() -> cache.listen(event -> {})),
                    cache::close,
                    () -> stage.threads("-events").isEmpty());
        }
    },
    SEND_AND_HALT {
        @Override
        Race prepare(Stage stage) {
            return new Race(sendAsync(stage), stage.node()::halt);
        }
    },
    SEND_AND_NODE_CLOSE {
        @Override
        Race prepare(Stage stage) {
            return new Race(sendAsync(stage), stage.node()::close);
        }
    },
    LOCK_AND_NODE_CLOSE {
        @Override
        Race prepare(Stage stage) {
            return new Race(
                    mayFail(() -> stage.locks().lock(stage.request())),
                    stage.node()::close,
                    () -> !stage.node().isClient() || stage.isLockFree());
        }
    },
    CONSUMER_AND_NODE_CLOSE {
        @Override
        Race prepare(Stage stage) {
            return new Race(mayFail(() -> stage.queue().subscribe(message -> {})), stage.node()::close);
        }
    },
    EVENTS_AND_NODE_CLOSE {
        @Override
        Race prepare(Stage stage) {
            return new Race(mayFail(() -> stage.node().cluster().subscribe(event -> {})), stage.node()::close);
        }
    };

    abstract Race prepare(Stage stage);

    private static Executable sendAsync(Stage stage) {
        return mayFail(() -> stage.queue()
                .sendAsync(Message.of("m"), CallOptions.DEFAULT)
                .exceptionally(closed -> "")
                .join());
    }

    private static boolean hasOneMessage(Stage stage, int delivered) {
        int total = delivered + stage.queue().receive(1, Duration.ZERO).size();
        assertTrue(total <= 1, "the message is delivered twice");
        return total == 1;
    }

    private static Executable mayFail(Executable call) {
        return () -> {
            try {
                call.execute();
            } catch (SinkronException | TimeoutException expected) {
                // The call has lost the race.
            }
        };
    }
}
