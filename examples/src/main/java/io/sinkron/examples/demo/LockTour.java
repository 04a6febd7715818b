package io.sinkron.examples.demo;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.lock.CycleStep;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Exclusive and shared locks, and a deadlock that is refused. */
final class LockTour {
    private static final Duration LONG = Duration.ofSeconds(10);

    private final Sinkron first;
    private final Sinkron second;
    private final Report report;
    private final String run;

    LockTour(DemoCluster cluster, Report report, String run) {
        this.first = cluster.node(cluster.running().get(0));
        this.second = cluster.node(cluster.running().get(1));
        this.report = report;
        this.run = run;
    }

    void play() {
        try (LockSession alice = first.locks().openSession();
                LockSession bob = second.locks().openSession()) {
            exclusiveAndShared(alice, bob);
            deadlock(alice, bob);
        }
    }

    private void exclusiveAndShared(LockSession alice, LockSession bob) {
        report.chapter("Locks exclude each other on all nodes", "Alice works at node n1, Bob at n2.");
        String orders = "orders" + run;
        LockHandle alices = alice.lock(orders, LONG);
        report.check("Alice gets the lock 'orders'", "token " + alices.fencingToken(), alices.isValid());
        boolean isRefused = bob.tryLock(orders).isEmpty();
        report.check(
                "Bob, who doesn't want to wait, is refused", isRefused ? "Alice holds it" : "he got it", isRefused);
        CompletableFuture<LockHandle> waiting =
                bob.lockAsync(LockRequest.exclusive(orders).maxWait(LONG));
        alices.close();
        LockHandle bobs = Await.result(waiting);
        report.check(
                "when Alice releases the lock, Bob gets it with a greater fencing token",
                "token " + bobs.fencingToken(),
                bobs.fencingToken() > alices.fencingToken());
        bobs.close();

        LockRequest reading = LockRequest.shared("catalogue" + run);
        try (LockHandle aliceReads = alice.lock(reading);
                LockHandle bobReads = bob.lock(reading)) {
            int holders = Await.result(
                            first.locks().administration().statusAsync(reading.lock(), false, CallOptions.DEFAULT))
                    .holders()
                    .size();
            report.check(
                    "both hold 'catalogue' at the same time, in shared mode",
                    holders + " holders",
                    holders == 2 && aliceReads.isValid() && bobReads.isValid());
        }
    }

    private void deadlock(LockSession alice, LockSession bob) {
        report.chapter(
                "A deadlock is refused before it happens",
                "Alice holds 'left' and waits for 'right'. Bob holds 'right' and asks for 'left': both"
                        + " would wait forever.");
        LockRequest left = LockRequest.exclusive("left" + run).maxWait(LONG);
        LockRequest right = LockRequest.exclusive("right" + run).maxWait(LONG);
        LockHandle alicesLeft = alice.lock(left.owner("Alice").label("Alice"));
        LockHandle bobsRight = bob.lock(right.owner("Bob").label("Bob"));
        CompletableFuture<LockHandle> aliceWaits =
                alice.lockAsync(right.owner("Alice").label("Alice"));
        Await.until(
                LONG,
                () -> !Await.result(
                                second.locks().administration().statusAsync(right.lock(), false, CallOptions.DEFAULT))
                        .waiters()
                        .isEmpty());
        try {
            bob.lock(left.owner("Bob").label("Bob")).close();
            report.check("Bob is refused, and the error shows the cycle", "he got the lock", false);
        } catch (DeadlockException e) {
            report.check(
                    "Bob is refused, and the error shows the cycle",
                    e.cycle().size() + " owners in it:",
                    e.cycle().size() == 2);
            report.say(drawn(e.cycle()));
        }
        bobsRight.close();
        LockHandle alicesRight = Await.result(aliceWaits);
        report.check(
                "Bob releases 'right', and Alice gets it",
                "Alice has it, token " + alicesRight.fencingToken(),
                alicesLeft.isValid());
    }

    private static String drawn(List<CycleStep> cycle) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < cycle.size(); i++) {
            CycleStep step = cycle.get(i);
            CycleStep next = cycle.get((i + 1) % cycle.size());
            text.append("    ")
                    .append(step.label())
                    .append(" waits for '")
                    .append(step.waitsFor())
                    .append("', which ")
                    .append(next.label())
                    .append(" holds\n");
        }
        return text.toString();
    }
}
