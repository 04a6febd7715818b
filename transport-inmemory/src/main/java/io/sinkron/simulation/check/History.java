package io.sinkron.simulation.check;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A record of concurrent calls to an object, to be checked by {@link Linearizability}. Make the calls by {@link #call}:
 *
 * <pre>{@code
 * history.call(new MapModel.Get<>("apples"), () -> stock.get("apples"));
 * }</pre>
 *
 * <p>Or write each call down yourself: {@link #invoke} when it begins, then {@link #ok} with its answer, {@link #fail}
 * if it surely had no effect, or {@link #info} if its outcome is unknown. A call without an end counts as unknown, too. The order
 * of these method calls is the order in time that the check respects. Thread-safe: use it in a simulation or between
 * real threads.
 *
 * @param <I> the questions
 * @param <O> the answers
 */
public final class History<I, O> {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final List<Draft<I, O>> drafts = new ArrayList<>();
    private final LongSupplier clock;
    private long order;

    /** Creates an empty history whose reports show the time of this process. */
    public History() {
        this(InstantSource.system());
    }

    /**
     * Creates an empty history.
     *
     * @param clock the times in reports; nothing else depends on it
     */
    public History(InstantSource clock) {
        long start = clock.millis();
        this.clock = () -> (clock.millis() - start) * NANOS_PER_MILLI;
    }

    /**
     * Makes a call and records how it ends. A {@link SinkronException} that says that nothing was done takes the call
     * out of the history; after any other exception it counts as unknown.
     *
     * @param <R> the type of this call's answer
     * @param input the question
     * @param call makes the call
     * @return the answer
     */
    public <R extends O> R call(I input, Supplier<R> call) {
        int id = invoke(input, clock.getAsLong());
        try {
            R output = call.get();
            ok(id, output, clock.getAsLong());
            return output;
        } catch (SinkronException refused) {
            if (refused.effect() == Refusal.Effect.NOT_APPLIED) {
                fail(id);
            }
            throw refused;
        }
    }

    /**
     * Records that a call begins.
     *
     * @param input the question
     * @param atNanos on any one clock, for reports
     * @return the call's id, to be given to the method that ends it
     */
    public synchronized int invoke(I input, long atNanos) {
        drafts.add(new Draft<>(input, atNanos, order++));
        return drafts.size() - 1;
    }

    /**
     * Records the answer of a call.
     *
     * @param id what {@link #invoke} returned
     * @param output the answer
     * @param atNanos on the same clock, for reports
     */
    public synchronized void ok(int id, O output, long atNanos) {
        Draft<I, O> draft = open(id);
        draft.output = Optional.of(output);
        draft.returnedAtNanos = atNanos;
        draft.returnedOrder = order++;
        draft.open = false;
    }

    /**
     * Records that a call surely had no effect and never will. It leaves the history.
     *
     * @param id what {@link #invoke} returned
     */
    public synchronized void fail(int id) {
        Draft<I, O> draft = open(id);
        draft.failed = true;
        draft.open = false;
    }

    /**
     * Records that the outcome of a call is unknown: it may take effect later or never.
     *
     * @param id what {@link #invoke} returned
     */
    public synchronized void info(int id) {
        open(id).open = false;
    }

    /** {@return the calls so far in the order in which they began, without those that failed} */
    public synchronized List<Operation<I, O>> operations() {
        List<Operation<I, O>> operations = new ArrayList<>(drafts.size());
        for (int id = 0; id < drafts.size(); id++) {
            Draft<I, O> draft = drafts.get(id);
            if (!draft.failed) {
                operations.add(draft.operation(id));
            }
        }
        return operations;
    }

    /**
     * Splits the history by object. Objects that are linearizable one by one are so together, and a check of a few
     * calls is fast.
     *
     * @param <K> names of objects, with value equality
     * @param object says which object a question is about
     * @return the calls of each object, in the order in which the objects were first called
     */
    public <K> Map<K, List<Operation<I, O>>> partition(Function<? super I, ? extends K> object) {
        Map<K, List<Operation<I, O>>> parts = new LinkedHashMap<>();
        for (Operation<I, O> operation : operations()) {
            parts.computeIfAbsent(object.apply(operation.input()), key -> new ArrayList<>())
                    .add(operation);
        }
        return parts;
    }

    private Draft<I, O> open(int id) {
        Draft<I, O> draft = drafts.get(id);
        if (!draft.open) {
            throw new IllegalStateException(
                    "invalid History: operation " + id + " (" + draft.input + ") has ended already");
        }
        return draft;
    }

    private static final class Draft<I, O> {
        private final I input;
        private final long invokedAtNanos;
        private final long invokedOrder;
        private Optional<O> output = Optional.empty();
        private long returnedAtNanos = Long.MAX_VALUE;
        private long returnedOrder = Long.MAX_VALUE;
        private boolean failed;
        private boolean open = true;

        Draft(I input, long invokedAtNanos, long invokedOrder) {
            this.input = input;
            this.invokedAtNanos = invokedAtNanos;
            this.invokedOrder = invokedOrder;
        }

        Operation<I, O> operation(int id) {
            return new Operation<>(id, input, output, invokedAtNanos, returnedAtNanos, invokedOrder, returnedOrder);
        }
    }

    /**
     * One call of a history. Immutable.
     *
     * @param <I> the questions
     * @param <O> the answers
     * @param id its number in the history, from 0 in the order in which the calls began
     * @param input the question
     * @param output the answer; empty if unknown: then the call may have its effect at any time after it began, even
     *     long after the caller gave up
     * @param invokedAtNanos when it began, for reports
     * @param returnedAtNanos when its answer came, for reports; {@link Long#MAX_VALUE} without an answer
     * @param invokedOrder its place among all begins and answers of the history; this counts, not the times
     * @param returnedOrder the answer's place; {@link Long#MAX_VALUE} without an answer
     */
    public record Operation<I, O>(
            int id,
            I input,
            Optional<O> output,
            long invokedAtNanos,
            long returnedAtNanos,
            long invokedOrder,
            long returnedOrder) {
        /**
         * Rejects missing parts and an answer before its question.
         *
         * @param id its number in the history
         * @param input the question
         * @param output the answer
         * @param invokedAtNanos when it began
         * @param returnedAtNanos when its answer came
         * @param invokedOrder its place among all begins and answers
         * @param returnedOrder the answer's place
         */
        public Operation {
            Objects.requireNonNull(input, "input");
            Objects.requireNonNull(output, "output");
            if (returnedOrder <= invokedOrder) {
                throw new IllegalArgumentException("invalid History: operation " + id + " returned at " + returnedOrder
                        + ", before " + invokedOrder);
            }
        }

        /** {@return whether its answer is known} */
        public boolean isKnown() {
            return output.isPresent();
        }

        /** {@return the times in milliseconds, the question and the answer} */
        @Override
        public String toString() {
            String end = isKnown() ? millis(returnedAtNanos) : "?";
            return "#" + id + " [" + millis(invokedAtNanos) + " … " + end + " ms] " + input + " -> "
                    + output.map(Object::toString).orElse("unknown");
        }

        private static String millis(long nanos) {
            long micros = nanos / 1_000;
            return micros / 1_000 + "." + (1_000 + micros % 1_000 + "").substring(1);
        }
    }
}
