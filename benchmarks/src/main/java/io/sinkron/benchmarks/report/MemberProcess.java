package io.sinkron.benchmarks.report;

import io.netty.buffer.PooledByteBufAllocator;
import io.sinkron.benchmarks.LoopbackCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Three members in a JVM of their own, so that their memory and processor time are counted apart from their clients'.
 * The JVM prints their addresses, answers questions on its input, and ends with that input. Not thread-safe.
 */
@NullMarked
public final class MemberProcess implements AutoCloseable {
    private static final String SERVERS = "servers ";
    private static final String BYTES = "bytes ";
    private static final String NANOS = "nanos ";

    /** In the members' JVM: the processor time of each thread, by its id. */
    private static final Map<Long, Long> THREAD_NANOS = new HashMap<>();

    private final Process process;
    private final BufferedReader answers;
    private final String servers;

    /** Starts the members and waits until they serve. */
    MemberProcess(Path log) throws IOException {
        List<String> command = Worker.java(1);
        // First touches of the heap would count as the processor time of the members.
        command.add("-XX:+AlwaysPreTouch");
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), MemberProcess.class.getName()));
        process = new ProcessBuilder(command)
                .redirectError(Redirect.appendTo(log.toFile()))
                .start();
        answers = process.inputReader(StandardCharsets.UTF_8);
        servers = Worker.await(answers, SERVERS).substring(SERVERS.length());
    }

    /** Returns the members' addresses, as a client takes them. */
    String servers() {
        return servers;
    }

    /** Returns the heap that is left after a full collection, plus the direct buffers in use. */
    long usedBytes() throws IOException {
        return ask(BYTES);
    }

    /** Returns the processor time of the threads plus the time of collections; not that of the compilers. */
    long processorNanos() throws IOException {
        return ask(NANOS);
    }

    private long ask(String question) throws IOException {
        process.getOutputStream().write((question + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
        return Long.parseLong(Worker.await(answers, question).substring(question.length()));
    }

    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        process.onExit().join();
    }

    /** The members' own side. */
    public static void main(String[] arguments) throws IOException {
        try (LoopbackCluster cluster = new LoopbackCluster(3, builder -> {})) {
            System.out.println(SERVERS + String.join(",", cluster.addresses()));
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String question = lines.readLine(); question != null; question = lines.readLine()) {
                System.out.println(question + (question.equals(BYTES) ? ownBytes() : ownNanos()));
            }
        }
    }

    private static long ownBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        // The usage of this moment would include the allocation buffers that threads have taken since.
        long heap = ManagementFactory.getMemoryPoolMXBeans().stream()
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum();
        return heap + PooledByteBufAllocator.DEFAULT.pinnedDirectMemory();
    }

    private static long ownNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        // A thread that has ended still counts, so that the sum never falls.
        for (long id : threads.getAllThreadIds()) {
            THREAD_NANOS.merge(id, Math.max(0, threads.getThreadCpuTime(id)), Math::max);
        }
        long collectingMillis = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
        return THREAD_NANOS.values().stream().mapToLong(Long::longValue).sum()
                + TimeUnit.MILLISECONDS.toNanos(collectingMillis);
    }
}
