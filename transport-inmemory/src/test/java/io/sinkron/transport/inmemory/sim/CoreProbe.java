package io.sinkron.transport.inmemory.sim;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A client that stays at one node and asks each service for one thing, again and again until it gets it. */
final class CoreProbe {
    private static final long MILLI = 1_000_000;
    private static final long TIMEOUT_NANOS = 2_000 * MILLI;
    private static final int CACHE_STEP = 2;

    private record Step(Environment.Request request, Predicate<Answer> success) {}

    private final Environment environment;
    private final NodeId node;
    private final List<Step> steps;
    private long timeoutNanos = TIMEOUT_NANOS;
    private int done;
    private Answer last;

    CoreProbe(Environment environment, NodeId node) {
        this.environment = environment;
        this.node = node;
        String name = "probe-" + node;
        Bytes bytes = Bytes.utf8(name);
        CacheRequest put = new CacheRequest.Put(bytes, bytes, -1, 0, Durability.BACKED_UP, Optional.empty());
        QueueOp enqueue =
                new QueueOp.Enqueue(List.of(NewMessage.of(bytes)), Optional.empty(), Bytes.wrap(new byte[16]));
        this.steps = List.of(
                new Step(
                        replicate(new LockCommand.OpenSession(name, 5_000, name, node)),
                        LockAnswer.SessionOpened.class::isInstance),
                new Step(replicate(new LockCommand.CloseSession(name)), LockAnswer.Done.class::isInstance),
                new Step(
                        (id, now, deadline) -> new Call.Cache(id, deadline, put),
                        CacheAnswer.Written.class::isInstance),
                new Step(
                        (id, now, deadline) -> new Call.Queue(id, deadline, name, new QueueRequest.Operate(enqueue)),
                        QueueAnswer.Enqueued.class::isInstance));
    }

    private static Environment.Request replicate(LockCommand command) {
        return (id, now, deadline) -> new Call.Replicate(id, deadline, command, 0);
    }

    void start() {
        environment.call(node, timeoutNanos, steps.get(done).request, this::answered);
    }

    /** Whether it is stuck at its cache write, with a timeout that is too short for a write of this duration. */
    boolean cannotAwaitAWriteOf(long nanos) {
        return done == CACHE_STEP && timeoutNanos <= nanos;
    }

    /** Gives the following calls ten seconds. */
    void waitLonger() {
        timeoutNanos = 10_000 * MILLI;
    }

    private void answered(Answer answer) {
        last = answer;
        // A full cluster also serves: it answers that it is full.
        boolean isFull = answer instanceof Refusal.StateFull || answer instanceof QueueAnswer.StateFull;
        if (isFull || steps.get(done).success.test(answer)) {
            done++;
        }
        if (!isDone()) {
            environment.after(100 * MILLI, this::start);
        }
    }

    boolean isDone() {
        return done == steps.size();
    }

    /** For reports. */
    @Override
    public String toString() {
        return node + " has served " + done + " of " + steps.size() + " probes, its last answer was " + last;
    }
}
