package io.sinkron.benchmarks.report;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cluster.View;
import io.sinkron.lock.LockHandle;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Holds a lock, watches which members are declared down, and sends the requests of an open dashboard. Thread-safe. */
@NullMarked
final class Bystander implements AutoCloseable {
    private static final int NONE = -1;

    private final Servers servers;
    private final Sinkron client;
    private final LockHandle lock;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
    private final Set<Long> wrongViews = ConcurrentHashMap.newKeySet();
    private final AtomicInteger refreshes = new AtomicInteger();
    private volatile int disturbed = NONE;

    /** @param page the requests of the dashboard's open page */
    @SuppressWarnings("FutureReturnValueIgnored") // the tasks end with the executor
    Bystander(Servers servers, Sinkron client, List<String> page) {
        this.servers = servers;
        this.client = client;
        this.lock = client.locks().lock("bystander", Duration.ofSeconds(30));
        threads.scheduleWithFixedDelay(this::checkView, 0, 20, TimeUnit.MILLISECONDS);
        threads.scheduleWithFixedDelay(() -> refresh(page), 0, 1, TimeUnit.SECONDS);
        threads.scheduleWithFixedDelay(this::readEvents, 0, 1, TimeUnit.SECONDS);
    }

    /** Names the only server that may be declared down from now on. */
    synchronized void expectDown(int node) {
        disturbed = node;
    }

    /** Expects all servers to stay live. */
    void expectAll() {
        expectDown(NONE);
    }

    /** Returns the servers that the cluster counts as down. */
    List<Integer> down() {
        View view = client.cluster().status().view();
        return IntStream.range(0, Servers.NODES)
                .filter(node -> view.member(NodeId.of(Servers.id(node))).isEmpty())
                .boxed()
                .toList();
    }

    private synchronized void checkView() {
        if (down().stream().anyMatch(node -> node != disturbed)) {
            wrongViews.add(client.cluster().status().view().epoch());
        }
    }

    private int healthy() {
        return (disturbed + 1) % Servers.NODES;
    }

    private void refresh(List<String> page) {
        int node = healthy();
        try {
            servers.call(node, "GET", "/cluster", "");
            servers.call(node, "GET", "/findings", "");
            for (String path : page) {
                String body = servers.call(node, "GET", path, "");
                // The dashboard reads all pages of the queues.
                while (path.startsWith("/queues") && body.contains("\"next\":\"")) {
                    String next = Servers.member("next", body).replace("\"", "");
                    body = servers.call(
                            node, "GET", path + "&after=" + URLEncoder.encode(next, StandardCharsets.UTF_8), "");
                }
            }
            refreshes.incrementAndGet();
        } catch (IOException duringFailover) {
            // The dashboard tries again, too.
        }
    }

    private void readEvents() {
        URI uri = URI.create("http://127.0.0.1:" + servers.httpPort(healthy()) + "/events?scope=cluster");
        try (InputStream events = uri.toURL().openStream()) {
            events.transferTo(OutputStream.nullOutputStream());
        } catch (IOException serverHasStopped) {
            // The next run connects to another server.
        }
    }

    boolean hasLock() {
        return lock.isValid();
    }

    /** Returns how many views have lacked a healthy member. */
    int wrongViews() {
        return wrongViews.size();
    }

    /** Returns how often the dashboard's page was read completely. */
    int refreshes() {
        return refreshes.get();
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
