package io.sinkron.transport.inmemory.promise;

import io.sinkron.CallOptions;
import io.sinkron.lock.ClusterSemaphore;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LeaderElection.Term;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockOperations;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionStatus;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.ClientSessions.ClientSession;
import io.sinkron.service.ClientSessions.LockGrant;
import io.sinkron.transport.inmemory.promise.Holds.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** Takes locks, permits and leaderships in every form. */
final class Locking implements Activity {
    /** The time to live of all sessions here. It is short, so that a run has time for many lost locks. */
    static final Duration TIME_TO_LIVE = Duration.ofSeconds(3);

    private static final List<String> LOCKS = List.of("a", "b", "c");
    private static final String ELECTION = "leader";
    private static final String JOB = "job";
    private static final Duration JOB_INTERVAL = Duration.ofSeconds(2);
    private static final int PERMITS = 2;
    private static final int READERS = Integer.MAX_VALUE;

    private final Run run;
    private final Holds holds;
    private long highestToken;
    private long lastJobAskedNanos = -JOB_INTERVAL.toNanos();

    Locking(Run run) {
        this.run = run;
        this.holds = new Holds(run);
    }

    @Override
    public void begin(Caller caller) {
        if (run.has(Habit.LOCKS)) {
            caller.repeat("locker-1", 600, () -> lock(caller));
            caller.repeat("locker-2", 600, () -> lock(caller));
        }
        if (run.has(Habit.ELECTIONS)) {
            caller.repeat("candidate", 100, () -> stand(caller));
        }
        if (run.has(Habit.CLIENT_SESSIONS)) {
            caller.repeat("client", 1_200, () -> serveClient(caller));
        }
        if (run.has(Habit.ADMINISTRATORS) && (run.has(Habit.LOCKS) || run.has(Habit.ELECTIONS))) {
            caller.repeat(
                    "lock-administrator",
                    4_000,
                    () -> holds.force(caller, caller.chance(0.3) ? ELECTION : caller.pick(LOCKS)));
        }
    }

    private void lock(Caller caller) {
        switch (caller.random().nextInt(10)) {
            case 0 -> runJob(caller);
            case 1 -> lockAsJdkLock(caller);
            case 2 -> takePermit(caller);
            case 3 -> lockInSession(caller);
            default -> take(caller, caller.node().locks(), () -> {});
        }
    }

    private void lockInSession(Caller caller) {
        Ending<LockSession> opened =
                caller.await(Duration.ZERO, () -> caller.node().locks().openSessionAsync(TIME_TO_LIVE, ""));
        if (opened.isDone()) {
            LockSession session = opened.value();
            take(caller, session, caller.does(Habit.CLOSING_PARTS, 0.5) ? session::close : () -> {});
            session.close();
        }
    }

    /** @param meanwhile runs while the lock is held */
    private void take(Caller caller, LockOperations locks, Runnable meanwhile) {
        Duration wait = Duration.ofMillis(caller.random().nextInt(1_500));
        boolean isShared = caller.chance(0.25);
        boolean isLimited = caller.chance(0.1);
        List<String> names = caller.chance(0.2) ? LOCKS.subList(0, 2) : List.of(caller.pick(LOCKS));
        // An owner of its own for each request: a release that is still under way can't make the next one re-entrant.
        String owner = run.newName("owner-");
        List<LockRequest> requests = names.stream()
                .map(name -> isShared ? LockRequest.shared(name) : LockRequest.exclusive(name))
                .map(request -> request.owner(owner).maxWait(wait))
                .map(request -> isLimited ? request.holdAtMost(Duration.ofMillis(300)) : request)
                .toList();
        long asked = run.now();
        long tokenBefore = highestToken;
        Ending<LockHandle> taken = acquire(caller, locks, requests);
        if (!taken.isDone() || taken.value() == null) {
            return;
        }
        LockHandle handle = taken.value();
        checkToken(handle.fencingToken(), tokenBefore);
        List<Hold> mine = new ArrayList<>();
        names.forEach(name -> mine.add(hold(new Hold(caller, name, isShared ? READERS : 1, asked), handle)));
        if (isShared && !isLimited && names.size() == 1 && caller.chance(0.3)) {
            upgrade(caller, mine.get(0), handle, wait);
        }
        if (caller.chance(0.2)) {
            checkStatus(caller, mine.get(0), handle);
        }
        meanwhile.run();
        boolean wasValid = handle.isValid();
        keep(caller);
        if (wasValid && !isLimited && mine.stream().noneMatch(holds::mayBeForced)) {
            if (run.isCalm()) {
                run.check(Promise.EXECUTOR_COSTS_NO_LOCK, handle.isValid(), () -> mine + " was lost without a fault");
            } else if (caller.isClient() && run.isOrderly() && !run.isClosing(caller.process())) {
                run.check(Promise.CLIENT_MOVES, handle.isValid(), () -> mine + " was lost in a move");
            }
        }
        mine.forEach(holds::released);
        release(caller, handle);
    }

    /** Returns null as the value if {@code tryLock} found the lock taken. */
    private static Ending<LockHandle> acquire(Caller caller, LockOperations locks, List<LockRequest> requests) {
        LockRequest first = requests.get(0);
        if (requests.size() > 1) {
            return caller.chance(0.5)
                    ? caller.block(first.maxWait(), () -> locks.lockAll(requests))
                    : caller.await(first.maxWait(), () -> locks.lockAllAsync(requests));
        }
        return switch (caller.random().nextInt(5)) {
            case 0 -> caller.block(Duration.ZERO, () -> locks.tryLock(first).orElse(null));
            case 1, 2 -> caller.block(first.maxWait(), () -> locks.lock(first));
            default -> caller.await(first.maxWait(), () -> locks.lockAsync(first));
        };
    }

    private void checkToken(long token, long before) {
        run.check(Promise.TOKENS_GROW, token > before, () -> "token " + token + " was granted after " + before);
        highestToken = Math.max(highestToken, token);
    }

    private Hold hold(Hold hold, LockHandle handle) {
        hold.isValid = handle::isValid;
        handle.onLost(() -> hold.isTold = true);
        if (handle.isValid()) {
            holds.granted(hold);
        }
        return hold;
    }

    private static void keep(Caller caller) {
        caller.sleep(caller.about(caller.does(Habit.HANGING, 0.15) ? 2_000 : 100));
    }

    private static void release(Caller caller, LockHandle handle) {
        if (caller.chance(0.3)) {
            caller.await(Duration.ZERO, handle::closeAsync);
            return;
        }
        if (caller.does(Habit.GIVING_UP, 0.2)) {
            Thread.currentThread().interrupt();
        }
        handle.close();
        Thread.interrupted();
    }

    private void upgrade(Caller caller, Hold shared, LockHandle handle, Duration wait) {
        Ending<LockHandle> upgraded = caller.await(wait, () -> handle.upgradeAsync(wait));
        if (upgraded.isDone()) {
            holds.released(shared);
            Hold exclusive = hold(new Hold(caller, shared.lock, 1, shared.askedNanos), upgraded.value());
            keep(caller);
            holds.released(exclusive);
            release(caller, upgraded.value());
            if (handle.isValid()) {
                holds.granted(shared);
            }
        }
    }

    private void checkStatus(Caller caller, Hold hold, LockHandle handle) {
        Ending<LockStatus> read = caller.block(
                Duration.ZERO, () -> caller.node().locks().administration().status(hold.lock));
        if (read.isDone() && handle.isValid() && !holds.mayBeForced(hold)) {
            run.check(Promise.LOCK_READS, !read.value().holders().isEmpty(), () -> read + " lacks " + hold);
        }
    }

    private void takePermit(Caller caller) {
        ClusterSemaphore semaphore = caller.node().locks().semaphore("permits", PERMITS);
        Duration wait = Duration.ofMillis(500);
        long asked = run.now();
        Ending<LockHandle> taken = caller.chance(0.5)
                ? caller.block(wait, () -> semaphore.acquire(wait))
                : caller.await(wait, () -> semaphore.acquireAsync(wait));
        if (taken.isDone()) {
            Hold hold = hold(new Hold(caller, semaphore.name(), PERMITS, asked), taken.value());
            caller.sleep(caller.about(800));
            holds.released(hold);
            release(caller, taken.value());
        }
    }

    /** Runs a scheduled job at one node, and at times asks for its lock again while it runs. */
    private void runJob(Caller caller) {
        List<LockHandle> handles = new ArrayList<>();
        for (int tries = caller.random().nextInt(1, 3); tries > 0; tries--) {
            long asked = run.now();
            Ending<Optional<LockHandle>> taken = caller.block(
                    Duration.ZERO,
                    () -> caller.node()
                            .locks()
                            .tryLock(LockRequest.exclusive(JOB).holdAtLeast(JOB_INTERVAL)));
            if (taken.isDone() && taken.value().isPresent()) {
                handles.add(taken.value().get());
                // Cluster time follows the wall clocks when a majority has stopped, and those are seconds apart.
                if (run.isOrderly()) {
                    run.check(
                            Promise.HOLD_AT_LEAST,
                            run.hasLasted(lastJobAskedNanos, JOB_INTERVAL),
                            () -> "the job runs again " + Duration.ofNanos(run.now() - lastJobAskedNanos) + " later");
                }
                lastJobAskedNanos = asked;
            }
        }
        handles.forEach(handle -> release(caller, handle));
    }

    /** Uses the JDK's interface on a thread of its own, which may end without unlocking. */
    private void lockAsJdkLock(Caller caller) {
        String name = caller.pick(LOCKS);
        Duration wait = Duration.ofMillis(caller.random().nextInt(1_000));
        CompletableFuture<Void> ended = new CompletableFuture<>();
        caller.start("jdk-locker", () -> {
            Lock lock = caller.node().locks().asLock(name);
            Hold hold = new Hold(caller, name, 1, run.now());
            if (caller.block(wait, () -> lock.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS))
                    .is(true)) {
                holds.granted(hold);
                caller.sleep(caller.about(caller.does(Habit.HANGING, 0.5) ? 2_000 : 100));
                reenter(caller, lock, hold);
                holds.released(hold);
                if (!caller.does(Habit.THROWING, 0.1)) {
                    unlock(caller, lock);
                }
            }
            ended.complete(null);
        });
        caller.process().platform().awaitUninterruptibly(ended, Long.MAX_VALUE);
    }

    private void reenter(Caller caller, Lock lock, Hold hold) {
        boolean wasLost = hold.isLost;
        Duration wait = Duration.ofSeconds(1);
        boolean isEntered = caller.patiently(wait, () -> lock.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS))
                .is(true);
        run.check(Promise.LOST_LOCK_NOT_REENTERED, !(wasLost && isEntered), () -> hold + " was lost and re-entered");
        if (isEntered) {
            unlock(caller, lock);
        }
    }

    private static void unlock(Caller caller, Lock lock) {
        caller.patiently(Duration.ZERO, () -> {
            lock.unlock();
            return null;
        });
    }

    private void stand(Caller caller) {
        long[] asked = {run.now()};
        Ending<LeaderElection> candidate = caller.patiently(
                Duration.ZERO, () -> caller.node().locks().elect(ELECTION, term -> lead(caller, term, asked)));
        if (candidate.isDone()) {
            // A closing node has to end the election itself.
            caller.pause(run.has(Habit.CLOSING_PARTS) ? caller.about(4_000) : Duration.ofHours(1));
            if (!run.isClosing(caller.process())) {
                candidate.value().close();
            }
        }
    }

    /** @param asked holds a time before this candidate's present request */
    private void lead(Caller caller, Term term, long[] asked) throws InterruptedException {
        Hold hold = new Hold(caller, ELECTION, 1, asked[0]);
        hold.notice = Promise.LEADER_TOLD;
        hold.isValid = term::isValid;
        term.onLost(() -> hold.isTold = true);
        if (term.isValid()) {
            holds.granted(hold);
        }
        try {
            hold.isTold |= term.awaitLoss(caller.about(3_000));
            caller.work();
        } finally {
            holds.released(hold);
            asked[0] = run.now();
        }
    }

    /** Takes and releases a lock for a client of a server, which repeats its calls with their keys. */
    private void serveClient(Caller caller) {
        ClientSessions clients = caller.node().internals().clientSessions();
        Ending<ClientSession> opened =
                caller.await(Duration.ZERO, caller.options(), options -> clients.openAsync(TIME_TO_LIVE, "", options));
        if (!opened.isDone()) {
            return;
        }
        String session = opened.value().id();
        LockRequest request = LockRequest.exclusive("of-clients").maxWait(Duration.ofMillis(300));
        List<Ending<LockGrant>> acquires =
                caller.withKey(request.maxWait(), options -> clients.acquireAsync(session, request, options));
        // An acquire that is given up is undone, so only the last answer counts.
        Ending<LockGrant> last = acquires.get(acquires.size() - 1);
        if (last.isDone()) {
            LockGrant grant = last.value();
            run.check(Promise.REPEATED_LOCK_CALL, grant.holds() == 1, () -> "one key gave " + acquires);
            List<Ending<Integer>> releases = caller.withKey(
                    Duration.ZERO,
                    options ->
                            clients.releaseAsync(session, grant.owner().name(), grant.lock(), grant.token(), options));
            run.check(
                    Promise.REPEATED_LOCK_CALL,
                    releases.stream()
                            .allMatch(end ->
                                    end.is(0) || (!end.isDone() && !(end.failure() instanceof NotHolderException))),
                    () -> "after " + acquires + " one key gave " + releases);
        }
        caller.await(Duration.ZERO, caller.options(), options -> clients.closeAsync(session, options));
    }

    /** Checks that no lock is held, now that all handles are closed while their processes live. */
    @Override
    public void verify(Caller caller) {
        long began = run.now();
        List<LockStatus> left = takenLocks(caller);
        while (!left.isEmpty() && !run.hasPassed(began, Duration.ofSeconds(20))) {
            caller.sleep(Duration.ofSeconds(1));
            left = takenLocks(caller);
        }
        List<LockStatus> stuck = left;
        run.check(Promise.NO_LOCK_WITHOUT_HANDLE, stuck.isEmpty(), () -> "no handle is open, but there are " + stuck);
    }

    /** Forgets the ticks of all jobs, also of those that odd calls have run. */
    @Override
    public void clear(Caller caller) {
        LockAdministration administration = caller.node().locks().administration();
        caller.insist(Promise.NOTHING_LEFT, () -> {
            administration.ticks("", "", 1_000).ticks().forEach(last -> administration.forgetTick(last.name()));
            return null;
        });
    }

    /** Returns the locks with a holder or a waiter, after ending what odd arguments have made long-lived. */
    private static List<LockStatus> takenLocks(Caller caller) {
        return caller.insist(Promise.NO_LOCK_WITHOUT_HANDLE, () -> {
            var locks = caller.node().locks();
            for (SessionStatus session : locks.administration().sessions()) {
                if (session.ttlMillis() > TIME_TO_LIVE.toMillis()) {
                    caller.node()
                            .internals()
                            .clientSessions()
                            .closeAsync(session.session(), CallOptions.DEFAULT)
                            .get();
                }
            }
            List<LockStatus> taken = new ArrayList<>();
            for (LockStatus lock : locks.administration().locks("", "", 1_000).locks()) {
                if (lock.holders().isEmpty() && lock.keptMillis() > 0) {
                    locks.administration().forceRelease(lock.lock());
                } else {
                    taken.add(lock);
                }
            }
            return taken;
        });
    }
}
