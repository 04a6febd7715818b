package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Metrics;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.Subscription;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.cache.LineTable;
import io.sinkron.node.Call;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeEffect;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Events;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.Histogram;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.Meters;
import io.sinkron.runtime.PastEvent;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.StatusFindings;
import io.sinkron.transport.inmemory.sim.world.SteppedThreads.SteppedThread;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The application in the process of a {@link SimulatedHost}, from one start of the node to its end. It has the production
 * services over virtual time: {@link #sinkron} is what an application gets from {@code Sinkron.builder().start()}.
 *
 * <pre>{@code
 * node.application(
 *         process -> {
 *             process.sinkron().awaitReady(Duration.ofMinutes(1));
 *             while (true) {
 *                 try (LockHandle lock = process.sinkron().locks().lock("orders", Duration.ofSeconds(5))) {
 *                     process.sleep(Duration.ofMillis(100));
 *                 }
 *             }
 *         },
 *         Duration.ofSeconds(30));
 * }</pre>
 *
 * <p>The application runs on {@linkplain SteppedThreads threads of the simulation}, begun by {@link #start}. When the
 * process is killed, none of them runs again: no {@code finally} block, no answer. The next start of the node runs the
 * application anew. While the process stands still, so do its threads; its clock runs on.
 *
 * <p>For the threads of the application, and for the scheduler's.
 */
public final class SimulatedProcess {
    private static final Answer LOST = new Refusal.OutcomeUnknown("the node crashed");
    /** So many local reads of caches at one instant are taken for a loop that polls. */
    private static final int POLLING_READS = 10_000;

    private static final long POLLING_PAUSE_NANOS = 10_000_000;

    /** How long after an event the thread runs that waits for it, at most. */
    private static final long MOST_WAKE_NANOS = 40_000;

    private static final long MOST_REFUSAL_NANOS = 5_000_000;
    private static final long MOST_TIMER_DELAY_NANOS = 100_000;
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int CALLBACK_THREADS = 8;

    private final SimulatedHost node;
    private final World world;
    private final SeededRandom random;
    private final Findings findings;
    private final VirtualPlatform platform = new VirtualPlatform();
    private final Services services = new Services();
    private final Platform.Pool callbacks;
    private final Sinkron sinkron;
    private final Set<Thread> withoutWaits = new HashSet<>();
    private Optional<Consumer<Answer>> termination = Optional.empty();
    private Crossing crossing = new Crossing() {};
    private boolean isOver;
    private long mostRefusalNanos = MOST_REFUSAL_NANOS;

    /** An application, run at each start of its node. */
    @FunctionalInterface
    public interface Application {
        /** Runs on the first thread of a new process. The process goes on when this returns. */
        void run(SimulatedProcess process);
    }

    /** Passes calls, answers and losses between the services and their node. It may run each step later. */
    public interface Crossing {
        /** Takes a call on its way to the node. */
        default void call(Call call, Runnable make) {
            make.run();
        }

        /** Takes an answer on its way to the service. */
        default void answer(Call call, Answer answer, Runnable tell) {
            tell.run();
        }

        /** Takes the loss of a lock or a session on its way to the service. */
        default void loss(Runnable tell) {
            tell.run();
        }
    }

    SimulatedProcess(SimulatedHost node, World world, SeededRandom random, Duration lockTimeToLive) {
        this.node = node;
        this.world = world;
        this.random = random;
        this.findings = node.reportedFindings();
        String name = "sinkron-" + node.id();
        this.callbacks = platform.pool(name + "-callback", CALLBACK_THREADS, Integer.MAX_VALUE);
        this.sinkron = node.services(services, new Callbacks(platform, name, callbacks), lockTimeToLive);
    }

    /** The name of its node. */
    public NodeId id() {
        return node.id();
    }

    /** The machine that it runs on. */
    public SimulatedHost host() {
        return node;
    }

    /** How often its node has been started, this time included. */
    public int start() {
        return node.processes();
    }

    /** The node in whose process a thread runs; empty for a thread outside of the simulation. */
    public static Optional<NodeId> of(Thread thread) {
        return thread instanceof SteppedThread ours ? Optional.of(ours.node()) : Optional.empty();
    }

    /** The node with all of its services. */
    public Sinkron sinkron() {
        return sinkron;
    }

    /** Delivers refusals, such as "no such key", as quickly as other answers, so that calls can be timed. */
    public void refuseWithoutDelay() {
        mostRefusalNanos = 1;
    }

    /** The clock, the timers and the threads of this process. All of them end with it. */
    public Platform platform() {
        return platform;
    }

    /** An executor of this process with eight threads. It never refuses. */
    public Executor executor() {
        return callbacks;
    }

    /**
     * Starts a thread of the application. If it ends by an exception, the run fails, unless that is a refusal because the
     * node was being closed.
     */
    public Thread start(String name, Runnable code) {
        Thread thread = platform.thread(name, () -> {
            try {
                code.run();
            } catch (SinkronException refused) {
                if (!services.isStopping) {
                    throw refused;
                }
            }
        });
        thread.start();
        return thread;
    }

    /**
     * Lets the calling thread wait while virtual time passes.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    public void sleep(Duration time) throws InterruptedException {
        platform.await(new CompletableFuture<>(), time.toNanos());
    }

    /**
     * Makes the waits of the calling thread throw {@link RejectedExecutionException}, as those in a {@code ForkJoinPool}
     * do that can add no thread, or lets them work again.
     */
    public void refuseWaits(boolean areRefused) {
        if (areRefused) {
            withoutWaits.add(Thread.currentThread());
        } else {
            withoutWaits.remove(Thread.currentThread());
        }
    }

    /** Lets a test hold steps back between the services and their node. */
    public void crossing(Crossing steps) {
        crossing = steps;
    }

    /** Whether the process has ended. Only threads outside of it can see that. */
    public boolean isOver() {
        return isOver;
    }

    // For the node

    /** The process ends at once, with all of its threads. */
    void kill() {
        isOver = true;
        termination.ifPresent(ended -> world.scheduler().after(MOST_WAKE_NANOS, () -> ended.accept(LOST)));
        termination = Optional.empty();
    }

    /** A turn of the node's loop has ended. */
    void turned(Machine machine) {
        if (!services.ready.isDone() && machine.status().isLeaseValid(node.localNanos())) {
            services.ready.complete(null);
        }
    }

    void lost(NodeEffect.Loss loss) {
        if (!isOver) {
            crossing.loss(() -> services.losses.accept(loss));
        }
    }

    void published(NodeEvent event) {
        long millis = SimulatedNode.WALL_EPOCH_MILLIS
                + TimeUnit.NANOSECONDS.toMillis(world.scheduler().nowNanos());
        services.events.publish(event, millis);
    }

    /**
     * The operating system asks the process to end: a thread of its own closes the node in order, and then the process
     * ends.
     *
     * @param ended gets {@link Flushed} when the process has ended, or that the outcome is unknown if it died before
     */
    void terminate(long patienceNanos, Consumer<Answer> ended) {
        termination = Optional.of(ended);
        start("shutdown", () -> {
            sinkron.shutdown(Duration.ofNanos(patienceNanos));
            Answer report = services.report;
            termination = Optional.empty();
            world.scheduler().after(0, () -> {
                isOver = true;
                ended.accept(report);
            });
        });
    }

    /** The production services' way to the node. */
    private final class Services implements LocalNode {
        private final Events events = new Events(platform);
        private final Meters meters = new Meters();
        private final CompletableFuture<Void> ready = new CompletableFuture<>();
        private final CompletableFuture<Void> stopped = new CompletableFuture<>();
        private Consumer<NodeEffect.Loss> losses = loss -> {};
        private Answer report = LOST;
        private boolean isStopping;

        @Override
        public List<ConnectedClient> clients() {
            return node.clients();
        }

        @Override
        public long nextCall() {
            return node.nextCall();
        }

        @Override
        public void call(Call call, Consumer<Answer> then) {
            crossing.call(call, () -> make(call, answer -> crossing.answer(call, answer, () -> then.accept(answer))));
        }

        private void make(Call call, Consumer<Answer> then) {
            if (stopped.isDone() || isOver) {
                refuse(new Refusal.Closed(), then);
                return;
            }
            Thread caller = Thread.currentThread();
            long madeNanos = platform.nanos();
            Supplier<Call> entering = () -> {
                world.observers().forEach(observer -> observer.called(id(), caller, call.id(), call));
                return call;
            };
            node.call(call.id(), entering, (answer, grant) -> {
                if (!isOver) {
                    world.observers().forEach(observer -> observer.answered(id(), call.id(), answer));
                    meters.ended(answer, grant.isPresent(), Meters.released(call), madeNanos, platform.nanos());
                    if (answer instanceof Refusal refusal) {
                        refuse(refusal, then);
                    } else {
                        then.accept(grant.isPresent() ? new Grant(grant.get(), answer) : answer);
                    }
                }
            });
        }

        /** Not at once: an application that tries again without a pause must not keep the simulation busy. */
        private void refuse(Refusal refusal, Consumer<Answer> then) {
            platform.after(random.nextLong(mostRefusalNanos), () -> then.accept(refusal));
        }

        @Override
        public void refused(ServiceKind service, Refusal.Overloaded refusal) {
            meters.refused(refusal);
            findings.overloaded(service, refusal);
        }

        @Override
        public void cancel(long call) {
            node.cancelFinally(call);
        }

        @Override
        public NodeStatus status() {
            return node.lastMachine().status();
        }

        @Override
        public void lockWasHeld(long nanos) {
            meters.held(nanos);
        }

        @Override
        public Metrics metrics() {
            return meters.read(new Histogram(), lines().stats());
        }

        @Override
        public LineTable lines() {
            return node.lastMachine().lines();
        }

        @Override
        public List<Finding> findings() {
            return stopped.isDone() ? List.of(StatusFindings.STOPPED) : node.findings();
        }

        @Override
        public void resolved(FindingCode code, String subject) {
            findings.perform(new NodeEffect.Resolve(code, subject));
        }

        @Override
        public void happened(Finding finding) {
            findings.happened(finding);
        }

        @Override
        public CompletableFuture<Void> whenReady() {
            return ready;
        }

        @Override
        public CompletableFuture<Void> whenStopped() {
            return stopped;
        }

        @Override
        public List<PastEvent> recentEvents() {
            return events.recent();
        }

        @Override
        public void onLoss(Consumer<NodeEffect.Loss> step) {
            losses = step;
        }

        @Override
        public Subscription subscribe(Consumer<NodeEvent> listener) {
            return events.subscribe("sinkron-" + node.id(), listener, node::publishLocks);
        }

        @Override
        public Optional<Flushed> shutdown(Duration patience) {
            if (!isStopping) {
                isStopping = true;
                CompletableFuture<Answer> end = new CompletableFuture<>();
                node.stopNode(patience.toNanos(), () -> {}, end::complete);
                platform.awaitUninterruptibly(end, patience.toNanos() + REPORT_NANOS);
                report = end.getNow(LOST);
            }
            halt();
            return report instanceof Flushed flushed ? Optional.of(flushed) : Optional.empty();
        }

        @Override
        public void halt() {
            isStopping = true;
            if (!stopped.isDone()) {
                platform.soon(() -> {
                    node.endWithout(SimulatedProcess.this);
                    events.close();
                    ready.completeExceptionally(new UnavailableException(new Refusal.Closed()));
                    stopped.complete(null);
                });
                platform.awaitUninterruptibly(stopped, Platform.FOREVER);
            }
        }
    }

    private final class VirtualPlatform extends Platform implements SteppedThreads.Process {
        private long lastReadNanos;
        private int readsAtOnce;

        @Override
        public NodeId node() {
            return id();
        }

        /** {@inheritDoc} Later if the process stands still. */
        @Override
        public void soon(Runnable step) {
            node.inProcess(SimulatedProcess.this, random.nextLong(MOST_WAKE_NANOS), step);
        }

        @Override
        public long nanos() {
            return node.localNanos();
        }

        /** Only local reads of caches use this clock. They take no time, so a thread that polls with them is put to sleep. */
        @Override
        public long nanosRoundedUp() {
            readsAtOnce = node.localNanos() == lastReadNanos ? readsAtOnce + 1 : 0;
            lastReadNanos = node.localNanos();
            if (readsAtOnce >= POLLING_READS && Thread.currentThread() instanceof SteppedThread) {
                SteppedThreads.current().await(new CompletableFuture<>(), POLLING_PAUSE_NANOS);
            }
            return node.localNanos();
        }

        @Override
        public long wallMillis() {
            return node.wallMillis();
        }

        @Override
        public Runnable after(long nanos, Runnable step) {
            boolean[] isCancelled = new boolean[1];
            node.inProcess(
                    SimulatedProcess.this, node.trueNanos(nanos) + random.nextLong(MOST_TIMER_DELAY_NANOS), () -> {
                        if (!isCancelled[0]) {
                            step.run();
                        }
                    });
            return () -> isCancelled[0] = true;
        }

        @Override
        public Thread thread(String name, Runnable code) {
            return world.threads().create(name, code, this);
        }

        @Override
        public Pool pool(String name, int most, int waiting) {
            return new VirtualPool(name, most, waiting);
        }

        @Override
        public boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
            if (future.isDone()) {
                return true;
            }
            SteppedThread thread = SteppedThreads.current();
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (nanos <= 0) {
                return false;
            }
            if (withoutWaits.contains(thread)) {
                throw new RejectedExecutionException("Thread limit exceeded replacing blocked worker");
            }
            thread.await(future, nanos);
            if (!future.isDone() && Thread.interrupted()) {
                throw new InterruptedException();
            }
            return future.isDone();
        }

        @Override
        public <T> T forApplication(Class<T> type, T implementation) {
            Object given = implementation;
            for (WorldObserver observer : world.observers()) {
                given = observer.handedOut(given);
            }
            return type.cast(given);
        }

        @Override
        public RandomGenerator random() {
            return random;
        }
    }

    /** A pool of threads that hands a task to a free thread, or starts one, or keeps the task until one is free. */
    private final class VirtualPool implements Platform.Pool {
        private final String name;
        private final int most;
        private final int waiting;
        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private final Deque<CompletableFuture<Runnable>> idle = new ArrayDeque<>();
        private int threads;
        private int started;

        VirtualPool(String name, int most, int waiting) {
            this.name = name;
            this.most = most;
            this.waiting = waiting;
        }

        @Override
        public void execute(Runnable task) {
            CompletableFuture<Runnable> free = idle.pollLast();
            if (free != null) {
                free.complete(task);
            } else if (threads < most) {
                threads++;
                start(name + "-" + ++started, () -> run(task));
            } else if (tasks.size() < waiting) {
                tasks.add(task);
            } else {
                throw new RejectedExecutionException(name + " has " + waiting + " waiting tasks");
            }
        }

        private void run(Runnable first) {
            for (Runnable task = first; task != null; task = next()) {
                task.run();
                // An interrupt was meant for the task.
                Thread.interrupted();
            }
            threads--;
        }

        private Runnable next() {
            if (!tasks.isEmpty()) {
                return tasks.poll();
            }
            CompletableFuture<Runnable> next = new CompletableFuture<>();
            idle.add(next);
            platform.awaitUninterruptibly(next, IDLE_NANOS);
            idle.remove(next);
            return next.getNow(null);
        }
    }
}
