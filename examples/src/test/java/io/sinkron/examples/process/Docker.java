package io.sinkron.examples.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.DockerFiles;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Does with processes on loopback what the manual's {@code docker} commands do with the image and the Compose file.
 *
 * <p>Each container has its own folder and free ports. {@link #OUTSIDE} stands for a container's network interface, so a
 * published port doesn't reach a process that listens on 127.0.0.1 only. The services' names are in a hosts file that
 * only the containers have.
 */
final class Docker implements AutoCloseable {
    static final String OUTSIDE = "127.0.0.2";

    /** The container of {@code docker run}. */
    static final String SINGLE = "single";

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String REDIS = "redis";
    private static final List<String> MEMBERS = List.of("n1", "n2", "n3");
    private static final Pattern ADDRESS = Pattern.compile("([\\w.]+):(7401|8081|6379)\\b");
    private static final Pattern MOUNT = Pattern.compile("(?<=^|=)(/var/lib/sinkron|/tmp|/data)");

    private final Path folder;
    private final JsonNode services = DockerFiles.compose().get("services");
    private final Map<String, Program> running = new TreeMap<>();
    private final Deque<Integer> free = new ArrayDeque<>(LocalNodes.freePorts(10));
    private final Map<String, Integer> ports = new HashMap<>();

    /** The addresses that lead to each published port of the host, such as {@code 127.0.0.1:7402}. */
    private final Map<String, String> published = new HashMap<>();

    private String output = "";

    Docker(Path folder) throws IOException {
        this.folder = folder;
        Files.writeString(
                folder.resolve("hosts"), "127.0.0.1 localhost\n" + OUTSIDE + " " + String.join(" ", MEMBERS) + "\n");
    }

    /** Returns where an address of the host leads. Fails if it isn't published. */
    String published(String address) {
        assertTrue(published.containsKey(address), () -> address + " is not among " + published.keySet());
        return published.get(address);
    }

    Program container(String name) {
        return running.get(name);
    }

    /** Returns what the last {@code sinkron} command has printed. */
    String output() {
        return output;
    }

    /** Performs the lines of a recipe. */
    void play(String recipe) throws Exception {
        for (String line : recipe.replace("\\\n", "").strip().lines().toList()) {
            List<String> words = new ArrayList<>(List.of(line.split(" +", -1)));
            if (line.startsWith("docker run ")) {
                run(words.subList(2, words.size()));
            } else if (line.startsWith("docker compose ")) {
                compose(words.get(2), words.subList(3, words.size()));
            } else {
                assertEquals("cd examples/docker", line);
            }
        }
    }

    private void run(List<String> words) throws IOException {
        while (words.get(0).startsWith("-")) {
            switch (words.remove(0)) {
                case "--rm" -> {}
                case "-p" -> publish(SINGLE, words.remove(0));
                case "-v" -> assertTrue(words.remove(0).endsWith(":/var/lib/sinkron"));
                default -> throw new AssertionError("an unknown option before " + words);
            }
        }
        assertEquals(DockerFiles.compose().at("/x-node/image").asString(), words.remove(0));
        start(SINGLE, words);
    }

    private void publish(String container, String mapping) {
        String[] parts = mapping.split(":", -1);
        assertEquals("127.0.0.1", parts[0], mapping);
        published.put(parts[0] + ":" + parts[1], OUTSIDE + ":" + port(container, parts[2]));
    }

    private void compose(String verb, List<String> words) throws Exception {
        List<String> options = new ArrayList<>();
        while (!words.isEmpty() && words.get(0).startsWith("-")) {
            options.add(words.remove(0));
            if (options.get(options.size() - 1).equals("--entrypoint")) {
                words.add(1, words.remove(0)); // behind the service, as the first word of the command
            }
        }
        assertFalse(
                (words.contains("<") || words.contains(">")) && !options.contains("-T"),
                "a terminal would change the bytes");
        switch (verb) {
            case "up" -> {
                assertTrue(options.contains("--wait"));
                up(words.isEmpty() ? MEMBERS : List.of());
            }
            case "down" -> down(options.contains("--volumes"));
            case "exec" -> {
                assertTrue(running.containsKey(words.get(0)));
                execute(words.remove(0), words);
            }
            case "run" -> {
                assertTrue(options.contains("--no-deps") && running.isEmpty());
                String service = words.remove(0);
                if (!service.equals(REDIS) && !options.contains("--entrypoint")) {
                    words.add(0, "sinkron");
                }
                execute(service, words);
            }
            default -> throw new AssertionError("docker compose " + verb);
        }
    }

    private void up(List<String> members) throws Exception {
        if (!running.containsKey(REDIS)) {
            List<String> command = new ArrayList<>();
            services.at("/redis/command").forEach(word -> command.add(word.asString()));
            command.set(0, Tools.required(command.get(0)));
            command.addAll(List.of("--bind", OUTSIDE, "--protected-mode", "no", "--dir", local(REDIS, "/data")));
            command.addAll(List.of("--port", port(REDIS, "6379")));
            running.put(REDIS, Program.startCommand(command, Map.of()));
            running.get(REDIS).awaitLine(line -> line.contains("Ready to accept connections"), PATIENCE);
        }
        for (String member : members) {
            DockerFiles.ports(services.get(member), Map.of()).forEach(mapping -> publish(member, mapping));
            start(member, List.of("server"));
        }
        for (String member : members) {
            awaitHealthy(member);
        }
    }

    private void down(boolean withVolumes) throws Exception {
        for (Program program : running.values()) {
            program.kill();
        }
        running.clear();
        if (withVolumes) {
            delete(folder.resolve("containers"));
        }
    }

    private static void delete(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private void start(String container, List<String> arguments) throws IOException {
        List<String> code = new ArrayList<>(List.of("-Djdk.net.hosts.file=" + folder.resolve("hosts")));
        code.addAll(Program.PRESENT);
        Map<String, String> environment = environment(container);
        assertTrue(
                !arguments.contains("server")
                        || arguments.contains("--insecure")
                        || "true".equals(environment.get("SINKRON_INSECURE")),
                "a real container's address is not loopback, so the server would refuse to start");
        environment.put("SINKRON_HTTP_PORT", "0"); // for the demo, whose three ports would follow each other
        String[] words = arguments.stream().map(word -> local(container, word)).toArray(String[]::new);
        running.put(container, Program.start(List.of(), code, environment, words));
    }

    /** Repeats the image's health check until it passes. */
    void awaitHealthy(String container) throws Exception {
        long end = System.nanoTime() + PATIENCE.toNanos();
        Program server = running.get(container);
        while (DockerFiles.startHealthCheck(OUTSIDE, port(container, "8081")).waitFor() != 0) {
            assertTrue(System.nanoTime() - end < 0, () -> container + " is unhealthy: " + server.out() + server.err());
            Thread.sleep(200);
        }
    }

    private void execute(String container, List<String> words) throws Exception {
        List<String> command = new ArrayList<>(
                words.stream().map(word -> local(container, word)).toList());
        if (command.get(0).equals("sinkron")) {
            Map<String, String> environment = environment(container);
            environment.put("SINKRON_URL", OUTSIDE + ":" + port(container, "8081")); // in a container, the default
            ByteArrayOutputStream printed = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(printed, true, UTF_8);
            int status = Cli.run(command.stream().skip(1).toArray(String[]::new), environment, out, out);
            output = printed.toString(UTF_8);
            assertEquals(0, status, () -> words + ": " + output);
            return;
        }
        if (command.get(0).equals("redis-cli")) {
            command.addAll(1, List.of("-h", OUTSIDE, "-p", port(REDIS, "6379")));
        }
        // The shell performs the redirections, to and from the user's files.
        Path errors = folder.resolve("errors");
        Process shell = new ProcessBuilder("sh", "-c", String.join(" ", command))
                .directory(folder.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(errors.toFile())
                .start();
        assertTrue(shell.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS));
        assertEquals(0, shell.exitValue(), words + ": " + Files.readString(errors));
    }

    private Map<String, String> environment(String container) throws IOException {
        Map<String, String> variables = new HashMap<>(DockerFiles.environment());
        variables.remove("PATH");
        if (!container.equals(SINGLE)) {
            // The YAML parser doesn't merge anchors.
            Stream.of(DockerFiles.compose().get("x-environment"), services.at("/" + container + "/environment"))
                    .flatMap(map -> map.properties().stream())
                    .filter(variable -> variable.getKey().startsWith("SINKRON_"))
                    .forEach(variable ->
                            variables.put(variable.getKey(), variable.getValue().asString()));
        }
        variables.replaceAll((name, value) -> local(container, value));
        return variables;
    }

    /** Replaces the addresses and mounts in a text, as a container sees them. */
    private String local(String container, String text) {
        String addressed = ADDRESS.matcher(text).replaceAll(found -> {
            String host = found.group(1);
            String port = port(services.has(host) ? host : container, found.group(2));
            return (host.equals(REDIS) ? OUTSIDE : host) + ":" + port;
        });
        return MOUNT.matcher(addressed.replace("0.0.0.0", OUTSIDE)).replaceAll(found -> {
            Path mount = folder.resolve("containers").resolve(container + found.group());
            assertTrue(Files.isDirectory(mount) || mount.toFile().mkdirs());
            return mount.toString();
        });
    }

    private String port(String container, String port) {
        return ports.computeIfAbsent(container + ":" + port, unknown -> free.remove())
                .toString();
    }

    @Override
    public void close() {
        running.values().forEach(Program::close);
    }
}
