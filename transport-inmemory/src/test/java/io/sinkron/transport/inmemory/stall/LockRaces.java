package io.sinkron.transport.inmemory.stall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.transport.inmemory.stall.Race.Story;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/** The races of locks, elections and jobs. */
final class LockRaces {
    private static final Duration BRIEF = Duration.ofMillis(500);
    private static final Duration PATIENT = Duration.ofSeconds(60);

    private LockRaces() {}

    static List<Story> all() {
        return List.of(
                new Story("lock", race -> holding(race, (locks, request) -> locks.lock(request))),
                new Story(
                        "lock with a minimum hold",
                        race -> holding(race, (locks, request) -> locks.lock(request.holdAtLeast(BRIEF)))),
                new Story(
                        "lockAll",
                        race -> holding(
                                race,
                                (locks, request) -> locks.lockAll(
                                        List.of(request.owner("both"), LockRequest.exclusive(race.name + "/other"))))),
                new Story(
                        "permit",
                        race -> holding(
                                race,
                                (locks, request) ->
                                        locks.semaphore(request.lock(), 1).acquire(request.maxWait()))),
                new Story("lock in a new session", LockRaces::inSession),
                new Story("upgrade and downgrade", LockRaces::changingModes),
                new Story("elect", LockRaces::electing),
                new Story("runOnce against the same tick", race -> runningOnce(race, 1)),
                new Story("runOnce against a later tick", race -> runningOnce(race, 2)),
                new Story("runUntilDone against a job that fails", race -> runningUntilDone(race, false)),
                new Story("runUntilDone against a forced release", race -> runningUntilDone(race, true)),
                new Story("schedule", LockRaces::scheduling),
                new Story("scheduleUntilDone for the first time", LockRaces::schedulingFirstTick));
    }

    private static LockRequest request(Race race, Duration wait) {
        return LockRequest.exclusive(race.name + "/lock").maxWait(wait);
    }

    /** A resource that a lock guards. A holder uses it only while its lock is valid. */
    private static final class Resource {
        private final Map<String, BooleanSupplier> users = new LinkedHashMap<>();
        private long lastToken;

        void use(String user, long token, BooleanSupplier isValid) {
            if (isValid.getAsBoolean()) {
                users.put(user, isValid);
                users.forEach((other, isOthersValid) -> assertTrue(
                        other.equals(user) || !isOthersValid.getAsBoolean(),
                        user + " and " + other + " hold the lock"));
                assertTrue(token >= lastToken, user + " has the token " + token + " after " + lastToken);
                lastToken = token;
            }
        }

        void use(String user, LockHandle lock) {
            use(user, lock.fencingToken(), lock::isValid);
        }
    }

    /** The rival keeps the lock until the call has ended. Nothing that the call does late may take it away. */
    private static void hold(Race race, Resource resource, LockHandle taken) {
        try (LockHandle lock = taken) {
            resource.use("the rival", lock);
            race.rivalAwaitsCall();
            race.sleep(BRIEF);
            assertTrue(lock.isValid(), "the rival has lost its lock");
        }
    }

    private static void work(Race race, Resource resource, LockHandle taken) {
        try (LockHandle lock = taken) {
            resource.use("the caller", lock);
            race.step("under the lock");
            resource.use("the caller", lock);
        }
    }

    private static void holding(Race race, BiFunction<LockService, LockRequest, LockHandle> take) {
        Resource resource = new Resource();
        race.call = node -> work(race, resource, take.apply(node.locks(), request(race, BRIEF)));
        race.rival = node -> hold(race, resource, take.apply(node.locks(), request(race, PATIENT)));
    }

    private static void inSession(Race race) {
        Resource resource = new Resource();
        race.call = node -> {
            try (LockSession session = node.locks().openSession(Duration.ofSeconds(2), race.name)) {
                work(race, resource, session.lock(request(race, BRIEF)));
            }
        };
        race.rival = node -> hold(race, resource, node.locks().lock(request(race, PATIENT)));
    }

    private static void changingModes(Race race) {
        Resource resource = new Resource();
        LockRequest shared = LockRequest.shared(request(race, BRIEF).lock()).maxWait(BRIEF);
        race.call = node -> {
            try (LockHandle first = node.locks().lock(shared);
                    LockHandle upgraded = first.upgrade(BRIEF);
                    LockHandle second = node.locks().lock(shared)) {
                work(race, resource, upgraded);
                resource.use("the caller", second);
            }
        };
        race.rival = node -> hold(race, resource, node.locks().lock(request(race, PATIENT)));
    }

    private static void electing(Race race) {
        Resource resource = new Resource();
        CompletableFuture<Void> led = new CompletableFuture<>();
        race.call = node -> {
            LeaderElection election = node.locks().elect(request(race, BRIEF).lock(), term -> {
                try {
                    resource.use("the caller", term.fencingToken(), term::isValid);
                    race.step("as the leader");
                    resource.use("the caller", term.fencingToken(), term::isValid);
                    led.complete(null);
                } catch (AssertionError broken) {
                    led.completeExceptionally(broken);
                }
                term.awaitLoss();
            });
            race.await(led);
            election.close();
            led.join();
        };
        race.rival = node -> {
            try (LockHandle lock = node.locks().lock(request(race, PATIENT))) {
                for (int i = 0; i < 20 && !race.callEnd.isDone(); i++) {
                    resource.use("the rival", lock);
                    race.sleep(BRIEF);
                }
            }
        };
    }

    private static void runningOnce(Race race, long rivalsTick) {
        List<Long> ticks = new ArrayList<>();
        Resource resource = new Resource();
        race.call = node -> {
            AtomicBoolean hasBegun = new AtomicBoolean();
            boolean hasRun = node.locks().runOnce(request(race, BRIEF), 1, lock -> {
                assertTrue(lock.isValid(), "the job begins without its lock");
                hasBegun.set(true);
                ticks.add(1L);
                resource.use("the caller", lock);
                race.step("in the job");
                resource.use("the caller", lock);
            });
            assertEquals(hasBegun.get(), hasRun);
        };
        race.rival = node -> node.locks().runOnce(request(race, PATIENT), rivalsTick, lock -> {
            ticks.add(rivalsTick);
            resource.use("the rival", lock);
        });
        race.check = node -> {
            // A tick whose job has not begun was given back.
            node.locks().runOnce(request(race, BRIEF), rivalsTick, lock -> ticks.add(rivalsTick));
            assertEquals(ticks.stream().distinct().sorted().toList(), ticks, "the ticks that have run");
            assertTrue(ticks.contains(rivalsTick), "the tick has run nowhere");
        };
    }

    /** The rival's job throws, so only the call can make the tick count, and only while it has the lock. */
    private static void runningUntilDone(Race race, boolean isByForce) {
        List<String> events = new ArrayList<>();
        race.call = node -> events.add("result "
                + node.locks().runUntilDone(request(race, BRIEF), 1, lock -> {
                    events.add("begun");
                    race.step("in the job");
                    events.add("returned");
                }));
        race.rival = node -> {
            if (isByForce
                    && !node.locks()
                            .administration()
                            .forceRelease(request(race, BRIEF).lock())
                            .isEmpty()) {
                events.add("robbed");
            }
            try {
                node.locks().runUntilDone(request(race, PATIENT), 1, lock -> {
                    events.add("rival");
                    throw new IllegalStateException("no database");
                });
            } catch (IllegalStateException expected) {
                // The tick stays unused.
            }
        };
        race.check = node -> {
            boolean counts = !node.locks().runUntilDone(request(race, BRIEF), 1, lock -> {});
            boolean hasLostLock = events.contains("begun") && events.indexOf("rival") > events.indexOf("begun");
            assertFalse(counts && hasLostLock, "the tick counts although the job had lost its lock: " + events);
            assertFalse(counts && !events.contains("returned"), "the tick counts without a job: " + events);
            assertFalse(events.contains("result false"), "the caller was told that the tick counts: " + events);
            assertTrue(counts || !events.contains("result true"), "the tick is done and doesn't count: " + events);
        };
    }

    /** The timer repeats a call that fails, so the tick runs although the rival may have skipped it. */
    private static void scheduling(Race race) {
        AtomicReference<Instant> due = new AtomicReference<>();
        CompletableFuture<Void> ran = new CompletableFuture<>();
        List<String> runs = new ArrayList<>();
        AtomicReference<JobTimer> timer = new AtomicReference<>();
        race.call = node -> {
            timer.set(node.locks()
                    .schedule(
                            request(race, BRIEF).lock(),
                            after -> due.compareAndSet(null, after.plusMillis(1)) ? due.get() : null,
                            (tick, lock) -> {
                                runs.add("the timer");
                                race.step("in the job");
                                ran.complete(null);
                            }));
            race.await(ran);
        };
        race.rival = node -> runAtOnce(race, node, due, () -> {
            runs.add("the rival");
            ran.complete(null);
        });
        race.check = node -> {
            timer.get().close();
            assertEquals(1, runs.size(), runs::toString);
        };
    }

    /** The record of a first run may come late. It must not replace the tick that the rival has used meanwhile. */
    private static void schedulingFirstTick(Race race) {
        String job = request(race, BRIEF).lock();
        AtomicReference<Instant> due = new AtomicReference<>();
        CompletableFuture<Void> ran = new CompletableFuture<>();
        List<String> runs = new ArrayList<>();
        AtomicReference<JobTimer> timer = new AtomicReference<>();
        race.call = node -> {
            timer.set(node.locks()
                    .scheduleUntilDone(
                            job,
                            after -> {
                                due.compareAndSet(null, after.plusMillis(1));
                                return after.isBefore(due.get()) ? due.get() : null;
                            },
                            (tick, lock) -> {
                                runs.add(lock.isValid() ? "the timer" : "no holder");
                                ran.complete(null);
                            }));
            race.await(ran);
        };
        race.rival = node -> runAtOnce(race, node, due, () -> {
            runs.add("the rival");
            ran.complete(null);
        });
        race.check = node -> {
            timer.get().close();
            assertTrue(!runs.isEmpty() && !runs.contains("no holder"), runs::toString);
            if (runs.contains("the rival")) {
                runAtOnce(race, node, due, () -> runs.add("the check"));
                assertEquals("the rival", runs.get(runs.size() - 1), runs::toString);
            }
        };
    }

    private static void runAtOnce(Race race, Sinkron node, AtomicReference<Instant> due, Runnable job) {
        if (due.get() != null) {
            node.locks().runOnce(request(race, PATIENT), due.get().toEpochMilli(), lock -> job.run());
        }
    }
}
