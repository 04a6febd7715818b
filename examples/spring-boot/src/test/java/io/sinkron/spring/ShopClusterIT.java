package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Keytool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members and a client from the shop's fat jar, with its own profiles. */
@Tag("slow")
class ShopClusterIT {
    @TempDir
    private Path directory;

    private final List<String> addresses = new ArrayList<>();
    private final List<Child> all = new ArrayList<>();
    private final List<Child> running = new ArrayList<>();
    private final Set<String> ordered = new TreeSet<>();
    private List<Path> tls;
    private int price;

    @BeforeEach
    void createCertificate() throws Exception {
        Keytool keytool = new Keytool(directory);
        keytool.authority("ca");
        keytool.node("all", "CN=all", "ca", "-ext", "san=uri:sinkron://sinkron/member");
        tls = keytool.files("all", "ca");
    }

    @AfterEach
    void killAll() {
        all.forEach(Child::close);
    }

    private Child start(String... properties) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "-cp",
                ShopIT.JAR,
                "-Dloader.path=target/test-classes",
                "-Dloader.main=" + ShopInstance.class.getName(),
                "org.springframework.boot.loader.launch.PropertiesLauncher",
                "--database=" + directory.resolve("price"),
                "--sinkron.tls.certificate=" + tls.get(0),
                "--sinkron.tls.key=" + tls.get(1),
                "--sinkron.tls.authority=" + tls.get(2),
                "--sinkron.ready-timeout=4m",
                "--sinkron.lock-time-to-live=15s",
                "--sinkron.queues.orders.max-deliveries=0",
                "--sinkron.caches.products.type=" + ShopInstance.Product.class.getName()));
        arguments.addAll(List.of(properties));
        Child child = Child.java(arguments.toArray(String[]::new));
        all.add(child);
        running.add(child);
        return child;
    }

    private Child member(int number) throws IOException {
        return start(
                "--spring.profiles.active=members",
                "--HOSTNAME=shop-" + number,
                "--sinkron.members=shop-0=%s,shop-1=%s,shop-2=%s".formatted(addresses.toArray()),
                "--sinkron.bind=" + addresses.get(number % addresses.size()), // a client ignores it
                "--sinkron.data-directory=" + directory.resolve("shop-" + number));
    }

    private List<String> said(String words) {
        return all.stream().flatMap(child -> child.said(words).stream()).toList();
    }

    /** Each instance takes orders and changes the price; after each change, every instance reads the new one. */
    private void trade() throws IOException {
        int ticks = said("TICK").size();
        for (Child seller : running) {
            for (int i = 0; i < 10; i++) {
                String order = "o-" + ordered.size() + ";";
                ordered.add(order);
                seller.tell("order " + order);
            }
            String cents = ++price + ";";
            seller.tell("reprice " + cents);
            seller.await("DONE reprice " + cents);
            for (Child reader : running) {
                reader.tell("read " + cents);
                assertEquals(String.valueOf(price), reader.await("DONE read " + cents), reader::toString);
            }
        }
        Apps.await("the job has run", () -> said("TICK").size() > ticks);
    }

    /** Returns when the instance is in the middle of an order, which it holds until it stops. */
    private void keepBusy(Child instance) throws IOException {
        String order = "held-" + ordered.size() + ";";
        instance.tell("hold " + order);
        instance.await("DONE hold " + order);
        for (int i = 0; instance.said("HOLDING").isEmpty(); i++) {
            assertTrue(i < 10_000, instance::toString);
            ordered.add(i + order);
            instance.tell("order " + i + order);
            instance.await("DONE order " + i + order);
        }
    }

    @Test
    void everyOrderIsShippedNoTickRunsTwiceAndNoReadIsStale() throws Exception {
        Files.writeString(directory.resolve("price"), "0");
        for (int i = 0; i < 3; i++) {
            addresses.add("127.0.0.1:" + FreePorts.next());
        }
        Child killed = member(0);
        Child stopped = member(1);
        member(2);
        Child client = start("--spring.profiles.active=client", "--sinkron.servers=" + String.join(",", addresses));
        running.forEach(instance -> instance.await("READY"));
        assertEquals("client", client.await("READY"));
        trade();

        keepBusy(killed);
        killed.close();
        running.remove(killed);
        trade();
        member(0).await("READY");

        keepBusy(stopped);
        stopped.stopInOrder();
        running.remove(stopped);
        assertTrue(stopped.said("SHIPPED").contains(stopped.await("HOLDING")), stopped::toString);
        trade();

        Apps.await("every order is shipped", () -> Set.copyOf(said("SHIPPED")).equals(ordered));
        List<String> ticks = said("TICK");
        assertEquals(ticks.stream().distinct().toList(), ticks);
    }
}
