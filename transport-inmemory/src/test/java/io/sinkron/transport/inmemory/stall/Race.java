package io.sinkron.transport.inmemory.stall;

import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.runtime.Platform;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One run of a call against a rival. A story fills in its four parts, which run in this order: the preparation, the call
 * up to its stall, the rival, the rest of the call, the check. All parts run on threads of the simulation.
 */
final class Race {
    /** A part of a race, at the node that runs it. */
    interface Part {
        void run(Sinkron node) throws Exception;
    }

    /** A kind of race. {@code script} fills in a new race, and keeps the state that the parts share. */
    record Story(String title, Consumer<Race> script) {
        @Override
        public String toString() {
            return title;
        }
    }

    /** The name of its lock, queue or cache, which no other race has. */
    final String name;

    /** Whether the whole process of the call stands still, and not just the call. */
    final boolean isProcessStalled;

    final CompletableFuture<Void> callEnd = new CompletableFuture<>();
    final CompletableFuture<Void> rivalEnd = new CompletableFuture<>();

    /** Runs at the rival's node. */
    Part prepare = node -> {};

    /** The time between the preparation and the call. */
    Duration age = Duration.ZERO;

    /** May fail with a {@link SinkronException}, since it is stalled. */
    Part call = node -> {};

    /** Must not fail. It may wait for the stalled call, as for a lock that the call holds. */
    Part rival = node -> {};

    /** Runs at the node of the call, when both have ended. */
    Part check = node -> {};

    private final SimulatedNodes cluster;
    private final Gate gate;
    private boolean hasRivalActed;

    Race(String name, boolean isProcessStalled, SimulatedNodes cluster, Gate gate) {
        this.name = name;
        this.isProcessStalled = isProcessStalled;
        this.cluster = cluster;
        this.gate = gate;
    }

    /** Marks a step in the call's own code, such as the middle of a loader or a job. */
    void step(String where) {
        await(gate.reached(where));
    }

    /** Notes that the rival has changed something, although it may go on beyond the stall. */
    void rivalHasActed() {
        hasRivalActed = true;
    }

    /** Notes that the rival has done what the call must not undo, and lets it wait for the end of the call. */
    void rivalAwaitsCall() {
        hasRivalActed = true;
        await(callEnd.handle((done, failure) -> null));
    }

    boolean hasRivalActed() {
        return hasRivalActed || rivalEnd.isDone();
    }

    boolean isCallDone() {
        return callEnd.isDone() && !callEnd.isCompletedExceptionally();
    }

    /** Whether the caller was told that its last step had no effect. */
    boolean isCallRefused() {
        return callEnd.handle((done, failure) ->
                        failure instanceof SinkronException refused && refused.effect() == Refusal.Effect.NOT_APPLIED)
                .getNow(false);
    }

    void sleep(Duration time) {
        platform().awaitUninterruptibly(new CompletableFuture<>(), time.toNanos());
    }

    /** Waits in virtual time. An interrupt doesn't end the wait, as it doesn't end a pause of a thread. */
    void await(CompletableFuture<?> future) {
        platform().awaitUninterruptibly(future, Platform.FOREVER);
    }

    private Platform platform() {
        var node = SimulatedProcess.of(Thread.currentThread()).orElseThrow();
        int member = cluster.index(node);
        int index = member >= 0 ? member : cluster.machines().size();
        return cluster.host(index).process().orElseThrow().platform();
    }
}
