package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each run of a handler is a lock owner of its own, although the runs share threads. */
class HandlerLocksTest {
    private static final String WARNING = "a handler of the queue 'exports' has ended without unlocking it";

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();
    private final MessageQueue<String> exports = queue("exports");
    private final List<Optional<LockHandle>> tries = new ArrayList<>();

    private MessageQueue<String> queue(String name) {
        return node.sinkron.queue(name, Codec.utf8());
    }

    private void handleOne(MessageQueue<String> queue) {
        queue.send("m");
        node.pass(200);
    }

    private List<Boolean> granted() {
        return tries.stream().map(Optional::isPresent).toList();
    }

    @ParameterizedTest
    @CsvSource({"exports, false", "deletions, false", "deletions, true"})
    void aLaterRunOnTheSameThreadDoesNotGetALockThatWasHandedOn(String second, boolean hasFactory) {
        ConsumerOptions usual = ConsumerOptions.defaults();
        ConsumerOptions options = hasFactory ? usual.threads(code -> node.platform.thread("mine", code)) : usual;
        Set<Thread> threads = new HashSet<>();
        MessageHandler<String> handler = message -> {
            threads.add(Thread.currentThread());
            tries.add(locks.tryLock("account"));
        };
        exports.subscribe(handler, options);
        queue("deletions").subscribe(handler, options);
        handleOne(exports);
        handleOne(queue(second));
        LockHandle handedOn = tries.get(0).orElseThrow();
        assertTrue(handedOn.isValid());
        handedOn.close();
        handleOne(queue(second));
        assertEquals(List.of(true, false, true), granted());
        assertEquals(1, threads.size());
    }

    @Test
    void aRunReentersItsLockByEveryBlockingCall() {
        exports.subscribe(message -> {
            Lock lock = locks.asLock("account");
            lock.lock();
            try {
                tries.add(locks.tryLock("account"));
                tries.add(Optional.of(locks.lockAll(List.of("account", "other"), ofSeconds(1))));
            } finally {
                lock.unlock();
            }
        });
        handleOne(exports);
        assertEquals(List.of(true, true), granted());
        assertEquals(0, node.warnings(WARNING));
    }

    @Test
    void runsThatNameOneOwnerShareItsLock() {
        LockRequest request = LockRequest.exclusive("account").owner("export");
        exports.subscribe(message -> tries.add(locks.tryLock(request)));
        handleOne(exports);
        handleOne(exports);
        assertEquals(List.of(true, true), granted());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void forgottenLocksOfAllSessionsAreReleasedWithAWarningAndHandlesStayHeld(boolean fails) {
        LockSession session = locks.openSession(ofSeconds(30), "");
        List<Lock> forgotten = List.of(
                locks.asLock("twice"),
                locks.asLock("twice"),
                locks.asReadWriteLock("read").readLock(),
                session.asLock("in session"),
                locks.asLock("with handle"));
        exports.subscribe(message -> {
            if (message.attempt() == 1) {
                forgotten.forEach(Lock::lock);
                tries.add(locks.tryLock("with handle"));
                if (fails) {
                    throw new IOException("the database is away");
                }
            }
        });
        handleOne(exports);
        for (String name : List.of("twice", "read", "in session")) {
            assertTrue(locks.tryLock(name).isPresent(), name);
        }
        assertEquals(4, node.warnings(WARNING));
        assertFalse(locks.tryLock("with handle").isPresent());
        tries.get(0).orElseThrow().close();
        assertTrue(locks.tryLock("with handle").isPresent());
    }

    @ParameterizedTest
    @CsvSource({"open, 1", "all, 1", "among many, 1", "closed, 0", "returns, 0", "owner, 0", "holdAtMost, 0"})
    void aHandlerThatThrowsWithAnOpenHandleIsWarnedOfOnce(String how, int warnings) {
        LockRequest stock = LockRequest.exclusive("stock");
        List<LockHandle> handles = new ArrayList<>();
        exports.subscribe(message -> {
            if (handles.isEmpty()) {
                handles.add(
                        switch (how) {
                            case "all" -> locks.lockAll(List.of("stock", "prices"), ofSeconds(1));
                            case "owner" -> locks.lock(stock.owner("order-7"));
                            case "holdAtMost" -> locks.lock(stock.holdAtMost(ofSeconds(30)));
                            default -> locks.lock(stock);
                        });
                for (int i = 0; how.equals("among many") && i < 20; i++) {
                    locks.tryLock("other").orElseThrow().close();
                }
                if (how.equals("closed")) {
                    handles.get(0).close();
                } else if (how.equals("returns")) {
                    return;
                }
            }
            throw new IOException("the database is away");
        });
        handleOne(exports);
        handleOne(exports);
        node.pass(1_000);
        assertEquals(warnings, node.warnings("the queue 'exports' has thrown and still holds the lock 'stock"));
        assertEquals(!how.equals("closed"), handles.get(0).isValid());
    }

    @Test
    void theNextRunFindsAForgottenLockFree() {
        List<Boolean> locked = new ArrayList<>();
        List.of("a", "b", "c").forEach(exports::send);
        exports.subscribe(message -> locked.add(locks.asLock("stock").tryLock()));
        node.pass(500);
        assertEquals(List.of(true, true, true), locked);
    }

    @Test
    void onFailureBelongsToTheRun() {
        Lock lock = locks.asLock("stock");
        exports.subscribe(new MessageHandler<>() {
            @Override
            public void handle(Delivery<String> message) throws IOException {
                throw new IOException("locked: " + lock.tryLock());
            }

            @Override
            public void onFailure(Delivery<String> message, Throwable failure) {
                lock.unlock();
            }
        });
        handleOne(exports);
        assertTrue(locks.tryLock("stock").isPresent());
        assertEquals(0, node.warnings(""));
    }
}
