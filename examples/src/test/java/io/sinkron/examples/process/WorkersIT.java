package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The workers in Python and JavaScript compete for their lock, and each loses its server while it works. */
@Tag("slow")
class WorkersIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration SESSION_TTL = Duration.ofSeconds(10);
    private static final int ORDERS = 40;
    private static final int LOST = 3;

    @TempDir
    private Path directory;

    private final List<AutoCloseable> started = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : started) {
            each.close();
        }
    }

    @Test
    void eachOrderGetsOneInvoiceAndAWorkerWithoutItsLockStops() throws Exception {
        List<String> python = List.of(Tools.required("python3"), "workers/worker.py");
        List<String> javaScript = List.of(Tools.required("node"), "workers/worker.mjs");
        try (ServerProcesses servers = new ServerProcesses(directory)) {
            ApiCaller observer = servers.node(2);
            Program first = start(python, servers, 0);
            awaitLock(first, observer);
            Program second = start(javaScript, servers, 1);
            second.awaitLine(line -> line.startsWith("waiting"), PATIENCE);
            long bothExpireAt = System.nanoTime() + SESSION_TTL.toNanos();

            workWhileKilling(servers, 0);
            servers.restart(0);
            Thread.sleep(Math.max(0, (bothExpireAt - System.nanoTime()) / 1_000_000));
            observer.call("DELETE", "/locks/invoicing").is(200);
            assertStops(first, "the lock was released by force");
            awaitLock(second, observer);

            workWhileKilling(servers, 1);
            Program third = start(python, servers, 0);
            third.awaitLine(line -> line.startsWith("waiting"), PATIENCE);
            observer.call("DELETE", "/locks/invoicing").is(200);
            assertStops(second, "the lock was released by force");
            awaitLock(third, observer);

            Program fourth = start(javaScript, servers, 0);
            fourth.awaitLine(line -> line.startsWith("waiting"), PATIENCE);
            third.terminate();
            assertEquals(0, third.await(PATIENCE));
            awaitLock(fourth, observer);

            Program fifth = start(python, servers, 0);
            fifth.awaitLine(line -> line.startsWith("waiting"), PATIENCE);
            servers.kill(0);
            assertStops(fourth, "no server has confirmed the session");
            assertStops(fifth, "no server has confirmed the session");
        }
    }

    @Test
    void aBadOrderBecomesADeadLetterAndARedrivenOneGetsNoSecondInvoice() throws Exception {
        try (ServerProcesses servers = new ServerProcesses(directory)) {
            ApiCaller server = servers.node(0);
            for (List<String> worker : List.of(
                    List.of(Tools.required("python3"), "workers/worker.py", server.url()),
                    List.of(Tools.required("node"), "workers/worker.mjs", server.url()))) {
                server.call("PUT", "/queues/orders", "{'dead_letter':'orders-failed'}");
                String orders = "{'body_base64':'/w=='},{'body':''},{'body':'" + "é".repeat(65) + "'},{'body':'7'}";
                server.call("POST", "/queues/orders/enqueue", "{'messages':[" + orders + "]}")
                        .is(201);
                try (Program program = Program.startCommand(worker, Map.of())) {
                    awaitAcks(server, 1);
                    assertEquals(3, server.call("GET", "/queues/orders").integer("dead"));

                    server.call("POST", "/queues/held/enqueue", "{'messages':[{'body':'7'}]}")
                            .is(201);
                    server.call("POST", "/queues/held/redrive", "{'to':'orders'}")
                            .is(200);
                    awaitAcks(server, 2);
                    JsonNode invoices = server.call("GET", "/queues/invoices/messages")
                            .is(200)
                            .body();
                    assertEquals(List.of("invoice for 7"), invoices.findValuesAsString("body"));
                    assertEquals(List.of(), invoices.findValues("token"), "a receiver that fences would drop invoices");
                    program.terminate();
                    assertEquals(0, program.await(PATIENCE));
                }
                server.call("DELETE", "/queues/orders");
                server.call("DELETE", "/queues/invoices");
            }
        }
    }

    /** Starts a worker whose first server loses the answer to an acquire. Then it goes to the server with this index. */
    private Program start(List<String> worker, ServerProcesses servers, int next) throws IOException {
        List<String> command = new ArrayList<>(worker);
        command.add(proxyThatLosesGrants(servers.node(2)));
        for (int i = 0; i < ServerProcesses.COUNT; i++) {
            command.add(servers.node((next + i) % ServerProcesses.COUNT).url());
        }
        Program program = Program.startCommand(command, Map.of());
        started.add(program);
        return program;
    }

    private String proxyThatLosesGrants(ApiCaller server) throws IOException {
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        ExecutorService threads = Executors.newCachedThreadPool();
        proxy.setExecutor(threads);
        proxy.createContext("/", exchange -> forward(exchange, server));
        proxy.start();
        started.add(() -> proxy.stop(0));
        started.add(threads::shutdownNow);
        return "http://127.0.0.1:" + proxy.getAddress().getPort();
    }

    private static void forward(HttpExchange exchange, ApiCaller server) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            String target = exchange.getRequestURI().toString();
            String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
            ApiCaller.Answer answer = server.call(
                    exchange.getRequestMethod(), target, body.isEmpty() ? null : body, "Idempotency-Key", key);
            if (!target.contains("/acquire")) {
                byte[] bytes = answer.response().body().getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(answer.status(), bytes.length == 0 ? -1 : bytes.length);
                exchange.getResponseBody().write(bytes);
            }
        }
    }

    private static void awaitLock(Program worker, ApiCaller observer) throws InterruptedException {
        String said = worker.awaitLine(line -> line.startsWith("working"), PATIENCE);
        JsonNode holder =
                observer.call("GET", "/locks/invoicing").is(200).body().at("/holders/0");
        assertEquals("working with token " + holder.path("token"), said);
        assertEquals(1, holder.path("holds").asInt(), "a repetition without its key takes the lock twice");
    }

    private static void workWhileKilling(ServerProcesses servers, int killed) throws InterruptedException {
        ApiCaller observer = servers.node(2);
        List<String> orders = IntStream.range(0, ORDERS)
                .mapToObj(i -> "order " + killed + "-" + i)
                .toList();
        String messages =
                orders.stream().map(order -> "{'body':'" + order + "'}").collect(Collectors.joining(","));
        observer.call("POST", "/queues/orders/enqueue", "{'messages':[" + messages + "]}")
                .is(201);
        awaitAcks(observer, killed * ORDERS + 1);
        servers.kill(killed);
        awaitAcks(observer, (killed + 1) * ORDERS);
        List<String> invoices = observer.call("GET", "/queues/invoices/messages?limit=1000")
                .is(200)
                .body()
                .findValuesAsString("body");
        assertEquals((killed + 1) * ORDERS, invoices.size());
        orders.forEach(order -> assertTrue(invoices.contains("invoice for " + order), order));
    }

    private static void awaitAcks(ApiCaller observer, int count) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (observer.call("GET", "/queues/orders").integer("acked") < count) {
            assertTrue(System.nanoTime() - end < 0, "the orders were not handled");
            Thread.sleep(20);
        }
    }

    private static void assertStops(Program worker, String reason) throws InterruptedException {
        assertEquals(LOST, worker.await(PATIENCE), () -> worker.out() + " " + worker.err());
        assertTrue(worker.out().contains("stopped: " + reason), () -> worker.out() + " " + worker.err());
    }
}
