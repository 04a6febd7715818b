package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.Subscription;
import io.sinkron.TestLog;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.common.Command;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.Port;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.slf4j.LoggerFactory;

/**
 * The public API of one simulated node, whose calls and answers a test can hold up, refuse and watch. As an extension it
 * runs the test method on a thread of the simulation, so blocking calls take virtual time.
 *
 * <p>A call is selected by the class of its <em>subject</em>: its command, queue operation or cache request, or else the
 * call itself. Times count from the test's beginning.
 */
final class InterceptedNode implements InvocationInterceptor {
    static final Refusal UNAVAILABLE = new Refusal.Unavailable("by the test", 1);
    static final Refusal UNKNOWN = new Refusal.OutcomeUnknown("by the test");

    private static final Duration SESSION_TTL = ofSeconds(30);
    private static final Duration LONGEST_TEST = ofMinutes(12);

    /** Covers the simulated disk, and the delays of timers and threads. */
    private static final long TOLERANCE_MILLIS = 45;

    final Sinkron sinkron;

    private final SimulatedNodes cluster;
    private final SimulatedProcess process;
    final Platform platform;
    private final long startNanos;
    private final LocalNode real;
    private final List<Made> made = new ArrayList<>();
    private final List<Object[]> mailbox = new ArrayList<>();
    private final List<Rule> onCalls = new ArrayList<>();
    private final List<Rule> onAnswers = new ArrayList<>();
    private final List<Command.CommandId> grants = new ArrayList<>();
    private final List<Object> cancelled = new ArrayList<>();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final List<Consumer<NodeEvent>> listeners = new ArrayList<>();
    private final CompletableFuture<Void> reportedStop = new CompletableFuture<>();
    private Consumer<NodeEffect.Loss> losses;
    private boolean areLossesTold = true;
    private boolean areThreadsRefused;
    private boolean isStalled;
    private long lostEvents;
    private int timers;
    private int timeouts;
    private long suspendedNanos;

    private record Made(Call call, Object subject, long millis) {}

    InterceptedNode() {
        this(new SimulatedNodes(1, SimulatedNodes.SEED));
    }

    /** Intercepts the first node of a cluster. */
    InterceptedNode(SimulatedNodes cluster) {
        this.cluster = cluster;
        process = cluster.machine(0).process().orElseThrow();
        platform = new Suspendable();
        startNanos = platform.nanos();
        real = localNode(process.sinkron());
        InvocationHandler port = (proxy, method, arguments) -> {
            if (isStalled && method.getName().matches("call|cancel") && !(arguments[0] instanceof Call.KeepAlive)) {
                mailbox.add(arguments);
                return null;
            }
            switch (method.getName()) {
                case "call" -> call((Call) arguments[0], cast(arguments[1]));
                case "onLoss" -> {
                    losses = cast(arguments[0]);
                    real.onLoss(loss ->
                            Optional.of(loss).filter(told -> areLossesTold).ifPresent(losses));
                }
                case "whenStopped" -> {
                    return real.whenStopped().acceptEither(reportedStop, stopped -> {});
                }
                case "subscribe" -> {
                    return subscribe(cast(arguments[0]));
                }
                default -> {
                    if (method.getName().equals("cancel")) {
                        made.stream()
                                .filter(each -> arguments[0].equals(each.call.id()))
                                .forEach(each -> cancelled.add(each.subject));
                    }
                    return method.invoke(real, arguments);
                }
            }
            return null;
        };
        sinkron = Sinkron.over(
                (LocalNode) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {LocalNode.class}, port),
                cluster.machine(0).options(),
                new Callbacks(platform, "test", process.executor()),
                SESSION_TTL);
    }

    @SuppressWarnings("unchecked")
    private static <T> Consumer<T> cast(Object consumer) {
        return (Consumer<T>) consumer;
    }

    private static LocalNode localNode(Sinkron sinkron) {
        try {
            Field node = Sinkron.class.getDeclaredField("node");
            node.setAccessible(true);
            return (LocalNode) node.get(sinkron);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Sinkron has no field node", e);
        }
    }

    // Intercepting

    /** Applies to the calls of one subject until its end. */
    final class Rule {
        private final Class<?> subject;
        private final BiConsumer<Runnable, Consumer<Answer>> action;
        private final List<Runnable> held = new ArrayList<>();
        private int count;
        private int most = Integer.MAX_VALUE;

        /** @param action gets the step that goes on, and the caller; null to hold the step */
        private Rule(List<Rule> rules, Class<?> subject, BiConsumer<Runnable, Consumer<Answer>> action) {
            this.subject = subject;
            this.action = action != null ? action : (step, caller) -> held.add(step);
            rules.add(this);
        }

        /** Limits the rule to the next call. */
        Rule once() {
            most = 1;
            return this;
        }

        /** Waits until the rule has applied. */
        void awaitUse() {
            until(() -> count > 0);
        }

        /** Ends the rule, and lets go on what it has held. */
        void end() {
            most = 0;
            held.forEach(Runnable::run);
            held.clear();
        }
    }

    Rule holdCalls(Class<?> subject) {
        return new Rule(onCalls, subject, null);
    }

    /** Keeps all calls and cancellations, as the mailbox of a stopped node thread does. Only keepalives pass. */
    void stall() {
        isStalled = true;
    }

    /** Returns the heap that the services and the mailbox of {@link #stall} keep. */
    long retainedBytes() {
        return RetainedHeap.of(List.of(sinkron, mailbox));
    }

    Rule holdAnswers(Class<?> subject) {
        return new Rule(onAnswers, subject, null);
    }

    /** Answers calls in place of the node. */
    Rule answer(Class<?> subject, Answer answer) {
        return new Rule(onCalls, subject, (step, caller) -> platform.after(0, () -> caller.accept(answer)));
    }

    /** Refuses calls as overloaded, either on the caller's thread or later. */
    Rule overload(Class<?> subject, boolean isImmediate) {
        Refusal refusal = new Refusal.Overloaded("calls of the test", 1);
        return isImmediate
                ? new Rule(onCalls, subject, (step, caller) -> caller.accept(refusal))
                : answer(subject, refusal);
    }

    /** Lets calls take effect, and tells their callers that the outcome is unknown. */
    Rule loseAnswers(Class<?> subject) {
        return new Rule(onAnswers, subject, (step, caller) -> caller.accept(UNKNOWN));
    }

    /** Runs code when the node has got the next call, before the caller's thread goes on. */
    void after(Class<?> subject, Runnable code) {
        new Rule(onCalls, subject, (step, caller) -> {
                    step.run();
                    code.run();
                })
                .once();
    }

    /** Runs code in the middle of making the next call, as another thread could. */
    void during(Class<?> subject, Runnable code) {
        new Rule(onCalls, subject, (step, caller) -> {
                    code.run();
                    step.run();
                })
                .once();
    }

    private void call(Call call, Consumer<Answer> caller) {
        Object subject = subject(call);
        made.add(new Made(call, subject, millis()));
        Consumer<Answer> back = answer -> {
            if (answer instanceof Port.Grant grant) {
                grants.add(grant.id());
            }
            apply(onAnswers, subject, () -> caller.accept(answer), caller);
        };
        apply(onCalls, subject, () -> real.call(call, back), caller);
    }

    private static void apply(List<Rule> rules, Object subject, Runnable step, Consumer<Answer> caller) {
        rules.stream()
                .filter(rule -> rule.count < rule.most && rule.subject.isInstance(subject))
                .findFirst()
                .ifPresentOrElse(
                        rule -> {
                            rule.count++;
                            rule.action.accept(step, caller);
                        },
                        step);
    }

    private static Object subject(Call call) {
        if (call instanceof Call.Replicate replicate) {
            return replicate.command();
        } else if (call instanceof Call.Queue queue) {
            return queue.request() instanceof QueueRequest.Operate operate ? operate.operation() : queue.request();
        } else if (call instanceof Call.Cache cache) {
            return cache.request() instanceof CacheRequest.Guarded guarded ? guarded.write() : cache.request();
        }
        return call;
    }

    /** Reports a loss that the node hasn't found. */
    void tell(NodeEffect.Loss loss) {
        losses.accept(loss);
    }

    private Subscription subscribe(Consumer<NodeEvent> listener) {
        listeners.add(listener);
        Subscription subscription = real.subscribe(listener);
        return new Subscription() {
            @Override
            public long lost() {
                return subscription.lost() + lostEvents;
            }

            @Override
            public void close() {
                listeners.remove(listener);
                subscription.close();
            }
        };
    }

    /** Counts events as lost for each listener, as if its buffer were full. */
    void loseEvents(long count) {
        lostEvents += count;
    }

    /** Gives the node's listeners an event that the node hasn't published. */
    void tell(NodeEvent event) {
        listeners.forEach(listener -> listener.accept(event));
    }

    /** Tells the services that the node has stopped, while the test's thread lives on. */
    void reportStop() {
        reportedStop.complete(null);
    }

    /** Keeps the losses that the node finds from the services, as if it lagged. */
    void hideLosses() {
        areLossesTold = false;
    }

    /** Advances the services' clock, and not their timers, as a suspension of the machine does. */
    void suspend(Duration time) {
        suspendedNanos += time.toNanos();
    }

    /** Sets whether the services fail to get new threads, as at the process's thread limit. */
    void refuseThreads(boolean areRefused) {
        areThreadsRefused = areRefused;
    }

    // Watching

    <T> List<T> calls(Class<T> subject) {
        return made.stream()
                .map(Made::subject)
                .filter(subject::isInstance)
                .map(subject::cast)
                .toList();
    }

    /** Returns how many cache requests were of this kind, with their wrapping. */
    int requests(Class<? extends CacheRequest> kind) {
        return (int) made.stream()
                .filter(each -> each.call instanceof Call.Cache cache && kind.isInstance(cache.request()))
                .count();
    }

    /** Returns when the calls of a subject were made. */
    List<Long> times(Class<?> subject) {
        return made.stream()
                .filter(each -> subject.isInstance(each.subject))
                .map(Made::millis)
                .toList();
    }

    /** Returns how much time the last call of a subject had. */
    long timeoutMillis(Class<?> subject) {
        Made last = made.stream()
                .filter(each -> subject.isInstance(each.subject))
                .reduce((first, second) -> second)
                .orElseThrow();
        return (last.call.deadlineNanos() - startNanos) / 1_000_000 - last.millis;
    }

    List<Command.CommandId> grants() {
        return grants;
    }

    /** Returns how many timers the services have set. */
    int timers() {
        return timers;
    }

    /** Returns how many of those timers would delay a keepalive that is due after them. */
    int timersAheadOfKeepAlives() {
        return timers - timeouts;
    }

    boolean hasListeners() {
        return !listeners.isEmpty();
    }

    boolean wasCancelled(Class<?> subject) {
        return cancelled.stream().anyMatch(subject::isInstance);
    }

    /** Returns how many warnings of the services contain a text. */
    long warnings(String text) {
        return log.list.stream()
                .filter(line -> line.getFormattedMessage().contains(text))
                .count();
    }

    static void assertAbout(long expectedMillis, long actualMillis) {
        assertEquals((double) expectedMillis, (double) actualMillis, (double) TOLERANCE_MILLIS);
    }

    /** Asserts the times from each moment to the next. */
    static void assertGaps(List<Long> moments, long... expectedMillis) {
        assertEquals(expectedMillis.length + 1, moments.size(), moments::toString);
        for (int i = 0; i < expectedMillis.length; i++) {
            assertAbout(expectedMillis[i], moments.get(i + 1) - moments.get(i));
        }
    }

    // Time and threads

    long millis() {
        return (platform.nanos() - startNanos) / 1_000_000;
    }

    /** Returns how long some code takes. */
    long millisOf(Runnable code) {
        long began = millis();
        code.run();
        return millis() - began;
    }

    /** Waits, and ignores interrupts. */
    void pass(long millis) {
        platform.awaitUninterruptibly(new CompletableFuture<>(), millis * 1_000_000);
    }

    void sleep(long millis) throws InterruptedException {
        process.sleep(ofMillis(millis));
    }

    /** Waits for a condition, and returns the time. */
    long until(BooleanSupplier condition) {
        long end = millis() + ofMinutes(3).toMillis();
        while (!condition.getAsBoolean()) {
            assertTrue(millis() < end, "the condition did not come true");
            pass(10);
        }
        return millis();
    }

    <T> T await(CompletableFuture<T> future) {
        assertTrue(platform.awaitUninterruptibly(future, ofMinutes(5).toNanos()), "the future did not end");
        return future.join();
    }

    <T extends Throwable> T failure(Class<T> type, CompletableFuture<?> future) {
        return assertInstanceOf(
                type,
                assertThrows(CompletionException.class, () -> await(future)).getCause());
    }

    /** Begins code on another thread of the process. */
    <T> CompletableFuture<T> begin(Callable<T> code) {
        return cluster.begin(0, code);
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.service");
        log.start();
        TestLog.awaitWritten();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        try (cluster) {
            CompletableFuture<Optional<Throwable>> end = begin(() -> {
                try {
                    test.proceed();
                    return Optional.empty();
                } catch (Throwable failed) {
                    return Optional.of(failed);
                }
            });
            while (!end.isDone()) {
                assertTrue(cluster.now().compareTo(LONGEST_TEST) < 0, "the test hangs");
                cluster.pass(ofMillis(100));
            }
            if (end.join().isPresent()) {
                throw end.join().get();
            }
        } finally {
            logger.setAdditive(true);
            logger.setLevel(null);
            logger.detachAppender(log);
        }
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        interceptTestMethod(test, method, context);
    }

    private final class Suspendable extends Platform {
        @Override
        public long nanos() {
            return process.platform().nanos() + suspendedNanos;
        }

        @Override
        public long nanosRoundedUp() {
            return nanos();
        }

        @Override
        public long wallMillis() {
            return process.platform().wallMillis() + suspendedNanos / 1_000_000;
        }

        @Override
        public Runnable after(long nanos, Runnable step) {
            timers++;
            return process.platform().after(nanos, step);
        }

        @Override
        public Runnable onTimeout(long nanos, Runnable step) {
            timeouts++;
            return after(nanos, step);
        }

        @Override
        public Thread thread(String name, Runnable code) {
            if (areThreadsRefused) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return process.platform().thread(name, code);
        }

        @Override
        public Pool pool(String name, int most, int waiting) {
            return process.platform().pool(name, most, waiting);
        }

        @Override
        public boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
            return process.platform().await(future, nanos);
        }

        @Override
        public RandomGenerator random() {
            return process.platform().random();
        }
    }
}
