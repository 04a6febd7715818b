package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.logging.LogWriter;
import io.sinkron.runtime.SystemPlatform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A node in a process that can start no thread for a second: its address space has no room for another stack. */
@Tag("slow")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class ThreadLimitTest {
    private static final int STACK_MEBIBYTES = 512;

    @Test
    void workThatGetsNoThreadIsDoneLater() throws Exception {
        Jvm.assertSucceeds(ThreadLimitTest.class, List.of("-Xss" + STACK_MEBIBYTES + "m"));
    }

    public static void main(String[] arguments) throws Exception {
        // Started now, because a new process needs a new thread, too.
        Process shell = new ProcessBuilder("sh").start();
        Sinkron node = Sinkron.inMemory();
        LockRequest request = LockRequest.exclusive("orders").maxWait(Duration.ofMinutes(1));
        LockHandle holder = node.locks().lock(request);
        CountDownLatch work = new CountDownLatch(3);
        var _ = node.locks()
                .withLockAsync(request, CompletableFuture::completedFuture)
                .thenRun(work::countDown);
        CompletableFuture<Object> event = new CompletableFuture<>();
        CountDownLatch logged = new CountDownLatch(1);

        long usedKibibytes = Long.parseLong(
                Files.readString(Path.of("/proc/self/status")).replaceFirst("(?s).*VmSize:\\s*(\\d+).*", "$1"));
        limit(shell, String.valueOf((usedKibibytes / 1024 + STACK_MEBIBYTES * 3 / 4) << 20));
        assertThrows(
                ExecutionException.class, CompletableFuture.runAsync(new Thread(() -> {})::start, Runnable::run)::get);
        node.cluster().subscribe(event::complete);
        node.locks().elect("leader", term -> {
            work.countDown();
            term.awaitLoss();
        });
        SystemPlatform.runLater(Duration.ZERO, work::countDown);
        holder.close();
        LogWriter.submit(logged::countDown, false);
        assertTrue(logged.await(1, TimeUnit.MINUTES), "the node can log at the limit");
        Thread.sleep(1_000);
        limit(shell, "unlimited");

        assertTrue(work.await(1, TimeUnit.MINUTES), work::toString);
        event.get(1, TimeUnit.MINUTES);
        node.locks().lock(request).close();
    }

    private static void limit(Process shell, String bytes) throws IOException {
        shell.outputWriter()
                .append("prlimit --pid " + ProcessHandle.current().pid() + " --as=" + bytes + ":; echo $?\n")
                .flush();
        assertEquals("0", shell.inputReader().readLine(), "the exit code of prlimit");
    }
}
