package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.CancelledException;
import io.sinkron.Codec;
import io.sinkron.Refusal.Effect;
import io.sinkron.Sinkron;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.queue.MessageQueue;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.ApplicationWorkload;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Every end of a hold reaches its holder, and every grant has a holder or is given back. In virtual time. */
@SuppressWarnings({"LockNotBeforeTry", "FutureReturnValueIgnored"}) // the scripts abandon locks and calls on purpose
class LockHoldersTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration SOON = Duration.ofSeconds(5);
    private static final LockRequest JOB = LockRequest.exclusive("job").holdAtLeast(Duration.ofSeconds(2));

    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final List<String> story = new ArrayList<>();

    /** Runs a script on a thread of the first node, once all nodes serve. */
    private void play(int nodes, Executable script) {
        Simulation.builder()
                .nodes(nodes)
                .faults(Faults.NONE)
                .duration(SECOND)
                .recovery(Duration.ofHours(1))
                .workload(() -> new Script(nodes, script))
                .build()
                .run();
    }

    private final class Script implements ApplicationWorkload {
        private final int nodes;
        private final Executable steps;
        private boolean isDone;

        Script(int nodes, Executable steps) {
            this.nodes = nodes;
            this.steps = steps;
        }

        @Override
        public void run(SimulatedProcess process) {
            process.sinkron().awaitReady(Duration.ofMinutes(1));
            processes.add(process);
            if (processes.size() == nodes) {
                fork(() -> {
                    steps.execute();
                    isDone = true;
                });
            }
        }

        @Override
        public String name() {
            return "script";
        }

        @Override
        public void start(Environment environment) {}

        @Override
        public void drain() {}

        @Override
        public boolean isDone() {
            return isDone;
        }

        @Override
        public void check() {
            assertTrue(isDone);
        }
    }

    private Thread fork(Executable code) {
        return processes.get(0).start("worker", () -> {
            try {
                code.execute();
            } catch (Throwable failed) {
                throw new AssertionError(failed);
            }
        });
    }

    private Sinkron node(int index) {
        return processes.get(index).sinkron();
    }

    private LockService locks(int index) {
        return node(index).locks();
    }

    private void sleep(Duration time) {
        try {
            processes.get(0).sleep(time);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private boolean isFree(String lock) {
        return locks(0).administration().status(lock).holders().isEmpty();
    }

    /** A holder that needs some time to stop. */
    private Runnable stopping(String who) {
        return () -> {
            sleep(Duration.ofMillis(200));
            story.add(who + " stopped");
        };
    }

    private LeaderElection.Task leading(String who) {
        return term -> {
            story.add(who + " leads");
            term.awaitLoss();
            stopping(who).run();
        };
    }

    @Test
    void aClosingNodeTellsHoldersAndLeadersBeforeOthersGetTheirLocks() {
        play(3, () -> {
            locks(1).elect("scheduler", leading("first"));
            locks(1).lock("report", SOON).onLost(stopping("holder"));
            locks(1).openSession().semaphore("imports", 1).acquire(SOON).onLost(stopping("importer"));
            locks(1).elect("poller", term -> {
                term.onLost(stopping("poller"));
                term.awaitLoss();
            });
            sleep(SECOND);
            locks(0).elect("scheduler", leading("second"));
            for (String lock : List.of("report", "imports", "poller")) {
                locks(0).lockAsync(LockRequest.exclusive(lock).maxWait(SOON)).thenRun(() -> story.add(lock + " taken"));
            }
            processes.get(1).start("closer", node(1)::close);
            sleep(SECOND);
            assertBefore("first stopped", "second leads");
            assertBefore("holder stopped", "report taken");
            assertBefore("importer stopped", "imports taken");
            assertBefore("poller stopped", "poller taken");
        });
    }

    private void assertBefore(String first, String second) {
        assertTrue(story.contains(first) && story.indexOf(first) < story.indexOf(second), story::toString);
    }

    @Test
    void aClosingSessionTellsHoldersAndEndsItsCandidates() {
        play(1, () -> {
            LockSession session = locks(0).openSession();
            List<Thread> candidates = new ArrayList<>();
            session.elect("scheduler", term -> {
                candidates.add(Thread.currentThread());
                leading("first").lead(term);
            });
            session.lockAll(List.of("a", "b"), SOON).onLost(stopping("holder"));
            sleep(SECOND);
            locks(0).elect("scheduler", leading("second"));
            locks(0).lockAsync(LockRequest.exclusive("b").maxWait(SOON)).thenRun(() -> story.add("taken"));
            session.close();
            sleep(SECOND);
            assertBefore("first stopped", "second leads");
            assertBefore("holder stopped", "taken");
            assertEquals(Thread.State.TERMINATED, candidates.get(0).getState());
        });
    }

    @Test
    void aHolderThatHangsDoesNotKeepItsSessionOpen() {
        play(1, () -> {
            LockSession session = locks(0).openSession();
            session.lock("a", SOON).onLost(() -> sleep(Duration.ofDays(1)));
            long begin = processes.get(0).platform().nanos();
            session.close();
            assertTrue(processes.get(0).platform().nanos() - begin < 2 * SECOND.toNanos());
            assertTrue(isFree("a"));
        });
    }

    @Test
    void aForcedReleaseReachesEveryKindOfHolderWithinASecond() {
        play(3, () -> {
            LockHandle reader = locks(1).lock(LockRequest.shared("catalogue"));
            List<LockHandle> holders = List.of(
                    locks(1).lock("plain", SOON),
                    locks(1).lock("plain", SOON),
                    locks(1).lockAll(List.of("left", "right"), SOON),
                    locks(1).semaphore("imports", 2).acquire(SOON),
                    locks(2).openSession().semaphore("imports", 2).acquire(SOON),
                    reader,
                    reader.upgrade(SOON));
            List<LockHandle> told = new ArrayList<>();
            holders.forEach(holder -> holder.onLost(() -> told.add(holder)));
            LockHandle untouched = locks(1).lock("other", SOON);
            LeaderElection first = locks(1).elect("scheduler", leading("first"));
            sleep(SECOND);
            LeaderElection second = locks(2).elect("scheduler", leading("second"));
            sleep(SECOND);
            for (String lock : List.of("plain", "left", "imports", "catalogue", "scheduler")) {
                locks(0).administration().forceRelease(lock);
            }
            sleep(Duration.ofMillis(900));
            assertEquals(holders.size(), told.size(), told::toString);
            assertTrue(holders.stream().noneMatch(LockHandle::isValid));
            assertTrue(!first.isLeader() && second.isLeader() && story.contains("first stopped"), story::toString);
            assertTrue(untouched.isValid());
            assertFalse(isFree("right"), "its holder has time to stop");
            sleep(SOON);
            assertTrue(isFree("right"), "the rest of a lost grant is given back");
            second.close();
            sleep(SECOND);
            assertTrue(first.isLeader(), "the former leader stands again");
        });
    }

    @Test
    void aSessionThatAnotherNodeClosesIsLostWithinASecond() {
        play(3, () -> {
            LockSession session = locks(1).openSession();
            LockHandle lock = session.lock("a", SOON);
            lock.onLost(() -> story.add("told"));
            CompletableFuture<Void> over = session.whenOver();
            node(0).internals()
                    .clientSessions()
                    .closeAsync(session.id(), CallOptions.DEFAULT)
                    .join();
            sleep(SECOND);
            assertEquals(List.of("told"), story);
            assertFalse(session.isValid() || lock.isValid());
            assertFailsWith(SessionExpiredException.class, over);
        });
    }

    private static void assertFailsWith(Class<? extends Throwable> type, CompletableFuture<?> future) {
        assertInstanceOf(
                type, assertThrows(CompletionException.class, future::join).getCause());
    }

    @Test
    void aHoldThatOthersReleaseOrDowngradeByItsTokenIsLost() {
        play(1, () -> {
            LockSession session = locks(0).openSession();
            LockHandle lock = session.lock(LockRequest.exclusive("a").owner("me"));
            node(0).internals()
                    .clientSessions()
                    .releaseAsync(session.id(), "me", "a", lock.fencingToken(), CallOptions.DEFAULT)
                    .join();
            assertFalse(lock.isValid());
            LockHandle writer = session.lock(LockRequest.exclusive("b").owner("me"));
            node(0).internals()
                    .clientSessions()
                    .downgradeAsync(session.id(), "me", "b", writer.fencingToken(), CallOptions.DEFAULT)
                    .join();
            assertFalse(writer.isValid());
        });
    }

    @Test
    void aLostLockIsNotEnteredAgainUntilItsHandleIsClosed() {
        play(1, () -> {
            LockHandle forced = locks(0).lock(LockRequest.shared("a"));
            locks(0).administration().forceRelease("a");
            assertThrows(NotHolderException.class, () -> locks(0).tryLock("a"));
            assertThrows(NotHolderException.class, () -> locks(0).lockAll(List.of("b", "a"), SOON));
            assertThrows(NotHolderException.class, () -> forced.upgrade(SOON));
            assertTrue(isFree("a") && isFree("b"));
            forced.close();

            LockHandle tooLong = locks(0).lock(LockRequest.exclusive("a").holdAtMost(SECOND));
            sleep(SOON);
            assertThrows(NotHolderException.class, () -> locks(0).lock("a", SOON));
            tooLong.onLost(() -> story.add("told"));
            tooLong.close();
            locks(0).lock("a", SOON).close();
            assertEquals(List.of("told"), story, "a late listener learns of the loss");
        });
    }

    @Test
    void aJdkLockThatWasLostWithItsSessionThrows() {
        play(1, () -> {
            Lock lock = locks(0).asLock("account");
            lock.lock();
            String session = locks(0).administration().sessions().get(0).session();
            node(0).internals()
                    .clientSessions()
                    .closeAsync(session, CallOptions.DEFAULT)
                    .join();
            assertThrows(NotHolderException.class, lock::lock);
            assertThrows(NotHolderException.class, lock::tryLock);
            assertThrows(NotHolderException.class, lock::unlock);
            assertThrows(IllegalMonitorStateException.class, lock::unlock);
            lock.lock();
            lock.unlock();
        });
    }

    @Test
    void anUpgradeThatWaitsEndsWithItsHold() {
        play(1, () -> {
            LockHandle reader = locks(0).lock(LockRequest.shared("a"));
            locks(0).lock(LockRequest.shared("a").owner("another"));
            CompletableFuture<LockHandle> upgrade = reader.upgradeAsync(SOON);
            sleep(SECOND);
            locks(0).administration().forceRelease("a");
            assertFailsWith(NotHolderException.class, upgrade);
            sleep(SECOND);
            assertTrue(isFree("a"));
        });
    }

    @Test
    void aRequestWithAMinimumHoldIsNeverReentrant() {
        play(1, () -> {
            for (LockRequest job : List.of(JOB, JOB.owner("scheduler"))) {
                LockHandle running = locks(0).lock(job.maxWait(SOON));
                assertTrue(locks(0).tryLock(job).isEmpty());
                locks(0).lock(job.holdAtLeast(Duration.ZERO)).close();
                fork(() -> {
                    sleep(SECOND);
                    running.close();
                });
                try (LockHandle next = locks(0).lock(job.maxWait(SOON))) {
                    assertNotEquals(running.fencingToken(), next.fencingToken());
                }
            }
            LockRequest named = JOB.owner("scheduler").maxWait(SOON);
            CompletableFuture<LockHandle> first = locks(0).lockAsync(named);
            CompletableFuture<LockHandle> second = locks(0).lockAsync(named);
            assertTrue(first.join().isValid());
            assertFailsWith(LockTimeoutException.class, second);
        });
    }

    @Test
    void aClientsRequestWithAMinimumHoldIsNeverReentrant() {
        play(1, () -> {
            ClientSessions clients = node(0).internals().clientSessions();
            String session =
                    clients.openAsync(SOON, "", CallOptions.DEFAULT).join().id();
            clients.acquireAsync(session, JOB, CallOptions.DEFAULT).join();
            assertFailsWith(LockTimeoutException.class, clients.acquireAsync(session, JOB, CallOptions.DEFAULT));
        });
    }

    @Test
    void aJdkLockIsFreedWhenItsThreadHasDied() {
        play(1, () -> {
            Lock alive = locks(0).asLock("alive");
            alive.lock();
            fork(() -> {
                locks(0).asLock("a").lock();
                locks(0).asLock("a").lock();
                locks(0).asReadWriteLock("b").readLock().lock();
            });
            sleep(Duration.ofSeconds(2));
            assertTrue(isFree("a") && isFree("b"));
            assertFalse(isFree("alive"));
        });
    }

    @Test
    void longWaitsKeepTheirPlacesInTheLine() {
        play(1, () -> {
            LockHandle held = locks(0).lock("a", SOON);
            Lock lock = locks(0).asLock("a");
            fork(() -> {
                story.add("tryLock " + lock.tryLock(Long.MAX_VALUE, TimeUnit.DAYS));
                lock.unlock();
            });
            sleep(SECOND);
            Thread interrupted = fork(() -> {
                lock.lock();
                story.add("lock, interrupted " + Thread.interrupted());
                lock.unlock();
            });
            sleep(SECOND);
            locks(0).elect("a", term -> {
                story.add("candidate");
                term.awaitLoss();
            });
            fork(() -> story.add("short tryLock " + lock.tryLock(620, TimeUnit.SECONDS)));
            sleep(Duration.ofMinutes(9));
            locks(0).lockAsync(LockRequest.exclusive("a").maxWait(LockRequest.MAX_WAIT))
                    .thenRun(() -> story.add("latecomer"));
            interrupted.interrupt();
            sleep(Duration.ofSeconds(70));
            assertEquals(List.of(), story);
            sleep(Duration.ofSeconds(20));
            held.close();
            sleep(SECOND);
            assertEquals(List.of("short tryLock false", "tryLock true", "lock, interrupted true", "candidate"), story);
        });
    }

    @Test
    void aSessionWhoseOpeningIsGivenUpIsClosedUnlessItExisted() {
        play(1, () -> {
            ClientSessions clients = node(0).internals().clientSessions();
            clients.openAsync("in use", SOON, "", CallOptions.DEFAULT).join();
            clients.acquireAsync("in use", JOB, CallOptions.DEFAULT).join();
            clients.openAsync("in use", SOON, "", CallOptions.DEFAULT).cancel(false);
            clients.openAsync("new", SOON, "", CallOptions.DEFAULT).cancel(false);
            clients.openAsync(SOON, "", CallOptions.DEFAULT).cancel(false);
            locks(0).openSessionAsync(SOON, "cancelled").cancel(false);
            Thread.currentThread().interrupt();
            assertThrows(CancelledException.class, locks(0)::openSession);
            assertTrue(Thread.interrupted());
            sleep(SECOND);
            assertEquals(
                    List.of("in use"),
                    locks(0).administration().sessions().stream()
                            .map(session -> session.session())
                            .toList());
        });
    }

    @Test
    void anInterruptedCallTellsWhetherItIsUndone() {
        play(1, () -> {
            MessageQueue<String> queue = node(0).queue("jobs", Codec.utf8());
            assertEquals(Effect.UNKNOWN, interrupted(() -> queue.send("job")));
            assertEquals(Effect.NOT_APPLIED, interrupted(() -> queue.receive(1, SOON)));
            assertEquals(Effect.NOT_APPLIED, interrupted(() -> locks(0).lock("a", SOON)));
            assertTrue(isFree("a"));
            assertEquals(1, queue.receive(1, SECOND).get(0).attempt());
        });
    }

    private Effect interrupted(Executable call) {
        Thread.currentThread().interrupt();
        Effect effect = assertThrows(CancelledException.class, call).effect();
        assertTrue(Thread.interrupted());
        sleep(SECOND);
        return effect;
    }

    @Test
    void aReceiveThatTimesOutInALaterStageTakesNoMessage() {
        play(1, () -> {
            MessageQueue<String> queue = node(0).queue("jobs", Codec.utf8());
            assertFailsWith(
                    TimeoutException.class,
                    queue.receiveAsync(1, SOON, CallOptions.DEFAULT)
                            .thenApply(List::size)
                            .orTimeout(1, TimeUnit.SECONDS));
            queue.send("job");
            assertEquals(1, queue.receive(1, SECOND).size());
        });
    }

    @Test
    void aReceiveThatIsCancelledWhileItsSessionIsLookedUpEndsOnce() {
        play(3, () -> {
            for (int i = 0; i < 3; i++) {
                CompletableFuture<?> receive = node(i).internals()
                        .clientQueues()
                        .dequeueAsync("jobs", 1, SOON, Duration.ZERO, "unknown session", CallOptions.DEFAULT);
                assertTrue(receive.cancel(false));
            }
            // The simulator fails the run if a call ends twice.
            sleep(SECOND);
        });
    }

    @Test
    void aLockInUseIsNotTakenBackByTheEndOfALaterStage() {
        play(1, () -> {
            List<LockHandle> used = new ArrayList<>();
            CompletableFuture<Void> work = locks(0).lockAsync(LockRequest.exclusive("a"))
                    .exceptionally(error -> null)
                    .thenCompose(lock -> {
                        used.add(lock);
                        return new CompletableFuture<>();
                    });
            sleep(SECOND);
            work.cancel(false);
            assertTrue(used.get(0).isValid());
        });
    }

    @Test
    void aGrantIsGivenBackIfTheStageThatItIsCombinedWithFails() {
        play(1, () -> {
            locks(0).lock("busy", SOON);
            CompletableFuture<String> one = take("a").thenCombine(take("busy"), (first, second) -> "both");
            CompletableFuture<String> two = take("busy").thenCombine(take("b"), (first, second) -> "both");
            CompletableFuture<LockHandle> three = take("c").thenCombine(take("d"), (first, second) -> second);
            sleep(SECOND);
            assertFailsWith(LockTimeoutException.class, one);
            assertFailsWith(LockTimeoutException.class, two);
            assertTrue(isFree("a") && isFree("b"));
            assertTrue(three.join().isValid());
        });
    }

    private CompletableFuture<LockHandle> take(String lock) {
        return locks(0).lockAsync(LockRequest.exclusive(lock));
    }

    @Test
    void namesThatAreUsedOnceLeaveNothingInTheState() {
        play(1, () -> {
            locks(0).lock("first", SOON).close();
            long before = node(0).cluster().status().state().bytes();
            for (int i = 0; i < 20; i++) {
                String name = "once-" + i;
                LockHandle held = locks(0).semaphore(name, 1).acquire(SOON);
                CompletableFuture<LockHandle> next = locks(0).semaphore(name, 1).acquireAsync(SOON);
                CompletableFuture<LockHandle> late = locks(0).semaphore(name, 1).acquireAsync(Duration.ofMillis(50));
                LeaderElection election = locks(0).elect(name, LeaderElection.Term::awaitLoss);
                sleep(Duration.ofMillis(100));
                assertFailsWith(LockTimeoutException.class, late);
                held.close();
                next.join().close();
                sleep(Duration.ofMillis(100));
                assertTrue(election.isLeader());
                election.close();
            }
            locks(0).lock("last", SOON).close();
            assertEquals(before, node(0).cluster().status().state().bytes());
        });
    }
}
