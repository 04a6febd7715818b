package io.sinkron.benchmarks.report;

import io.sinkron.queue.MessageQueue;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;

/** Workloads of the command line, which runs through the launcher. */
@NullMarked
final class CommandCalls {
    private static final int RECEIVED = 500;

    private CommandCalls() {}

    /** All callers write their lines to one {@code queue send -}. An operation ends when its id is printed. */
    static Workload send(Deployment deployment, int bytes) throws IOException {
        String queue = deployment.newQueue().name();
        Process command = start(deployment, "send", queue, "-");
        Queue<CompletableFuture<String>> open = new ConcurrentLinkedQueue<>();
        BufferedReader ids = command.inputReader(StandardCharsets.UTF_8);
        new Thread(() -> ids.lines().forEach(id -> open.remove().complete(id)), "ids").start();
        byte[] line = (Workload.text(bytes) + "\n").getBytes(StandardCharsets.UTF_8);
        OutputStream lines = command.getOutputStream();
        ExecutorService writer = Executors.newSingleThreadExecutor();
        return Workload.async(number -> {
                    CompletableFuture<String> id = new CompletableFuture<>();
                    writer.execute(() -> {
                        try {
                            open.add(id);
                            lines.write(line);
                            lines.flush();
                        } catch (IOException e) {
                            id.completeExceptionally(e);
                        }
                    });
                    return id;
                })
                .purging(deployment, queue, bytes)
                .closing(lines)
                .closing(writer::shutdown);
    }

    /** An operation is a whole command, including the start of its JVM. */
    static Workload receive(Deployment deployment, int bytes) {
        MessageQueue<byte[]> queue = deployment.newQueue();
        return Workload.blocking(number -> {
                    Process command =
                            start(deployment, "receive", queue.name(), "--json", "--ack", "--max=" + RECEIVED);
                    try (BufferedReader lines = command.inputReader(StandardCharsets.UTF_8)) {
                        if (lines.lines().count() != RECEIVED || command.waitFor() != 0) {
                            throw new IOException("the command did not receive " + RECEIVED + " messages");
                        }
                    }
                })
                .inBulk(RECEIVED)
                .stocking(deployment, queue, bytes);
    }

    private static Process start(Deployment deployment, String... words) throws IOException {
        List<String> command = new ArrayList<>(Servers.launcher());
        command.add("queue");
        command.addAll(List.of(words));
        command.add("--url=http://127.0.0.1:" + deployment.httpPort());
        return new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    }
}
