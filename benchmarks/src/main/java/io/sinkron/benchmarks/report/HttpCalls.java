package io.sinkron.benchmarks.report;

import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/** The workloads of {@link JavaCalls} over HTTP, with one message or key in each request. */
@NullMarked
final class HttpCalls {
    private HttpCalls() {}

    static Workload send(Deployment deployment, int bytes) throws IOException {
        HttpDriver driver = new HttpDriver();
        String queue = deployment.newQueue().name();
        String body = "{\"messages\":[{\"body\":\"" + Workload.text(bytes) + "\"}]}";
        return Workload.async(
                        number -> driver.send(deployment.httpPort(), "POST", "/queues/" + queue + "/enqueue", body))
                .purging(deployment, queue, bytes)
                .closing(driver::close);
    }

    static Workload receive(Deployment deployment, int bytes) throws IOException {
        HttpDriver driver = new HttpDriver();
        int port = deployment.httpPort();
        MessageQueue<byte[]> queue = deployment.newQueue();
        String route = "/queues/" + queue.name();
        return Workload.async(number -> driver.send(port, "POST", route + "/dequeue", "{\"wait_ms\":10000}")
                        .thenCompose(received -> {
                            try {
                                String receipts = "{\"receipts\":[" + Servers.member("receipt", received) + "]}";
                                return driver.send(port, "POST", route + "/ack", receipts);
                            } catch (IOException e) {
                                return CompletableFuture.failedFuture(e);
                            }
                        }))
                .stocking(deployment, queue, bytes)
                .closing(driver::close);
    }

    static Workload put(Deployment deployment, int bytes) throws IOException {
        HttpDriver driver = new HttpDriver();
        return Workload.async(puts(driver, deployment, "/cache/put-", bytes)::apply)
                .closing(driver::close);
    }

    static Workload hit(Deployment deployment, int bytes) throws IOException {
        HttpDriver driver = new HttpDriver();
        Contender.forEach(JavaCalls.KEYS, puts(driver, deployment, "/cache/hit-", bytes));
        return Workload.async(
                        number -> driver.send(deployment.httpPort(), "GET", path("/cache/hit-", bytes, number), ""))
                .closing(driver::close);
    }

    private static LongFunction<CompletionStage<?>> puts(
            HttpDriver driver, Deployment deployment, String prefix, int bytes) {
        String body = "{\"value\":\"" + Workload.text(bytes) + "\"}";
        return number -> driver.send(deployment.httpPort(), "POST", path(prefix, bytes, number), body);
    }

    private static String path(String prefix, int bytes, long number) {
        return prefix + bytes + "-" + number % JavaCalls.KEYS;
    }
}
