package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.benchmarks.report.OverloadedClients.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Offers a system multiples of its capacity in an open loop, in which calls start on schedule whether or not earlier
 * ones have ended. Two clients make the load, and a quiet third one takes ten locks a second. All traffic passes a
 * {@link SlowNetwork}. A call succeeds if it is answered within {@link OverloadTarget#TIMEOUT} of when it was due.
 */
@NullMarked
final class Overload {
    static final List<Subject> SUBJECTS = List.of(
            new Subject("locks", "Sinkron, locks", proxy -> new OverloadedClients(Work.LOCKS, proxy)),
            new Subject("sends", "Sinkron, sends", proxy -> new OverloadedClients(Work.SENDS, proxy)),
            new Subject("puts", "Sinkron, puts", proxy -> new OverloadedClients(Work.PUTS, proxy)),
            new Subject("etcd", "etcd, locks", proxy -> peer("EtcdLocks$Overloaded", proxy)),
            new Subject("zookeeper", "ZooKeeper, locks", proxy -> peer("ZooKeeperLocks$Overloaded", proxy)));

    /** At twice the capacity, the first call times out after ten seconds. The measurement must begin later. */
    private static final List<Step> STEPS =
            List.of(new Step(0.5, 2, 4, 0), new Step(1, 2, 6, 0), new Step(2, 12, 12, 0.8), new Step(5, 6, 12, 0.5));

    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final int CLOSED_CALLS = 256;
    private static final int CLOSED_SECONDS = 7;
    private static final int QUIET_CLIENT = 2;
    private static final int QUIET_RATE = 10;

    private final OverloadTarget target;
    private final AtomicLong good = new AtomicLong();
    private final AtomicLong quietGood = new AtomicLong();
    private final AtomicLong quietMade = new AtomicLong();
    private long made;

    record Subject(String name, String title, Starter starter) {}

    interface Starter {
        /** Starts a system, which reaches each of its ports through the port that the function returns for it. */
        OverloadTarget start(IntUnaryOperator proxy) throws Exception;
    }

    private record Step(double factor, int settlingSeconds, int seconds, double mark) {}

    private Overload(OverloadTarget target) {
        this.target = target;
    }

    private static OverloadTarget peer(String type, IntUnaryOperator proxy) throws ReflectiveOperationException {
        String name = "io.sinkron.benchmarks.peers." + type;
        if (!Entry.exists(name)) {
            throw new IllegalStateException("build with -Ppeers");
        }
        return Class.forName(name)
                .asSubclass(OverloadTarget.class)
                .getConstructor(IntUnaryOperator.class)
                .newInstance(proxy);
    }

    /** Measures a system in about 80 s, and adds its curve to the chart. */
    static List<Mark> measure(Subject subject, OverloadChart chart) throws Exception {
        try (SlowNetwork network = new SlowNetwork();
                OverloadTarget target = subject.starter.start(network::portOf)) {
            return new Overload(target).run(subject.title, chart);
        }
    }

    private List<Mark> run(String title, OverloadChart chart) throws InterruptedException {
        boolean hasMarks = target instanceof OverloadedClients;
        Figure capacity = Figure.of(capacity(), "a second");
        List<Mark> marks = new ArrayList<>();
        List<OverloadChart.Point> curve = new ArrayList<>();
        for (Step step : STEPS) {
            offer(step.factor * capacity.value(), step.settlingSeconds);
            long before = good.get();
            offer(step.factor * capacity.value(), step.seconds);
            Figure rate = Figure.of((double) (good.get() - before) / step.seconds, "a second");
            String what = String.format(Locale.ROOT, "%s: successful at %.1f × the capacity", title, step.factor);
            marks.add(
                    hasMarks && step.mark > 0
                            ? Mark.atLeast(step.mark, what, rate, "its capacity", capacity)
                            : Mark.beside(what, rate, "its capacity", capacity));
            curve.add(new OverloadChart.Point(step.factor, rate.value() / capacity.value()));
        }
        chart.add(title + " (" + capacity.text() + ")", curve);
        Thread.sleep(OverloadTarget.TIMEOUT.toMillis());
        Figure failed = Figure.of(100.0 * (double) (quietMade.get() - quietGood.get()) / (double) quietMade.get(), "%");
        String what = title + ": failed lock calls of a quiet client";
        marks.add(
                hasMarks
                        ? Mark.within(Figure.of(1, "%"), what, failed)
                        : new Mark(what, failed.text(), "", "", "", ""));
        return marks;
    }

    /** Returns the rate of a closed loop, after a warm-up of the same length. */
    private double capacity() throws InterruptedException {
        Semaphore room = new Semaphore(CLOSED_CALLS);
        for (int round = 0; round < 2; round++) {
            good.set(0);
            long begin = System.nanoTime();
            for (long quiet = 0; System.nanoTime() - begin < CLOSED_SECONDS * SECOND; ) {
                if (room.tryAcquire(10, TimeUnit.MILLISECONDS)) {
                    var _ = call(System.nanoTime()).whenComplete((result, failure) -> room.release());
                }
                quiet = round == 0 ? 0 : lockQuietly(begin, quiet);
            }
        }
        if (good.get() == 0) {
            throw new IllegalStateException("no call has succeeded in a closed loop");
        }
        return (double) good.get() / CLOSED_SECONDS;
    }

    private void offer(double rate, int seconds) throws InterruptedException {
        long begin = System.nanoTime();
        long quiet = 0;
        for (int calls = 0; calls < rate * seconds; calls++) {
            long due = begin + (long) (calls * (SECOND / rate));
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
            var _ = call(due);
            quiet = lockQuietly(begin, quiet);
        }
        if (System.nanoTime() - begin > (seconds + 1) * SECOND) {
            throw new IllegalStateException("the generator can't make " + Math.round(rate) + " calls a second");
        }
    }

    private CompletionStage<?> call(long dueNanos) {
        made++;
        return counted(target.call((int) (made % QUIET_CLIENT), made), dueNanos, good);
    }

    /** Makes the quiet client's next call if it is due, and returns how many it has made since the beginning. */
    private long lockQuietly(long beginNanos, long calls) {
        long due = beginNanos + calls * SECOND / QUIET_RATE;
        if (due - System.nanoTime() > 0) {
            return calls;
        }
        var _ = counted(target.lock(QUIET_CLIENT, -quietMade.incrementAndGet()), due, quietGood);
        return calls + 1;
    }

    private static CompletionStage<?> counted(CompletionStage<?> call, long dueNanos, AtomicLong successes) {
        return call.thenRun(() -> {
            if (System.nanoTime() - dueNanos <= OverloadTarget.TIMEOUT.toNanos()) {
                successes.incrementAndGet();
            }
        });
    }
}
