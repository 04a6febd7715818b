package io.sinkron.simulation;

import io.sinkron.runtime.Platform;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Everything outside of the cluster in one run: the true time, the users' objects, and the ways to them. Not
 * thread-safe.
 */
final class Surroundings implements World {
    private static final long MILLI = 1_000_000;
    private static final long MEAN_DELAY_NANOS = MILLI;

    /** A request in the buffer of a broken connection arrives within this time after all. */
    private static final long LATE_NANOS = 5_000 * MILLI;

    /** A call is so much more often lost than a message between nodes, as there are far fewer calls. */
    private static final int LOSSES = 3;

    private static final long NOTICE_NANOS = 300 * MILLI;

    private final Scheduler scheduler;
    private final SeededRandom random;
    private final Runnable afterChange;
    private final Function<String, Optional<Journal.Open>> journal;
    private final Supplier<Optional<SeededRandom>> ofCaller;
    private final Map<Class<?>, Object> states = new LinkedHashMap<>();
    private final InstantSource clock = this::now;
    private Platform platform;
    private double lostProbability;

    /**
     * @param random of the objects; only split
     * @param afterChange called when something has happened to an object
     * @param journal writes down that the calling thread begins a call
     * @param ofCaller decides the next call of the calling thread, if it is a client in a step: one step less then
     *     doesn't change what happens to the others
     */
    Surroundings(
            Scheduler scheduler,
            SeededRandom random,
            Runnable afterChange,
            Function<String, Optional<Journal.Open>> journal,
            Supplier<Optional<SeededRandom>> ofCaller) {
        this.scheduler = scheduler;
        this.random = random;
        this.afterChange = afterChange;
        this.journal = journal;
        this.ofCaller = ofCaller;
    }

    /** Lets calling threads wait; that of any process will do. */
    void platform(Platform ofAnyProcess) {
        platform = ofAnyProcess;
    }

    /** The ways to the objects break when the links between the nodes do. */
    void quality(LinkQuality links) {
        lostProbability = LOSSES * links.lossProbability();
    }

    private Instant now() {
        return Instant.ofEpochMilli(SimulatedNode.WALL_EPOCH_MILLIS + scheduler.nowNanos() / MILLI);
    }

    @Override
    public InstantSource clock() {
        return clock;
    }

    @Override
    public Duration elapsed() {
        return Duration.ofNanos(scheduler.nowNanos());
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public <T> T state(Class<T> type) {
        Object state = states.get(type);
        if (state == null) {
            state = create(type);
            states.put(type, state);
        }
        return type.cast(state);
    }

    private Object create(Class<?> type) {
        try {
            for (Constructor<?> constructor : type.getDeclaredConstructors()) {
                if (List.of(constructor.getParameterTypes()).equals(List.of(World.class))) {
                    constructor.setAccessible(true);
                    return constructor.newInstance(this);
                }
            }
            Constructor<?> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor.newInstance();
        } catch (InvocationTargetException thrown) {
            throw new IllegalArgumentException("the constructor of " + type.getName() + " failed", thrown.getCause());
        } catch (ReflectiveOperationException | RuntimeException none) {
            throw new IllegalArgumentException(
                    type.getName()
                            + " can't be created: it needs a constructor without parameters, or with one of type "
                            + World.class.getName() + ", and must not be an inner class; in a module, open its package",
                    none);
        }
    }

    /** The objects that say something about themselves, for a story. */
    String describe() {
        return states.values().stream()
                .filter(state -> !state.toString().startsWith(state.getClass().getName() + "@"))
                .map(state -> state.getClass().getSimpleName() + ": " + state)
                .collect(Collectors.joining("\n"));
    }

    @Override
    public Remote remote(String name) {
        return new Way(name, random.split(name));
    }

    private final class Way implements Remote {
        private final String name;
        private final SeededRandom ofOthers;

        Way(String name, SeededRandom ofOthers) {
            this.name = name;
            this.ofOthers = ofOthers;
        }

        @Override
        public <T> T call(String what, Supplier<T> operation) {
            Optional<Journal.Open> told = journal.apply(name + ": " + what);
            CompletableFuture<T> answer = new CompletableFuture<>();
            SeededRandom delays = ofCaller.get().orElse(ofOthers);
            boolean isLost = delays.chance(lostProbability);
            int how = delays.nextInt(3);
            long there = delays.exponentialNanos(MEAN_DELAY_NANOS);
            long back = delays.exponentialNanos(MEAN_DELAY_NANOS);
            if (!isLost || how > 0) {
                scheduler.after(isLost && how == 1 ? delays.nextLong(LATE_NANOS) : there, () -> {
                    if (isLost) {
                        told.ifPresent(call ->
                                call.follows("the request '" + what + "' arrives at the " + name + " after all"));
                    }
                    perform(operation, answer, isLost, back);
                });
            }
            if (isLost) {
                scheduler.after(
                        there + delays.nextLong(NOTICE_NANOS),
                        () -> answer.completeExceptionally(new ConnectionLostException("The connection to the " + name
                                + " was lost during '" + what + "', which may have taken effect")));
            }
            platform.awaitUninterruptibly(answer, Platform.FOREVER);
            return result(answer, told);
        }

        private <T> void perform(Supplier<T> operation, CompletableFuture<T> answer, boolean isLost, long back) {
            T value;
            try {
                value = operation.get();
            } catch (Exception refused) {
                if (!isLost) {
                    scheduler.after(back, () -> answer.completeExceptionally(refused));
                }
                return;
            } finally {
                afterChange.run();
            }
            if (!isLost) {
                scheduler.after(back, () -> answer.complete(value));
            }
        }

        private <T> T result(CompletableFuture<T> answer, Optional<Journal.Open> told) {
            try {
                T value = answer.getNow(null);
                told.ifPresent(call -> call.end(value == null ? "" : String.valueOf(value)));
                return value;
            } catch (CompletionException failed) {
                told.ifPresent(call -> call.end(
                        failed.getCause() instanceof ConnectionLostException
                                ? "connection lost, outcome unknown"
                                : "fails: " + failed.getCause().getMessage()));
                throw failed.getCause().fillInStackTrace() instanceof RuntimeException unchecked ? unchecked : failed;
            }
        }
    }
}
