package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs requests on threads of their own, one step at a time, in an order that a seed chooses. A step ends at the next
 * {@link #hold} or {@link #gate}. If it blocks elsewhere, for example at a lock or in an outage, the others go on.
 */
final class Interleaving {
    private static final long BLOCKED_MILLIS = 100;

    /** A request that is held at several gates may need them all before it can go on. */
    private static final long SIBLING_MILLIS = 3;

    private final Random random;
    private final List<Step> held = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final Queue<Event> planned = new ArrayDeque<>();
    private Thread current = Thread.currentThread();
    private int running;
    private long events;

    private record Step(Thread request, String name, CompletableFuture<Void> turn) {
        @Override
        public String toString() {
            return request.getName() + " " + name;
        }
    }

    private record Event(int steps, String name, Runnable work) {}

    Interleaving(Random random) {
        this.random = random;
    }

    /** Adds a request, which begins at its first turn within {@link #run}. */
    synchronized void add(String name, Runnable request) {
        running++;
        CompletableFuture<Void> turn = new CompletableFuture<>();
        Thread thread = Thread.ofPlatform().name(name).daemon().start(() -> {
            try {
                turn.join();
                request.run();
            } finally {
                ended();
            }
        });
        held.add(new Step(thread, "begins", turn));
    }

    private synchronized void ended() {
        running--;
        events++;
        notifyAll();
    }

    /** Blocks a request until its next turn. */
    void hold(String name) {
        post(Thread.currentThread(), name).join();
    }

    /** Returns a future that completes at a later turn, or at once if no request is running. Any thread may call it. */
    synchronized CompletableFuture<Void> gate(String name) {
        return running == 0 ? CompletableFuture.completedFuture(null) : post(current, name);
    }

    private synchronized CompletableFuture<Void> post(Thread request, String name) {
        Step step = new Step(request, name, new CompletableFuture<>());
        held.add(step);
        events++;
        notifyAll();
        return step.turn;
    }

    /** Adds a line to the trace, and returns its number, which serves as a clock. */
    synchronized int note(String text) {
        trace.add(Thread.currentThread().getName() + ": " + text);
        return trace.size();
    }

    synchronized String trace() {
        return String.join("\n", trace);
    }

    /** Plans an event for some steps after the previous one. No further step begins while it runs. */
    void interrupt(int steps, String name, Runnable work) {
        planned.add(new Event(steps, name, work));
    }

    /** Runs all requests to their ends, and all planned events. */
    void run() throws InterruptedException {
        for (Event event = planned.poll(); event != null; event = planned.poll()) {
            run(event.steps);
            note(event.name);
            event.work.run();
        }
        run(Integer.MAX_VALUE);
    }

    private void run(int steps) throws InterruptedException {
        for (int left = steps; left > 0 && awaitHeld(); left--) {
            long before = events();
            Step step = next();
            step.turn.complete(null);
            awaitEnd(step, before);
        }
    }

    private synchronized long events() {
        return events;
    }

    /** Returns false if all requests have ended. */
    private synchronized boolean awaitHeld() throws InterruptedException {
        long end = System.nanoTime() + Apps.PATIENCE.toNanos();
        while (held.isEmpty() && running > 0) {
            assertTrue(System.nanoTime() - end < 0, () -> "a request hangs:\n" + trace());
            wait(BLOCKED_MILLIS);
        }
        return !held.isEmpty();
    }

    private synchronized Step next() {
        // Stay with one request most of the time, so that others are often held for the whole of one of its calls.
        held.sort(Comparator.comparing(Step::toString));
        boolean stays = random.nextInt(5) > 0;
        List<Step> own =
                held.stream().filter(step -> step.request.equals(current)).toList();
        List<Step> choices = stays && !own.isEmpty() ? own : held;
        Step step = choices.get((int) (random.nextDouble() * choices.size()));
        held.remove(step);
        current = step.request;
        trace.add(step.toString());
        return step;
    }

    private synchronized void awaitEnd(Step step, long before) throws InterruptedException {
        boolean hasSiblings = held.stream().anyMatch(other -> other.request.equals(step.request));
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(hasSiblings ? SIBLING_MILLIS : BLOCKED_MILLIS);
        while (events == before && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
    }
}
