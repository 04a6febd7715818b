package io.sinkron.examples.kubernetes;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The client in a pod of {@link KubernetesTest}. It holds a lock and keeps calling until the file {@link #STOP} appears.
 * A second client must then find all its messages and cache values. Any failed call fails the pod.
 *
 * <p>The pod has only the server's jar and this one class file.
 */
final class Application {
    static final String STOP = "/tmp/stop";
    static final String RUNNING = "The application is running";

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private Application() {}

    /** Takes the members' address and the cluster's name. */
    public static void main(String[] arguments) throws Exception {
        try (Sinkron node = connect(arguments);
                LockHandle held = node.locks().lock("held", PATIENCE)) {
            String name = "run-" + held.fencingToken();
            int count = work(node, name);
            try (Sinkron other = connect(arguments)) {
                require(held.isValid() && other.locks().tryLock("held").isEmpty(), "The lock is lost");
                verify(other, name, count);
            }
            System.out.println("Found all " + count + " messages and cache values");
        }
    }

    private static Sinkron connect(String[] arguments) throws Exception {
        var builder = Sinkron.client().servers(arguments[0]).cluster(arguments[1]);
        Path authority = Path.of("/application/ca.crt");
        if (Files.exists(authority)) {
            builder.transport(NettyTransport.create(new TlsOptions(
                    authority.resolveSibling("client.crt"), authority.resolveSibling("client.key"), authority)));
        }
        Sinkron node = builder.start();
        node.awaitReady(PATIENCE);
        return node;
    }

    private static int work(Sinkron node, String name) throws Exception {
        var queue = node.queue(name, Codec.utf8());
        var cache = node.cache(name, Codec.utf8(), Codec.utf8());
        int count = 0;
        while (!Files.exists(Path.of(STOP))) {
            String text = Integer.toString(++count);
            node.locks().lock(name, PATIENCE).close();
            queue.send(text);
            cache.put(text, text);
            if (count == 1) {
                System.out.println(RUNNING);
            }
            Thread.sleep(200);
        }
        return count;
    }

    private static void verify(Sinkron node, String name, int count) throws Exception {
        Set<String> received = ConcurrentHashMap.newKeySet();
        node.queue(name, Codec.utf8()).subscribe(message -> received.add(message.value()));
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (received.size() < count && System.nanoTime() - end < 0) {
            Thread.sleep(100);
        }
        var cache = node.cache(name, Codec.utf8(), Codec.utf8());
        for (int i = 1; i <= count; i++) {
            String text = Integer.toString(i);
            require(received.contains(text), "Message " + text + " is lost");
            require(cache.get(text).equals(Optional.of(text)), "Cache value " + text + " is lost");
        }
    }

    private static void require(boolean holds, String problem) {
        if (!holds) {
            throw new AssertionError(problem);
        }
    }
}
