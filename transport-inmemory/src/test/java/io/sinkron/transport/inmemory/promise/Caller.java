package io.sinkron.transport.inmemory.promise;

import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedClient;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The application in one process. It makes calls and runs its own code with the run's habits, and checks the promises
 * that hold for every call.
 */
final class Caller {
    /** The time that a call may take beyond its wait: the default timeout. */
    static final Duration TIMEOUT = CallOptions.DEFAULT.timeout();

    /** A slow node ends a call some turns after its deadline. */
    private static final Duration GRACE = Duration.ofMillis(2_500);

    private static final double GIVING_UP = 0.25;
    private static final int MOST_ATTEMPTS = 4;

    private final Run run;
    private final SimulatedProcess process;
    private final SeededRandom random;
    private final boolean expectsService;

    Caller(Run run, SimulatedProcess process, SeededRandom random) {
        this(run, process, random, true);
    }

    private Caller(Run run, SimulatedProcess process, SeededRandom random, boolean expectsService) {
        this.run = run;
        this.process = process;
        this.random = random;
        this.expectsService = expectsService;
    }

    /** An exception of the application's own code. */
    private static final class Mistake extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Mistake(String message) {
            super(message, null, false, false);
        }
    }

    /** Returns a caller for calls that may run out of time without any fault, such as those that wait for a loader. */
    Caller tolerant() {
        return new Caller(run, process, random, false);
    }

    /** Returns a caller for calls whose outcome a client can't find out at another member. */
    Caller unrepeatable() {
        return mayLoseItsMember() ? tolerant() : this;
    }

    private boolean mayLoseItsMember() {
        return isClient() && (run.has(Habit.BROKEN_CONNECTIONS) || run.has(Habit.DYING_MEMBERS));
    }

    Sinkron node() {
        return process.sinkron();
    }

    SimulatedProcess process() {
        return process;
    }

    /** Returns whether the node of this process is no member. */
    boolean isClient() {
        return process.host() instanceof SimulatedClient;
    }

    // Choices

    SeededRandom random() {
        return random;
    }

    boolean chance(double probability) {
        return random.chance(probability);
    }

    /** Returns true with this probability while the applications work and have the habit. */
    boolean does(Habit habit, double probability) {
        return run.has(habit) && !run.isEnding() && random.chance(probability);
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns an exponentially distributed time with this mean. */
    Duration about(double millis) {
        return Duration.ofNanos(random.exponentialNanos(millis * 1e6));
    }

    // Threads

    /** Starts a thread that the end of the run waits for. */
    void start(String name, Runnable code) {
        run.start(process, name, code);
    }

    /** Starts a thread that repeats a step, with pauses of this mean, until the run ends or the node is closed. */
    void repeat(String name, double pauseMillis, Runnable step) {
        start(name, () -> {
            while (pause(about(pauseMillis))) {
                step.run();
            }
        });
    }

    /** Sleeps for this time, or until the work is over. Returns whether the work goes on. */
    boolean pause(Duration time) {
        Duration slice = Duration.ofSeconds(1);
        for (Duration left = time; isWorking() && !left.isNegative(); left = left.minus(slice)) {
            sleep(left.compareTo(slice) < 0 ? left : slice);
        }
        return isWorking();
    }

    private boolean isWorking() {
        return !run.isEnding() && !run.isClosing(process);
    }

    void sleep(Duration time) {
        process.platform().awaitUninterruptibly(new CompletableFuture<>(), time.toNanos());
    }

    /** Does the work of a handler, loader, writer, listener or leader: it may throw, hang or crash the node. */
    void work() throws InterruptedException {
        if (does(Habit.CRASHING, 0.01)) {
            crash();
        }
        process.sleep(about(does(Habit.HANGING, 0.04) ? 2_500 : 4));
        mayThrow();
    }

    /** Throws at times, with any kind of message. */
    void mayThrow() {
        if (does(Habit.THROWING, 0.15)) {
            throw new Mistake(pick(OddArguments.TEXTS));
        }
    }

    /** Kills this process, which starts again soon. Doesn't return. */
    void crash() {
        SimulatedHost node = process.host();
        Duration down = Duration.ofMillis(random.nextInt(1_000));
        run.after(Duration.ZERO, () -> {
            if (node.process().filter(process::equals).isPresent()) {
                node.crash(false);
                run.after(down, node::start);
            }
        });
        sleep(Duration.ofDays(1));
    }

    // Calls

    /** Returns the options of a call, at times with a timeout that is too short. */
    CallOptions options() {
        return does(Habit.GIVING_UP, 0.1) ? CallOptions.DEFAULT.within(about(2).plusMillis(1)) : CallOptions.DEFAULT;
    }

    /**
     * Makes a blocking call. The thread may be interrupted in it, or be unable to wait.
     *
     * @param wait how long the call may take beyond {@link #TIMEOUT}
     */
    <T> Ending<T> block(Duration wait, Callable<T> call) {
        if (!does(Habit.GIVING_UP, GIVING_UP)) {
            return watch(wait, expectsService, false, call);
        }
        if (chance(0.8)) {
            return interruptAfter(moment(wait), wait, call);
        }
        process.refuseWaits(true);
        Ending<T> ending = watch(wait, false, true, call);
        process.refuseWaits(false);
        return ending;
    }

    /** Makes a blocking call, and interrupts it after a time. */
    <T> Ending<T> interruptAfter(Duration time, Duration wait, Callable<T> call) {
        Runnable cancellation = process.platform().after(time.toNanos(), Thread.currentThread()::interrupt);
        Ending<T> ending = watch(wait, false, true, call);
        cancellation.run();
        // An interrupt that came with the answer is still due; a wait takes it.
        if (Thread.currentThread().isInterrupted()) {
            sleep(Duration.ofNanos(1));
            Thread.interrupted();
        }
        return ending;
    }

    /** Makes a blocking call that is never given up. */
    <T> Ending<T> patiently(Duration wait, Callable<T> call) {
        return watch(wait, expectsService, false, call);
    }

    /** Makes an asynchronous call and waits for it, or gives it up. A result that is returned belongs to the caller. */
    <T> Ending<T> await(Duration wait, Supplier<CompletableFuture<T>> call) {
        return await(wait, CallOptions.DEFAULT, _ -> call.get());
    }

    /** As {@link #await(Duration, Supplier)}, for a call with options. */
    <T> Ending<T> await(Duration wait, CallOptions options, Function<CallOptions, CompletableFuture<T>> call) {
        if (does(Habit.GIVING_UP, GIVING_UP)) {
            return watch(wait, false, true, () -> giveUp(call.apply(options), moment(wait)));
        }
        boolean hasTime = options.timeout().equals(TIMEOUT);
        return watch(
                wait,
                expectsService && hasTime,
                false,
                () -> call.apply(options).get());
    }

    /** Makes a call with an idempotency key, and repeats it after any kind of ending. Returns all endings. */
    <T> List<Ending<T>> withKey(Duration wait, Function<CallOptions, CompletableFuture<T>> call) {
        String key = run.newName("key-");
        List<Ending<T>> endings = new ArrayList<>();
        boolean isAgain = true;
        while (isAgain && endings.size() < MOST_ATTEMPTS) {
            Ending<T> ending = await(wait, options().idempotent(key), call);
            endings.add(ending);
            isAgain = chance(ending.isDone() ? 0.1 : 0.9);
        }
        return endings;
    }

    /** Returns the first ending of a repeated call that is done; else one that is unknown; else a refusal. */
    static <T> Ending<T> outcome(List<Ending<T>> endings) {
        return endings.stream()
                .filter(Ending::isDone)
                .findFirst()
                .or(() -> endings.stream().filter(Ending::isUnknown).findFirst())
                .orElse(endings.get(0));
    }

    /** Repeats a call of the closing checks until it is done. The cluster is whole by then, so that takes seconds. */
    <T> T insist(Promise promise, Callable<T> call) {
        long began = run.now();
        while (true) {
            Ending<T> ending = watch(TIMEOUT, false, false, call);
            boolean isLate = !ending.isDone() && run.hasPassed(began, Duration.ofSeconds(30));
            run.check(promise, !isLate, () -> "a whole cluster keeps refusing a call: " + ending.failure());
            if (ending.isDone()) {
                return ending.value();
            }
            sleep(Duration.ofMillis(500));
        }
    }

    /** Returns a moment of a call: at its start, while its messages travel, during its wait, or just after the wait. */
    private Duration moment(Duration wait) {
        return switch (random.nextInt(5)) {
            case 0 -> Duration.ZERO;
            case 1 -> about(0.5);
            case 2 -> about(10);
            case 3 -> Duration.ofNanos(random.nextLong(wait.toNanos() + 1));
            default -> wait.plus(about(300));
        };
    }

    private <T> T giveUp(CompletableFuture<T> future, Duration moment) throws Exception {
        switch (random.nextInt(6)) {
            case 0 -> {
                return future.orTimeout(moment.toNanos(), TimeUnit.NANOSECONDS).get();
            }
            case 1 -> {
                Ending<T> refused = future.<Ending<T>>thenApplyAsync(value -> new Ending<>(value, null), task -> {
                            throw new RejectedExecutionException("the application's executor is shut down");
                        })
                        .get();
                throw new IllegalStateException("a refused continuation has run: " + refused);
            }
            case 2 -> {
                CompletableFuture<T> derived = future.thenApply(value -> value);
                sleep(moment);
                derived.cancel(false);
                return derived.get();
            }
            case 3 -> {
                return end(future, moment, late -> late.completeExceptionally(new TimeoutException()));
            }
            default -> {
                return end(future, moment, late -> late.cancel(random.nextBoolean()));
            }
        }
    }

    private static <T> T end(CompletableFuture<T> future, Duration moment, Consumer<CompletableFuture<T>> ending)
            throws InterruptedException, ExecutionException {
        try {
            return future.get(moment.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            ending.accept(future);
            return future.get();
        }
    }

    /** Runs a call, and checks that it ends in time and in one of the documented ways. */
    private <T> Ending<T> watch(Duration wait, boolean mustServe, boolean isGivenUp, Callable<T> call) {
        long began = run.now();
        boolean[] hasEnded = new boolean[1];
        String thread = Thread.currentThread().getName();
        Duration limit = wait.plus(TIMEOUT).plus(GRACE);
        run.after(
                limit,
                () -> run.check(
                        Promise.CALL_ENDS,
                        hasEnded[0] || !run.hasRunSince(process, began),
                        () -> "a call of " + process.id() + "/" + thread + " has no end after " + limit));
        Ending<T> ending;
        try {
            ending = new Ending<>(call.call(), null);
        } catch (ExecutionException | CompletionException failed) {
            ending = new Ending<>(null, failed.getCause());
        } catch (Exception failed) {
            ending = new Ending<>(null, failed);
        }
        hasEnded[0] = true;
        judge(ending.failure(), wait, mustServe, isGivenUp);
        return ending;
    }

    private void judge(Throwable failure, Duration wait, boolean mustServe, boolean isGivenUp) {
        Supplier<String> detail =
                () -> "a call of " + process.id() + "/" + Thread.currentThread().getName() + " ended with " + failure;
        boolean isOwnDoing = failure instanceof CancellationException
                || failure instanceof TimeoutException
                || failure instanceof InterruptedException
                || failure instanceof RejectedExecutionException;
        run.check(
                Promise.CALL_ENDS,
                failure == null
                        || failure instanceof SinkronException
                        || failure instanceof IllegalArgumentException
                        || (isOwnDoing && isGivenUp),
                detail);
        boolean isServed =
                run.isOrderly() || (isClient() && run.has(Habit.DYING_MEMBERS) && !run.has(Habit.RELOADING_PROXIES));
        if (mustServe && isServed && !run.isClosing(process)) {
            // A wait may end before a client has its next member.
            boolean mayBeRefused = mayLoseItsMember() && !wait.isZero();
            // Some seeds draw a cache of one line. That limit refuses calls although no node stops.
            boolean isAtLimit = !run.has(Habit.CLOSING_NODES)
                    && String.valueOf(failure).contains("none of its entries can be evicted yet");
            // A slow link delivers a request together with the end of its wait, and the members' links may swap them.
            boolean isOvertaken = isClient()
                    && run.has(Habit.SLOW_LINKS)
                    && String.valueOf(failure).contains("did not reach the leader within its wait");
            boolean isDisturbed = failure instanceof SinkronException refused
                    && !isAtLimit
                    && !isOvertaken
                    && !(mayLoseItsMember()
                            && refused.getMessage().contains("the retry was refused because of overload"))
                    && ((refused.refusal() instanceof Refusal.Unavailable && !mayBeRefused)
                            || refused.refusal() instanceof Refusal.OutcomeUnknown);
            run.check(mayLoseItsMember() ? Promise.CLIENT_CALLS : Promise.STOP_DISTURBS_NO_CALL, !isDisturbed, detail);
        }
    }
}
