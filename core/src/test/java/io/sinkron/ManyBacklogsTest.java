package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Consumers of many queues that return together, at a member whose heap is smaller than what they ask for. */
@Tag("slow")
class ManyBacklogsTest {
    private static final int QUEUES = 200;
    private static final int MESSAGES = 10;
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(60));

    @Test
    @Timeout(120)
    void theBodiesAreReadAFewAnswersAtATime(@TempDir Path folder) throws Exception {
        Process member = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx160m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Member.class.getName(),
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(member.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, member.waitFor(), output);
    }

    static final class Member {
        static void main(String[] arguments) throws Exception {
            try (Sinkron node = Sinkron.builder()
                    .node("n1")
                    .dataDirectory(Path.of(arguments[0]))
                    .start()) {
                node.awaitReady(Duration.ofSeconds(30));
                List<MessageQueue<byte[]>> queues = IntStream.range(0, QUEUES)
                        .mapToObj(i -> node.queue("q" + i, Codec.bytes()))
                        .toList();
                queues.forEach(queue -> queue.sendAll(Collections.nCopies(MESSAGES, Message.of(new byte[100_000]))));
                Semaphore received = new Semaphore(0);
                for (MessageQueue<byte[]> queue : queues) {
                    var _ = queue.receiveAsync(MESSAGES, Duration.ofSeconds(30), PATIENT)
                            .thenAccept(messages -> received.release(messages.size()));
                }
                assertTrue(received.tryAcquire(QUEUES * MESSAGES, 60, TimeUnit.SECONDS));
            }
        }
    }
}
