package io.sinkron.examples.orders;

import static io.sinkron.examples.testkit.Eventually.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.Program;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The service of the manual's page on production does what the page says, as a process that is stopped and killed. */
@Tag("slow")
@Timeout(240)
class OrderServiceTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String BEGUN = "invoicing ";

    @TempDir
    private Path folder;

    @Test
    void everyOrderGetsOneInvoiceThroughAStopAndAKill() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = member(address, "n1")) {
            MessageQueue<String> orders = member.queue("orders", Codec.utf8());
            Map<String, String> invoices = new HashMap<>();
            for (int cents = 1; cents <= 40; cents++) {
                orders.send(order("o-" + cents, cents));
                invoices.put("o-" + cents, cents + " EUR");
            }
            orders.send("{\"id\":\"newer\",\"customer\":\"ben\",\"cents\":7,\"currency\":\"CHF\",\"voucher\":\"x\"}");
            invoices.put("newer", "7 CHF");
            Set<String> wrong =
                    Set.of("no JSON", order("free", 0), order("../o-1", 5), "{\"customer\":\"cleo\",\"cents\":5}");
            wrong.forEach(orders::send);

            try (Program stopped = start(address)) {
                stopped.awaitLine(line -> line.startsWith(BEGUN), PATIENCE);
                stopped.terminate();
                assertEquals(128 + 15, stopped.await(PATIENCE), stopped.err()::toString);
                List<String> begun = lines(stopped, BEGUN);
                assertEquals(new HashSet<>(begun), written().keySet(), "SIGTERM lets running handlers finish");
                assertEquals(begun.size(), orders.stats().acked());
                assertEquals(0, orders.stats().inFlight());
            }
            try (Program killed = start(address)) {
                killed.awaitLine(line -> line.startsWith(BEGUN), PATIENCE);
                killed.kill();
            }
            try (Program first = start(address);
                    Program second = start(address)) {
                MessageQueue<String> failed = member.queue("orders-failed", Codec.utf8());
                Set<String> dead = new HashSet<>();
                while (dead.size() < wrong.size() || orders.stats().acked() < invoices.size()) {
                    failed.receive(2, Duration.ofMillis(200)).forEach(letter -> dead.add(letter.value()));
                }
                assertEquals(wrong, dead);
                assertEquals(invoices, written());

                List<String> reports = Stream.of(first, second)
                        .flatMap(copy -> lines(copy, "report for ").stream())
                        .map(report -> report.substring(0, report.indexOf(": ")))
                        .toList();
                assertFalse(reports.isEmpty());
                assertEquals(reports.stream().distinct().toList(), reports, "one copy writes each report");
            }
        }
    }

    @Test
    void aRedrivenOrderGetsNoSecondInvoice() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = member(address, "n1");
                Program service = start(address)) {
            MessageQueue<String> orders = member.queue("orders", Codec.utf8());
            orders.send(order("o-1", 5));
            await("the order is handled", () -> orders.stats().acked() == 1);
            // This is what remains of an order whose handler wrote the invoice and then failed.
            member.queue("orders-failed", Codec.utf8()).send(order("o-1", 5));
            member.queues().redrive("orders-failed", "orders", 0);
            await("the order is handled again", () -> orders.stats().acked() == 2);
            assertEquals(1, written().size(), service.out()::toString);
        }
    }

    @Test
    void theServiceOutlivesAnOutageAndExitsWhenItsClusterIsReplaced() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Program service = start(address)) {
            for (String id : List.of("before", "after")) {
                try (Sinkron member = member(address, "n1")) {
                    member.queue("orders", Codec.utf8()).send(order(id, 5));
                    service.awaitLine((BEGUN + id)::equals, PATIENCE);
                }
            }
            try (Sinkron replacement = member(address, "another-disk")) {
                assertEquals(1, service.await(PATIENCE), replacement::toString);
                assertTrue(service.err().toString().contains("stopped unexpectedly"), service.err()::toString);
            }
        }
    }

    private Sinkron member(String address, String disk) throws IOException {
        Sinkron member = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .dataDirectory(folder.resolve(disk))
                .start();
        member.awaitReady(PATIENCE);
        return member;
    }

    private static String order(String id, int cents) {
        return "{\"id\":\"" + id + "\",\"customer\":\"anna\",\"cents\":" + cents + "}";
    }

    private Program start(String address) throws IOException {
        List<String> code = List.of("-cp", System.getProperty("java.class.path"), OrderService.class.getName());
        return Program.start(List.of(), code, Map.of(), address, folder.toString(), "PT1S");
    }

    /** Returns the rest of each line that the service has printed with this beginning. */
    private static List<String> lines(Program service, String beginning) {
        return service.out().stream()
                .filter(line -> line.startsWith(beginning))
                .map(line -> line.substring(beginning.length()))
                .toList();
    }

    private Map<String, String> written() throws IOException {
        Map<String, String> written = new HashMap<>();
        try (Stream<Path> files = Files.list(folder.resolve("invoices"))) {
            for (Path file : files.toList()) {
                written.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        return written;
    }
}
