package io.sinkron.simulation;

import io.sinkron.SinkronException;
import io.sinkron.simulation.check.History;
import io.sinkron.simulation.check.Model;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Tests classes of an application against a dying cluster: whole nodes and the application's own threads run in one
 * process under virtual time, while nodes crash, links break and clocks drift as a seed says. Ten minutes pass in about
 * a second, and the same seed gives the same run again.
 *
 * <pre>{@code
 * SimulationReport report = Simulation.builder()
 *         .nodes(3)
 *         .clients(5, world -> new Transfers(world.node(), world.state(Accounts.class)))
 *         .invariant("no money appears or vanishes", world -> world.state(Accounts.class).total() == 1_000)
 *         .duration(Duration.ofMinutes(10))
 *         .run(Seeds.first(1_000));
 * }</pre>
 *
 * <p>A client is a part of the application in the process of one node. Its {@link Runnable} is one step, such as one
 * transfer, and is run again and again with pauses that the seed decides. When the process dies, the client dies in the
 * middle of its step, and a new one is made when the process has started again. A step may fail with a
 * {@link SinkronException}, a {@link ConnectionLostException} or an exception that was {@linkplain Builder#allow
 * allowed}; any other exception is a failure of the run. The node is a member of the cluster, or a {@linkplain
 * Builder#clientNodes client node}.
 *
 * <p>A failure is a {@link SimulationFailure} with the {@link Story} of the shortest run found that still breaks the
 * same invariant.
 */
public final class Simulation {
    private Simulation() {}

    /**
     * Describes a simulation.
     *
     * @return a builder for three nodes without clients, and ten minutes with all faults but {@link Fault#OUTAGE}
     */
    public static Builder builder() {
        return new Builder();
    }

    /** Describes a simulation, and runs it. Not thread-safe. */
    public static final class Builder {
        private static final int MAX_NODES = 7;
        private static final int MAX_CLIENT_NODES = 20;
        private static final int MAX_CLIENTS = 100;
        private static final Duration MAX_DURATION = Duration.ofDays(1);

        private int nodes = 3;
        private int clientNodes;
        private final List<Function<ClientWorld, Runnable>> clients = new ArrayList<>();
        private final List<Invariant> invariants = new ArrayList<>();
        private final List<Class<? extends Throwable>> allowed =
                new ArrayList<>(List.of(SinkronException.class, ConnectionLostException.class));
        private Duration duration = Duration.ofMinutes(10);
        private Set<Fault> faults = EnumSet.complementOf(EnumSet.of(Fault.OUTAGE));

        Builder() {}

        /**
         * Sets how many members the cluster has. They are called {@code n1}, {@code n2} and so on.
         *
         * @param count 1 to 7; default 3
         * @return this builder
         */
        public Builder nodes(int count) {
            nodes = inRange("nodes", count, 1, MAX_NODES);
            return this;
        }

        /**
         * Adds processes that are no members: their node is made as by {@link io.sinkron.Sinkron#client()}. They are
         * called {@code c1}, {@code c2} and so on. They crash, pause and are cut off as members are, and their
         * connections break.
         *
         * @param count 0 to 20; default 0
         * @return this builder
         */
        public Builder clientNodes(int count) {
            clientNodes = inRange("clientNodes", count, 0, MAX_CLIENT_NODES);
            return this;
        }

        /**
         * Adds clients: parts of the application. They are spread over the nodes, beginning with the {@linkplain
         * #clientNodes client nodes}. Call it again for clients of another kind.
         *
         * @param count how many, 1 to 100
         * @param client makes a client at each start of its process; its {@code run} method is one step
         * @return this builder
         */
        public Builder clients(int count, Function<ClientWorld, ? extends Runnable> client) {
            Objects.requireNonNull(client, "client");
            inRange("clients", clients.size() + count, clients.size() + 1, MAX_CLIENTS);
            for (int i = 0; i < count; i++) {
                clients.add(client::apply);
            }
            return this;
        }

        /**
         * Adds a condition that must hold at every moment. It is checked whenever a client has done something.
         *
         * @param name says what holds, such as {@code no money appears or vanishes}
         * @param holds checks it without waiting for anything; may throw an {@link AssertionError} that says more
         * @return this builder
         */
        public Builder invariant(String name, Predicate<World> holds) {
            invariants.add(Invariant.of(name, Invariant.When.ALWAYS, holds));
            return this;
        }

        /**
         * Adds a condition that must hold in the end: within a minute after the clients have stopped and everything
         * works again.
         *
         * @param name says what holds then, such as {@code every order is shipped}
         * @param holds checks it without waiting for anything; may throw an {@link AssertionError} that says more
         * @return this builder
         */
        public Builder eventually(String name, Predicate<World> holds) {
            invariants.add(Invariant.of(name, Invariant.When.IN_THE_END, holds));
            return this;
        }

        /**
         * Adds the condition that a history of calls is linearizable: concurrent clients see what they would see if
         * they came one after the other.
         *
         * @param <S> a state of the model
         * @param <I> the questions
         * @param <O> the answers
         * @param name says what behaves so, such as {@code the stock behaves as one map}
         * @param model how the object behaves towards one client
         * @param history finds the history, which the clients keep in an object of {@link World#state}
         * @return this builder
         */
        public <S, I, O> Builder linearizable(
                String name, Model<S, I, O> model, Function<World, History<I, O>> history) {
            invariants.add(Invariant.linearizable(name, model, history));
            return this;
        }

        /**
         * Allows clients to fail with an exception, beside those that the API throws in trouble.
         *
         * @param exception the type, with its subtypes
         * @return this builder
         */
        public Builder allow(Class<? extends Throwable> exception) {
            allowed.add(Objects.requireNonNull(exception, "exception"));
            return this;
        }

        /**
         * Sets how long the clients work while things break.
         *
         * @param virtual up to a day; default 10 minutes
         * @return this builder
         */
        public Builder duration(Duration virtual) {
            if (virtual.isNegative() || virtual.isZero() || virtual.compareTo(MAX_DURATION) > 0) {
                throw new IllegalArgumentException("the simulation's duration is " + virtual
                        + ", but must be positive and at most " + MAX_DURATION);
            }
            duration = virtual;
            return this;
        }

        /**
         * Chooses what may break.
         *
         * @param kinds the only kinds; none: nothing breaks
         * @return this builder
         */
        public Builder faults(Fault... kinds) {
            faults = EnumSet.noneOf(Fault.class);
            faults.addAll(List.of(kinds));
            return this;
        }

        /**
         * Runs the simulation once for each seed, on all processors. Prints its progress every five seconds.
         *
         * @param seeds which runs
         * @return what the runs did
         * @throws SimulationFailure if one failed; it has been made small before
         */
        public SimulationReport run(Seeds seeds) {
            return new Campaign(plan(), new Progress(System::nanoTime, System.out::println)).run(seeds);
        }

        /**
         * Runs the simulation for one seed, such as that of a failure.
         *
         * @param seed the seed
         * @return what the run did
         * @throws SimulationFailure if it failed; it has been made small before
         */
        public SimulationReport replay(long seed) {
            return run(Seeds.of(seed));
        }

        Plan plan() {
            if (clients.isEmpty()) {
                throw new IllegalStateException("the simulation has no clients; add some by clients(…)");
            }
            return new Plan(nodes, clientNodes, clients, invariants, allowed, duration.toNanos(), faults);
        }

        private static int inRange(String name, int value, int least, int most) {
            if (value < least || value > most) {
                throw new IllegalArgumentException(
                        name + " is " + value + ", but must be between " + least + " and " + most);
            }
            return value;
        }
    }
}
