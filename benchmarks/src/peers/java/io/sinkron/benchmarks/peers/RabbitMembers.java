package io.sinkron.benchmarks.peers;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.sinkron.benchmarks.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Three processes of the {@code rabbitmq-server} on the path, which all contenders share. They end with the JVM. */
@NullMarked
final class RabbitMembers {
    private static final int COUNT = 3;
    private static final String HOST = "127.0.0.1";

    /** Busy waiting would take the processors from the other servers. */
    private static final String ERLANG_OPTIONS =
            "+sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}";

    private static @Nullable RabbitMembers started;

    /** The ports for clients, those between the servers, and the one of Erlang's name server. */
    private final List<Integer> ports = LoopbackCluster.freePorts(2 * COUNT + 1);

    private final Path directory = Files.createTempDirectory("rabbitmq");

    private RabbitMembers() throws IOException, InterruptedException {
        Path cookie = Files.writeString(directory.resolve(".erlang.cookie"), UUID.randomUUID().toString());
        Files.setPosixFilePermissions(cookie, PosixFilePermissions.fromString("r--------"));
        Files.writeString(directory.resolve("plugins"), "[].");
        start("epmd", "", Map.of());
        List<Process> servers = new ArrayList<>();
        for (int i = 0; i < COUNT; i++) {
            servers.add(startServer(i));
        }
        for (int i = 0; i < COUNT; i++) {
            Path log = directory.resolve("rabbitmq-server-" + i + ".log");
            while (!Files.readString(log).contains("Server startup complete")) {
                if (!servers.get(i).isAlive()) {
                    throw new IOException("RabbitMQ did not start: " + Files.readString(log));
                }
                Thread.sleep(200);
            }
        }
    }

    static synchronized RabbitMembers shared() throws IOException, InterruptedException {
        if (started == null) {
            started = new RabbitMembers();
        }
        return started;
    }

    private Process startServer(int number) throws IOException {
        List<String> settings = new ArrayList<>(List.of(
                "listeners.tcp.default = " + HOST + ":" + ports.get(number),
                "cluster_formation.peer_discovery_backend = classic_config",
                // The default of 32 would throttle the senders.
                "quorum_queue.commands_soft_limit = 512"));
        for (int i = 0; i < COUNT; i++) {
            settings.add("cluster_formation.classic_config.nodes." + i + " = r" + i + "@localhost");
        }
        Path file = Files.write(directory.resolve("r" + number + ".conf"), settings);
        return start(
                "rabbitmq-server",
                "-" + number,
                Map.of(
                        "RABBITMQ_NODENAME", "r" + number + "@localhost",
                        "RABBITMQ_DIST_PORT", ports.get(COUNT + number).toString(),
                        "RABBITMQ_CONFIG_FILE", file.toString(),
                        "RABBITMQ_ENABLED_PLUGINS_FILE", directory.resolve("plugins").toString(),
                        "RABBITMQ_MNESIA_BASE", directory.resolve("r" + number).toString(),
                        "RABBITMQ_LOG_BASE", directory.toString(),
                        "RABBITMQ_LOGS", "-",
                        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", ERLANG_OPTIONS));
    }

    private Process start(String program, String logSuffix, Map<String, String> variables) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(program)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(program + logSuffix + ".log").toFile());
        builder.environment().putAll(variables);
        builder.environment()
                .putAll(Map.of("HOME", directory.toString(), "LANG", "C.UTF-8", "ERL_EPMD_ADDRESS", HOST, "ERL_EPMD_PORT", ports.getLast().toString()));
        return builder.start();
    }

    /** Opens a connection to one of the servers. */
    Connection connect(int server) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(HOST);
        factory.setPort(ports.get(server));
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }
}
