package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The longest messages pass through processes with the 10 MiB of direct memory that Spring Boot's buildpacks allow. */
@Tag("slow")
class SmallContainerTest {
    private static final int MESSAGE_BYTES = 6_000_000;
    private static final int QUEUES = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    @Test
    void membersClientsAndTheHttpApiCarryLongMessages() throws Exception {
        try (ServerProcesses servers = new ServerProcesses(directory, inContainer(Program.PRESENT), List.of())) {
            sendAndReceive(servers);
            servers.kill(0);
            servers.restart(0, inContainer(Program.PRESENT));
            dequeueAllAtOnce(servers.httpPort(0));
        }
    }

    @Test
    @Tag("long")
    void longMessagesGoToRedisAndBack() throws Exception {
        try (LocalRedis redis = LocalRedis.start();
                ServerProcesses servers =
                        new ServerProcesses(directory, inContainer(Program.PRESENT), List.of("--redis", redis.uri()))) {
            sendAndReceive(servers);
            dequeueAllAtOnce(servers.httpPort(0));
        }
    }

    /** Returns the arguments of {@code java} with the container's limits before them. */
    static List<String> inContainer(List<String> code) {
        List<String> arguments = new ArrayList<>(List.of("-XX:MaxDirectMemorySize=10M", "-Xmx512m"));
        arguments.addAll(code);
        return arguments;
    }

    private static void sendAndReceive(ServerProcesses servers) throws Exception {
        String member = servers.node(0)
                .call("GET", "/cluster")
                .body()
                .at("/members/0/address")
                .asString();
        List<String> code = List.of("-cp", System.getProperty("java.class.path"), Application.class.getName());
        try (Program client = Program.start(List.of(), inContainer(code), Map.of(), member)) {
            assertEquals(0, client.await(PATIENCE.multipliedBy(2)), () -> client.out() + " " + client.err());
        }
    }

    /** No answer is read before all are requested, so the server has to hold them all. */
    private static void dequeueAllAtOnce(int port) throws IOException {
        List<RawConnection> callers = new ArrayList<>();
        for (int i = 0; i < QUEUES; i++) {
            callers.add(new RawConnection(port)
                    .send("POST", "/queues/long-" + i + "/dequeue?timeout_ms=60000", "{\"wait_ms\":20000}"));
        }
        for (RawConnection caller : callers) {
            try (caller) {
                RawConnection.Answer answer = caller.read();
                assertEquals(200, answer.status(), answer::body);
                assertEquals(
                        MESSAGE_BYTES,
                        answer.body().chars().filter(c -> c == '~').count());
            }
        }
    }

    /** A client that sends a message to each queue at once, receives them, and sends them again for the HTTP API. */
    static final class Application {
        private Application() {}

        public static void main(String[] arguments) throws Exception {
            byte[] body = new byte[MESSAGE_BYTES];
            Arrays.fill(body, (byte) '~');
            try (Sinkron client = Sinkron.client()
                    .servers(arguments[0])
                    .transport(NettyTransport.create())
                    .start()) {
                client.awaitReady(PATIENCE);
                List<MessageQueue<byte[]>> queues = IntStream.range(0, QUEUES)
                        .mapToObj(i -> client.queue("long-" + i, Codec.bytes()))
                        .toList();
                sendAllAtOnce(queues, body);
                for (MessageQueue<byte[]> queue : queues) {
                    Delivery<byte[]> delivery =
                            queue.receive(1, Duration.ofSeconds(20)).get(0);
                    assertArrayEquals(body, delivery.value());
                    delivery.ack();
                }
                sendAllAtOnce(queues, body);
                client.locks().lock("afterwards", PATIENCE).close();
            }
        }

        private static void sendAllAtOnce(List<MessageQueue<byte[]>> queues, byte[] body) {
            queues.stream()
                    .map(queue -> queue.sendAsync(Message.of(body), CallOptions.DEFAULT.within(PATIENCE)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
