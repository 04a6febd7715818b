package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.examples.testkit.Program;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A process with a Java client that uses a lock, a cache and a queue in rounds. It ends if a token or a count falls, and
 * makes no progress if a message is lost. It runs with the library of an earlier release too.
 */
final class ClientLoad implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String ROUND = "round ";

    private final Program process;

    ClientLoad(String classPath, String servers) throws IOException {
        process = Program.start(List.of(), List.of("-cp", classPath, ClientLoad.class.getName()), Map.of(), servers);
    }

    /** Waits for a round that begins after this call. */
    void awaitProgress() throws InterruptedException {
        long done =
                process.out().stream().filter(line -> line.startsWith(ROUND)).count();
        process.awaitLine((ROUND + (done + 2))::equals, PATIENCE);
    }

    @Override
    public void close() {
        process.close();
    }

    public static void main(String[] arguments) throws Exception {
        try (Sinkron client = Sinkron.client()
                .servers(arguments[0])
                .transport(NettyTransport.create())
                .start()) {
            MessageQueue<Long> queue = client.queue("client-" + UUID.randomUUID(), Codec.longs());
            long token = 0;
            long count = 0;
            long unreceived = 0;
            for (int round = 1; round < Integer.MAX_VALUE; Thread.sleep(50)) {
                try (LockHandle lock = client.locks().lock("of-clients", Duration.ofSeconds(10))) {
                    assertTrue(lock.fencingToken() > token, "the token has not grown");
                    token = lock.fencingToken();
                    long next = client.cache("of-clients", Codec.utf8(), Codec.longs())
                            .merge("count", 1L, Long::sum)
                            .orElseThrow();
                    assertTrue(next > count, next + " after " + count);
                    count = next;
                    if (unreceived == 0) {
                        queue.send(count);
                        unreceived = count;
                    }
                    for (Delivery<Long> delivery : queue.receive(10, Duration.ofSeconds(1))) {
                        if (delivery.value() == unreceived) {
                            unreceived = 0;
                            System.out.println(ROUND + round++);
                        }
                        delivery.ack();
                    }
                } catch (UnavailableException | IndeterminateException | LockTimeoutException passing) {
                    System.out.println(passing);
                }
            }
        }
    }
}
