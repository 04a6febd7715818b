package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** A process of a test, and the lines that it has printed. */
final class Child implements AutoCloseable {
    private static final Pattern STARTER_WARNING = Pattern.compile(" WARN .*] io?\\.s(inkron)?\\.s(pring)?\\.");

    private final Process process;
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();
    private final Thread reader;

    Child(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        // The test itself may run in a pod.
        builder.environment().keySet().removeIf(name -> name.startsWith("KUBERNETES_"));
        process = builder.start();
        reader = new Thread(() -> process.inputReader().lines().forEach(lines::add));
        reader.start();
    }

    static Child java(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx192m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of(arguments));
        return new Child(command);
    }

    void tell(String line) throws IOException {
        process.outputWriter().write(line + "\n");
        process.outputWriter().flush();
    }

    /** Returns the rest of each line that begins with these words. */
    List<String> said(String words) {
        return lines.stream()
                .filter(line -> line.startsWith(words))
                .map(line -> line.substring(words.length()).strip())
                .toList();
    }

    String await(String words) {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(4);
        while (reader.isAlive() && said(words).isEmpty() && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(10_000_000);
        }
        assertFalse(said(words).isEmpty(), () -> "no '" + words + "' in:\n" + this);
        return said(words).get(0);
    }

    /**
     * Asserts that the starter has logged no warning until the application has started. It ignores the one about a node
     * that is slow to become ready, which depends on the machine's load.
     */
    void assertNoStarterWarning() {
        assertFalse(
                lines.stream()
                        .takeWhile(line -> !line.contains(": Started "))
                        .anyMatch(line -> STARTER_WARNING.matcher(line).find() && !line.contains("NodeStarter")),
                this::toString);
    }

    int exitStatus() throws InterruptedException {
        assertTrue(process.waitFor(4, TimeUnit.MINUTES), this::toString);
        reader.join();
        return process.exitValue();
    }

    /** Sends SIGTERM. Unlike the process itself, its handle leaves the streams open. */
    void stopInOrder() throws InterruptedException {
        process.toHandle().destroy();
        exitStatus();
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
