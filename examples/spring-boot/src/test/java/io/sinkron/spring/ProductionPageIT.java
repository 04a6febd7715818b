package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/spring-production.md} in a shell, with TLS and PostgreSQL, and then kills the instance that holds
 * the lock. The page's machines become ports of loopback.
 */
@Tag("slow")
@Timeout(400)
class ProductionPageIT {
    private static final String PAGE = "docs/spring-production.md";
    private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.\\d:\\d+");

    /** With {@code -Pslow -T2}, the server's module is built beside this one, and writes this file before its tests. */
    private static final Path SERVER_LIBRARIES = Manual.ROOT.resolve("examples/target/classpath.txt");

    /** The sample {@code checkout} has the page's dependencies, and these libraries of JPA. */
    private static final Pattern OF_JPA =
            Pattern.compile("jpa|hibernate|persistence-api|spring-orm|data-commons|aspect");

    private final Map<String, Integer> ports = new HashMap<>();
    private final List<Child> processes = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void killAll() {
        processes.forEach(Child::close);
    }

    @Test
    void twoInstancesSellEachOrderOnceAndOneOutlastsTheOthersCrash() throws Exception {
        assumeTrue(
                Files.exists(SERVER_LIBRARIES), "needs the server's classes; build the whole project with -Pslow -T2");
        startServers();
        Postgres database = Postgres.database();
        database.execute(Manual.file("examples/outbox/src/main/resources/io/sinkron/outbox/schema-postgresql.sql"));
        database.execute(Manual.block(PAGE, "CREATE TABLE"));
        buildTheShop();
        Map<String, Child> shops = Map.of("4", startShop("4", database), "5", startShop("5", database));
        for (Child shop : shops.values()) {
            await("the shop has started or failed", () -> shop.toString().matches("(?s).*(Started Shop|ERROR).*"));
            assertTrue(shop.toString().contains("Started Shop"), shop::toString);
            shop.assertNoStarterWarning();
        }

        String calls = Manual.block(PAGE, "curl");
        String order = calls.lines().findFirst().orElseThrow();
        String price = calls.lines().toList().getLast();
        assertEquals("250", run(price));
        database.execute("UPDATE product SET cents = 1");
        assertEquals("250", run(price), "a hit");
        assertEquals("300", run(calls));
        awaitSold(database, 1);

        String survivor;
        try (Connection blocker = database.connect();
                Statement statement = blocker.createStatement()) {
            blocker.setAutoCommit(false);
            statement.execute("SELECT * FROM product FOR UPDATE");
            run(order.replace("o-1", "o-2"));
            String blocked = "SELECT application_name FROM pg_stat_activity"
                    + " WHERE wait_event_type = 'Lock' AND query LIKE 'UPDATE product SET lock_token%'";
            await("a listener has the lock", () -> !database.column(blocked).isEmpty());
            String holder = database.column(blocked).getFirst();
            survivor = holder.equals("4") ? "5" : "4";
            shops.get(holder).close();
        }
        for (int id = 3; id <= 10; id++) {
            run(order.replace("o-1", "o-" + id).replace("10.0.0.4", "10.0.0." + survivor));
        }
        awaitSold(database, 10);

        Child shop = shops.get(survivor);
        assertFalse(shop.toString().contains("LockTimeoutException"), shop::toString);
        assertEquals(90, database.number("SELECT pieces FROM product"));
        assertEquals(10, database.number("SELECT count(*) FROM sinkron_outbox"));
        assertTrue(database.number("SELECT count(*) FROM report") > 0);
        assertEquals(
                database.number("SELECT count(*) FROM report"),
                database.number("SELECT count(DISTINCT floor(extract(epoch FROM written_at))) FROM report"));
    }

    private void startServers() throws Exception {
        run(Manual.block(PAGE, "sinkron credentials"));
        for (int i = 1; i <= 3; i++) {
            start("exec "
                    + Manual.block(PAGE, "sinkron server")
                            .replace("--id n1", "--id n" + i)
                            .replace("--data-dir data", "--data-dir data" + i)
                            .replace("0.0.0.0:8081", "10.0.0." + i + ":8081"));
        }
    }

    private void buildTheShop() throws IOException {
        List<String> libraries = Stream.of(Files.readString(Path.of("target/it/checkout/target/classpath.txt"))
                        .split(File.pathSeparator, -1))
                .filter(entry -> !OF_JPA.matcher(new File(entry).getName()).find())
                .toList();
        Path classes = Files.createDirectory(directory.resolve("classes"));
        Files.writeString(classes.resolve("application.yaml"), local(Manual.block(PAGE, "lock-time-to-live")));
        Path source = Files.writeString(directory.resolve("ShopApplication.java"), Manual.block(PAGE, "class Orders"));
        String path = String.join(File.pathSeparator, libraries);
        String[] options = {"-proc:none", "-parameters", "-cp", path, "-d", classes.toString(), source.toString()};
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, options));

        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.put(Attributes.Name.MAIN_CLASS, "com.example.shop.ShopApplication");
        attributes.put(
                Attributes.Name.CLASS_PATH,
                Stream.concat(Stream.of(classes), libraries.stream().map(Path::of))
                        .map(entry -> entry.toUri().toString())
                        .collect(Collectors.joining(" ")));
        new JarOutputStream(Files.newOutputStream(directory.resolve("shop.jar")), manifest).close();
    }

    private Child startShop(String machine, Postgres database) throws IOException {
        return start("exec %s --server.address=127.0.0.1 --server.port=%d '--spring.datasource.url=%s'"
                .formatted(
                        Manual.block(PAGE, "shop.jar").strip(),
                        port("10.0.0." + machine + ":8080"),
                        database.url() + "&ApplicationName=" + machine));
    }

    private void awaitSold(Postgres database, int orders) throws InterruptedException {
        await(
                orders + " orders are sold",
                () -> database.number("SELECT count(*) FROM orders WHERE state = 'sold'") == orders);
    }

    /** Polls slowly, because each query starts a process of PostgreSQL. */
    private void await(String what, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, () -> "waited in vain until " + what + ":\n" + processes);
            Thread.sleep(200);
        }
    }

    private int port(String address) {
        return ports.computeIfAbsent(address, _ -> {
            try {
                return FreePorts.next();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private String local(String text) {
        return ADDRESS.matcher(text).replaceAll(found -> "127.0.0.1:" + port(found.group()));
    }

    private Child start(String script) throws IOException {
        String java = "'%s' -Xmx192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "
                .formatted(Path.of(System.getProperty("java.home"), "bin", "java"));
        String commands = local(script)
                .replace("exec java ", "exec " + java)
                .replaceAll("(?m)^(exec )?sinkron ", "$1" + java + "-cp \"\\$1\" io.sinkron.examples.Main ");
        String server =
                SERVER_LIBRARIES.resolveSibling("classes") + File.pathSeparator + Files.readString(SERVER_LIBRARIES);
        Child child = new Child(List.of("sh", "-ec", "cd \"$0\"\n" + commands, directory.toString(), server));
        processes.add(child);
        return child;
    }

    private String run(String script) throws Exception {
        Child child = start(script);
        assertEquals(0, child.exitStatus(), child::toString);
        return child.toString();
    }
}
