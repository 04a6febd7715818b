package io.sinkron.examples.docs;

import static io.sinkron.examples.testkit.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of "Back up and restore" in backup.md, in the page's order, for a cluster that keeps its messages
 * and cache values in a real Redis. The cluster has one member and TLS, and the page's paths and addresses are replaced
 * by the test's own.
 */
@Tag("slow")
@Timeout(300)
class RestoreWithRedisTest {
    private static final String PAGE = "docs/backup.md";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path folder;

    private final List<Program> programs = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private LocalRedis redis;
    private String address;
    private String http;

    @BeforeEach
    void startRedisAndCreateCredentials() throws Exception {
        redis = LocalRedis.start();
        chooseAddresses();
        run("sinkron credentials " + folder + " --hosts 127.0.0.1");
        Files.createDirectories(folder.resolve("backup"));
    }

    @AfterEach
    void stop() throws Exception {
        for (Program program : programs) {
            program.kill();
        }
        if (redis != null) {
            redis.close();
        }
    }

    @Test
    void theRestoredClusterServesTheMessagesAndValuesInRedis() throws Exception {
        run("sinkron server --id n1 --peers n1=" + address + " --data-dir " + folder + "/old --token-file tokens"
                + " --tls-cert member.crt --tls-key member.key --tls-ca ca.crt");
        Program old = programs.getLast();
        try (Sinkron client = connect()) {
            payments(client).send("before the backup");
            save(cache(client, "stock"), "pears", "7", PutOptions.DEFAULT);
            save(cache(client, "settings"), "put", "kept", PutOptions.DEFAULT);
            save(cache(client, "settings"), "loaded", "outdated", PutOptions.DEFAULT.asLoaded());
            follow("### Take a backup", "### Restore a backup");
            payments(client).send("after the backup");
        }
        old.kill();

        chooseAddresses();
        follow("### Restore a backup", "## After a restore");

        try (Sinkron client = connect()) {
            follow("### You restored the cluster", "### You restored a database");
            List<String> received = new ArrayList<>();
            await("both messages have arrived", () -> {
                for (Delivery<String> delivery : payments(client).receive(10, Duration.ofSeconds(1))) {
                    received.add(delivery.value());
                    delivery.ack();
                }
                return received.size() >= 2;
            });
            assertEquals(List.of("before the backup", "after the backup"), received);
            assertEquals(Optional.empty(), cache(client, "stock").get("pears"));
            assertEquals(Optional.of("kept"), cache(client, "settings").get("put"));
            assertEquals(Optional.empty(), cache(client, "settings").get("loaded"));
        }
    }

    private void chooseAddresses() throws IOException {
        address = "127.0.0.1:" + FreePorts.next();
        http = "127.0.0.1:" + FreePorts.next();
    }

    /** Runs the page's commands between two headings. The outbox and the jobs are left to {@link RestoreGuideTest}. */
    private void follow(String heading, String nextHeading) throws Exception {
        List<String> commands = Manual.file(PAGE)
                .lines()
                .dropWhile(line -> !line.equals(heading))
                .takeWhile(line -> !line.equals(nextHeading))
                .map(String::strip)
                .filter(line -> line.matches("(sinkron (?!job )|redis-cli |cp |export ).*"))
                .toList();
        assertFalse(commands.isEmpty(), () -> "no commands under " + heading);
        for (String command : commands) {
            boolean lacksUrl = command.matches("sinkron (?!server |cluster restore |.* --url ).*");
            run((command + (lacksUrl ? " --url https://10.0.0.1:8081 --tls-ca ca.crt" : ""))
                    .replace("10.0.0.1:8081", http)
                    .replaceAll("SINKRON_PEERS=\\S+", "SINKRON_PEERS=n1=" + address)
                    .replace(" /backup/", " " + folder + "/backup/")
                    .replace(" /var/lib/sinkron/", " " + folder + "/"));
        }
    }

    private void run(String command) throws Exception {
        String[] words = command.replaceAll("(--tls-\\w+|--token-file) ", "$0" + folder + "/")
                .split(" +", -1);
        String[] arguments = Arrays.copyOfRange(words, 1, words.length);
        switch (words[0]) {
            case "export" -> {
                for (String assignment : arguments) {
                    String[] parts = assignment.split("=", 2);
                    environment.put(parts[0], parts[1]);
                }
            }
            case "redis-cli" -> redis.command(String.join(" ", arguments));
            case "cp" -> assertSucceeds(Program.startCommand(List.of(words), Map.of()));
            default -> {
                Map<String, String> variables = new HashMap<>(environment);
                variables.putAll(Map.of("SINKRON_REDIS", redis.uri(), "SINKRON_HTTP", http));
                if (arguments[0].equals("server")) {
                    programs.add(Program.start(variables, arguments));
                    awaitReady(programs.getLast());
                } else {
                    call(arguments, variables);
                }
            }
        }
    }

    /** Runs a command in this JVM, because each new one needs about a second to set up TLS. */
    private static void call(String[] arguments, Map<String, String> variables) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(output, true, UTF_8);
        assertEquals(0, Cli.run(arguments, variables, printer, printer), () -> output.toString(UTF_8));
        if (arguments[1].equals("backup")) {
            String said = output.toString(UTF_8);
            assertTrue(said.contains("\nnot included: the messages and cache entries in Redis"), said);
        }
    }

    private static void awaitReady(Program server) throws InterruptedException {
        server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
    }

    private static void assertSucceeds(Program program) throws InterruptedException {
        assertEquals(0, program.await(PATIENCE), () -> program.err().toString());
    }

    private Sinkron connect() throws IOException {
        TlsOptions tls =
                new TlsOptions(folder.resolve("client.crt"), folder.resolve("client.key"), folder.resolve("ca.crt"));
        Sinkron client = Sinkron.client()
                .servers(List.of(address))
                .transport(NettyTransport.create(tls))
                .start();
        try {
            client.awaitReady(PATIENCE);
            return client;
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    private static void save(CoherentCache<String, String> cache, String key, String value, PutOptions how) {
        cache.putAsync(key, value, how.durable(Durability.WRITE_THROUGH), CallOptions.DEFAULT.within(PATIENCE))
                .join();
    }

    private static MessageQueue<String> payments(Sinkron client) {
        return client.queue("payments", Codec.utf8());
    }

    private static CoherentCache<String, String> cache(Sinkron client, String name) {
        return client.cache(name, Codec.utf8(), Codec.utf8());
    }
}
