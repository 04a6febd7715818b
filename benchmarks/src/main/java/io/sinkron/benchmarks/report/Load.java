package io.sinkron.benchmarks.report;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Puts load on a contender. In a closed loop a new operation begins when one has ended. In an open loop operations begin at fixed times, whatever the others do, and each is timed from when it should
 * have begun: so a stall counts for all that it held up (coordinated omission). Not thread-safe.
 */
final class Load {
    private static final int ALONE = -1;
    private static final long LONGEST_NANOS = 60_000_000_000L;
    private static final double NANOS_PER_MICRO = 1_000;
    private static final double NANOS_PER_SECOND = 1e9;
    private static final ThreadMXBean THREADS = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private static final CompilationMXBean COMPILERS = ManagementFactory.getCompilationMXBean();

    private final Contender contender;
    private final AtomicLong numbers = new AtomicLong();
    private Recorder times;
    private AtomicLong failed;
    private final AtomicLong callerBytes = new AtomicLong();
    private volatile long endNanos;
    /** The number of the first operation that isn't prepared. */
    private volatile long endNumber = Long.MAX_VALUE;

    private volatile boolean isStopped;

    Load(Contender contender) {
        this.contender = contender;
    }

    Contender contender() {
        return contender;
    }

    /** Returns how many operations have started. */
    long started() {
        return numbers.get();
    }

    /** Ends the running window early, which must be the last one. Any thread may call this. */
    void stop() {
        isStopped = true;
        endNanos = System.nanoTime();
    }

    /**
     * Runs one window and waits until its last operation has ended.
     *
     * @param inFlight operations at a time; the bound of an open loop
     * @param rate operations a second in an open loop; 0 for a closed one
     * @param millis the length of the window, preparations included
     */
    Window run(int inFlight, double rate, long millis) throws InterruptedException {
        times = new Recorder(LONGEST_NANOS, 3);
        failed = new AtomicLong();
        callerBytes.set(0);
        long compiledMillis = COMPILERS.getTotalCompilationTime();
        long processorNanos = SYSTEM.getProcessCpuTime();
        long spent = 0;
        long length = millis * 1_000_000;
        long opened = System.nanoTime();
        do {
            long first = numbers.get();
            boolean isRound = contender.prepare(first);
            endNumber = isRound ? first + contender.roundSize() : Long.MAX_VALUE;
            long begin = System.nanoTime();
            endNanos = begin + length - spent;
            if (rate > 0) {
                open(inFlight, rate, begin);
            } else {
                closed(inFlight);
            }
            spent += System.nanoTime() - begin;
        } while (!isStopped && System.nanoTime() - opened < length);
        Histogram all = times.getIntervalHistogram();
        double seconds = spent / NANOS_PER_SECOND;
        return new Window(
                contender.weight() * all.getTotalCount() / seconds,
                all.getValueAtPercentile(50) / NANOS_PER_MICRO,
                all.getValueAtPercentile(99) / NANOS_PER_MICRO,
                all.getValueAtPercentile(99.9) / NANOS_PER_MICRO,
                (double) callerBytes.get() / Math.max(1, all.getTotalCount()),
                COMPILERS.getTotalCompilationTime() - compiledMillis,
                failed.get(),
                (double) (SYSTEM.getProcessCpuTime() - processorNanos) / (System.nanoTime() - opened));
    }

    private void closed(int inFlight) throws InterruptedException {
        CountDownLatch ended = new CountDownLatch(inFlight);
        for (int i = 0; i < inFlight; i++) {
            int caller = inFlight == 1 ? ALONE : i;
            if (contender.isBlocking() || inFlight == 1) {
                new Thread(() -> blocking(caller, ended), "load-" + i).start();
            } else {
                chained(caller, ended);
            }
        }
        ended.await();
    }

    private CompletableFuture<?> operate(int caller) throws Exception {
        long number = numbers.getAndIncrement();
        return contender.operate(caller == ALONE ? number : caller, number).toCompletableFuture();
    }

    private void blocking(int caller, CountDownLatch ended) {
        while (System.nanoTime() - endNanos < 0 && numbers.get() < endNumber) {
            long begin = System.nanoTime();
            try {
                operate(caller).join();
                record(begin);
            } catch (Exception e) {
                fail(e);
            }
        }
        callerBytes.addAndGet(THREADS.getCurrentThreadAllocatedBytes());
        ended.countDown();
    }

    /** Operations that end at once go on in this loop, the others where they end. */
    private void chained(int caller, CountDownLatch ended) {
        while (System.nanoTime() - endNanos < 0 && numbers.get() < endNumber) {
            long begin = System.nanoTime();
            try {
                var operation = operate(caller);
                if (!operation.isDone()) {
                    operation.whenComplete((value, error) -> {
                        count(begin, error);
                        chained(caller, ended);
                    });
                    return;
                }
                operation.join();
                record(begin);
            } catch (Exception e) {
                fail(e);
            }
        }
        ended.countDown();
    }

    private void open(int inFlight, double rate, long begin) throws InterruptedException {
        double gap = NANOS_PER_SECOND / rate;
        AtomicLong open = new AtomicLong();
        List<Thread> threads = new ArrayList<>();
        int starters = contender.isBlocking() ? inFlight : 1;
        AtomicLong next = new AtomicLong();
        for (int i = 0; i < starters; i++) {
            Thread thread = new Thread(
                    () -> {
                        long due;
                        while ((due = begin + (long) (next.getAndIncrement() * gap)) - endNanos < 0) {
                            start(due, open, inFlight);
                        }
                    },
                    "load-" + i);
            threads.add(thread);
            thread.start();
        }
        for (Thread thread : threads) {
            thread.join();
        }
        while (open.get() > 0) {
            LockSupport.parkNanos(100_000);
        }
    }

    private void start(long due, AtomicLong open, int inFlight) {
        while (System.nanoTime() - due < 0 || open.get() >= inFlight) {
            LockSupport.parkNanos(Math.max(1_000, due - System.nanoTime()));
        }
        open.incrementAndGet();
        try {
            contender.operate(numbers.getAndIncrement()).whenComplete((value, error) -> {
                count(due, error);
                open.decrementAndGet();
            });
        } catch (Exception e) {
            fail(e);
            open.decrementAndGet();
        }
    }

    private void count(long begin, Throwable error) {
        if (error == null) {
            record(begin);
        } else {
            fail(error);
        }
    }

    private void fail(Throwable error) {
        if (failed.getAndIncrement() == 0) {
            error.printStackTrace();
        }
    }

    private void record(long begin) {
        times.recordValue(Math.min(LONGEST_NANOS, System.nanoTime() - begin));
    }
}
