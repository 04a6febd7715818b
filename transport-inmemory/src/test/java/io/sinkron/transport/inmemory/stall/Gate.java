package io.sinkron.transport.inmemory.stall;

import io.sinkron.Answer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.runtime.Port;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Counts the steps between the services of a process and their node, and holds a chosen one back. A step is a call on
 * its way to the node, an answer on its way back, or a place in the application's code. Keepalives are no steps.
 */
final class Gate implements SimulatedProcess.Crossing {
    private final List<Runnable> held = new ArrayList<>();
    private int stepsToPass = -1;
    private Optional<String> stoppedAt = Optional.empty();
    private boolean holdsGrant;

    /** Lets so many steps pass, and holds the next one. */
    void stopAfter(int steps) {
        stepsToPass = steps;
        stoppedAt = Optional.empty();
    }

    /** Returns the step that was held since {@link #stopAfter}. */
    Optional<String> stoppedAt() {
        return stoppedAt;
    }

    /** Lets all held steps go on, in their order. */
    void open() {
        holdsGrant = false;
        List<Runnable> steps = List.copyOf(held);
        held.clear();
        steps.forEach(Runnable::run);
    }

    /** Returns a future that is done when the code at this place may go on. */
    CompletableFuture<Void> reached(String place) {
        CompletableFuture<Void> passed = new CompletableFuture<>();
        pass(place, () -> passed.complete(null));
        return passed;
    }

    private boolean pass(String step, Runnable goOn) {
        boolean isHeld = stepsToPass == 0;
        stepsToPass = Math.max(-1, stepsToPass - 1);
        if (isHeld) {
            stoppedAt = Optional.of(step);
            held.add(goOn);
        } else {
            goOn.run();
        }
        return isHeld;
    }

    @Override
    public void call(Call call, Runnable make) {
        if (call instanceof Call.KeepAlive) {
            make.run();
        } else {
            pass("before " + subject(call), make);
        }
    }

    @Override
    public void answer(Call call, Answer answer, Runnable tell) {
        if (call instanceof Call.KeepAlive) {
            tell.run();
        } else if (pass("after " + subject(call), tell) && answer instanceof Port.Grant) {
            holdsGrant = true;
        }
    }

    /** A node tells grants and losses in the order of its log. */
    @Override
    public void loss(Runnable tell) {
        if (holdsGrant) {
            held.add(tell);
        } else {
            tell.run();
        }
    }

    private static String subject(Call call) {
        Object subject = call;
        if (call instanceof Call.Replicate replicate) {
            subject = replicate.command();
        } else if (call instanceof Call.Queue queue) {
            subject = queue.request() instanceof QueueRequest.Operate operate ? operate.operation() : queue.request();
        } else if (call instanceof Call.Cache cache) {
            subject = cache.request() instanceof CacheRequest.Guarded guarded ? guarded.write() : cache.request();
        }
        return subject.getClass().getSimpleName();
    }
}
