package io.sinkron.examples.orders;

import io.sinkron.Codec;
import io.sinkron.CodecException;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes an invoice for each order of a queue, and a report on a schedule. Run as many instances as you like; a folder
 * that they share stands for their database. {@code docs/production.md} explains each part.
 *
 * <pre>
 * java -cp sinkron.jar io.sinkron.examples.orders.OrderService 127.0.0.1:7401 shop-data PT1H
 * </pre>
 */
@NullMarked
public final class OrderService {
    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .build();

    /** The sender chooses the id. The field {@code currency} was added later, so older senders omit it. */
    record Order(
            String id,
            String customer,
            long cents,
            @Nullable String currency) {
        Order {
            currency = currency == null ? "EUR" : currency;
        }
    }

    private final Path folder;
    private final CoherentCache<String, Order> recentOrders;

    private OrderService(Sinkron node, Path folder) throws IOException {
        this.folder = folder;
        Files.createDirectories(folder.resolve("invoices"));
        recentOrders = node.cache(CacheConfig.builder("recent-orders", Codec.utf8(), json("order", Order.class))
                .maxStoredBytes(16 << 20)
                .timeToLive(Duration.ofDays(1))
                .build());
    }

    private static <T> Codec<T> json(String id, Class<T> type) {
        return Codec.of(id, JSON::writeValueAsBytes, bytes -> JSON.readValue(bytes, type));
    }

    /** Takes the members' addresses, the shared folder, and the time between two reports. */
    public static void main(String[] args) throws IOException {
        if (args.length != 3) {
            System.err.println("Usage: OrderService HOST:PORT,... FOLDER REPORT_PERIOD (such as PT1H)");
            System.exit(2);
        }
        Duration reportPeriod = Duration.parse(args[2]);
        Sinkron node = Sinkron.client()
                .servers(args[0])
                .lockTimeToLive(Duration.ofSeconds(10))
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        node.awaitReady(Duration.ofMinutes(1));
        OrderService service = new OrderService(node, Path.of(args[1]));

        MessageQueue<Order> orders = node.queue("orders", json("order", Order.class));
        orders.reconfigure(settings -> settings.deadLetterQueue("orders-failed"));
        orders.reconfigure(settings -> settings.maxBytes(64 << 20));
        node.queue("orders-failed", Codec.bytes()).reconfigure(settings -> settings.maxBytes(16 << 20));
        orders.subscribe(service::invoice, ConsumerOptions.defaults().concurrency(4));

        node.locks().schedule("report", Schedule.every(reportPeriod), (due, lock) -> service.report(due));

        try {
            node.whenStopped().join();
        } catch (CompletionException stopped) {
            System.err.println("The node has stopped unexpectedly: " + stopped.getCause());
            System.exit(1);
        }
    }

    private void invoice(Delivery<Order> delivery) throws IOException, InterruptedException {
        Order order;
        try {
            order = delivery.value();
        } catch (CodecException unreadable) {
            delivery.reject("an order must be JSON");
            return;
        }
        if (!isValid(order)) {
            delivery.reject("an order needs an id, a customer and an amount");
            return;
        }
        System.out.println("invoicing " + order.id());
        Thread.sleep(300); // stands for the call of a payment service
        // The sender's id names the file, so a second delivery writes no second invoice, even after a redrive.
        write(folder.resolve("invoices").resolve(order.id()), order.cents() + " " + order.currency());
        recentOrders.put(order.id(), order);
    }

    /** The id becomes a file's name, so it must not be a path. */
    private static boolean isValid(Order order) {
        return order.id() != null
                && order.id().matches("[\\w-]{1,64}")
                && order.customer() != null
                && order.cents() > 0;
    }

    private void report(Instant due) throws IOException {
        try (Stream<Path> invoices = Files.list(folder.resolve("invoices"))) {
            System.out.println("report for " + due + ": " + invoices.count() + " invoices");
        }
    }

    /** Writes the file atomically, so that it is never left half written, even if the process is killed. */
    private void write(Path file, String text) throws IOException {
        Path draft = Files.writeString(Files.createTempFile(folder, "draft", null), text);
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
