package io.sinkron.examples.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Does with server processes on loopback what the manual's {@code kubectl} commands do with the shipped StatefulSet.
 * A pod has the manifest's variables, with its own ports and folders in place of the pod's names and mounts.
 */
final class Kubectl implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int MAX_PODS = 5;
    private static final String MAINTENANCE = "maintenance";
    private static final Pattern POD_ADDRESS = Pattern.compile("sinkron-(\\d)\\.sinkron:7401");
    private static final Pattern APPLY = Pattern.compile("sed s/(\\w+)/(\\S+)/ (\\S+) \\| kubectl apply -f -");

    private final Path folder;
    private final List<Integer> ports = LocalNodes.freePorts(2 * MAX_PODS);
    private final Specification specification = new Specification();
    private Map<String, String> template = Map.of();
    private final TreeMap<Integer, Program> pods = new TreeMap<>();
    private JsonNode maintenance;

    Kubectl(Path folder) throws IOException {
        this.folder = folder;
    }

    /** Applies a manifest, and deletes the pods of the one before. */
    void apply(String manifest) throws Exception {
        JsonNode set = new YAMLMapper()
                        .readerFor(JsonNode.class)
                        .<JsonNode>readValues(Path.of("kubernetes", manifest).toFile())
                        .readAll()
                        .stream()
                        .filter(document -> document.get("kind").asText().equals("StatefulSet"))
                        .findFirst()
                        .orElseThrow();
        scale(0);
        template = variables(set.at("/spec/template/spec"));
        scale(set.at("/spec/replicas").asInt());
    }

    /** Returns the folder that pods mount as their secret. */
    Path secret() throws IOException {
        return Files.createDirectories(folder.resolve("secret"));
    }

    private static Map<String, String> variables(JsonNode pod) {
        Map<String, String> variables = new HashMap<>();
        pod.at("/containers/0/env")
                .forEach(each -> variables.put(
                        each.get("name").asText(), each.path("value").asText()));
        return variables;
    }

    ApiCaller api(int pod) {
        return new ApiCaller(specification, "http://127.0.0.1:" + ports.get(MAX_PODS + pod));
    }

    /** Returns the addresses that the headless service has. */
    String servers() {
        return local("sinkron-0.sinkron:7401,sinkron-1.sinkron:7401,sinkron-2.sinkron:7401", "");
    }

    Path volume(int pod) {
        return folder.resolve("data-sinkron-" + pod);
    }

    /** Ends a pod's process at once. It stays down, as one that fails at each start does. */
    void crash(int pod) throws InterruptedException {
        pods.get(pod).kill();
    }

    /** Performs one line of a recipe. */
    void run(String line) throws Exception {
        List<String> words = List.of(line.split(" ", -1));
        Matcher apply = APPLY.matcher(line);
        if (apply.matches()) {
            String manifest = Files.readString(Path.of("..", apply.group(3))).replace(apply.group(1), apply.group(2));
            maintenance = new YAMLMapper().readTree(manifest).get("spec");
            assertTrue(pods.isEmpty(), "a member has the volume");
            assertTrue(Files.exists(Path.of(local("/var/lib/sinkron", MAINTENANCE))), "the volume doesn't exist");
        } else if (line.startsWith("kubectl scale statefulset sinkron --replicas=")) {
            scale(Integer.parseInt(line.substring(line.indexOf('=') + 1)));
        } else if (line.startsWith("kubectl wait --for=delete pod -l app=sinkron ")) {
            assertTrue(pods.isEmpty());
        } else if (line.startsWith("kubectl wait --for=condition=Ready pod/")) {
            if (!words.get(3).endsWith(MAINTENANCE)) {
                awaitReady(ordinal(words.get(3)));
            }
        } else if (line.equals("kubectl rollout status statefulset sinkron")) {
            for (int pod : pods.keySet()) {
                awaitReady(pod);
            }
        } else if (line.startsWith("kubectl delete pvc ")) {
            for (String claim :
                    words.stream().filter(word -> word.startsWith("data-")).toList()) {
                delete(folder.resolve(claim));
            }
        } else if (line.equals("kubectl delete pod " + MAINTENANCE)) {
            maintenance = null;
        } else if (line.startsWith("kubectl delete pod ")) {
            restart(ordinal(words.get(3)));
        } else if (line.startsWith("kubectl set env statefulset sinkron ")) {
            String[] variable = words.get(5).split("=", 2);
            template.put(variable[0], variable[1]);
            for (int pod : List.copyOf(pods.descendingKeySet())) {
                restart(pod);
                awaitReady(pod);
            }
        } else if (line.startsWith("kubectl cp ")) {
            copy(place(words.get(2)), place(words.get(3)));
        } else {
            assertEquals(List.of("kubectl", "exec", words.get(2), "--"), words.subList(0, 4), line);
            exec(words.get(2), words.subList(4, words.size()));
        }
    }

    private static int ordinal(String pod) {
        return Integer.parseInt(pod.substring(pod.lastIndexOf('-') + 1));
    }

    private void scale(int replicas) throws Exception {
        pods.tailMap(replicas).values().forEach(Program::terminate);
        while (pods.size() > replicas) {
            pods.pollLastEntry().getValue().await(PATIENCE);
        }
        while (pods.size() < replicas) {
            start(pods.size());
        }
    }

    private void restart(int pod) throws Exception {
        pods.get(pod).terminate();
        pods.get(pod).await(PATIENCE);
        start(pod);
    }

    private void start(int pod) throws IOException {
        assertNull(maintenance, "the maintenance pod has a volume");
        Files.createDirectories(volume(pod));
        pods.put(pod, Program.start(environment("sinkron-" + pod), "server"));
    }

    private void awaitReady(int pod) throws InterruptedException {
        pods.get(pod).awaitLine(line -> line.startsWith("ready "), PATIENCE);
    }

    private Map<String, String> environment(String pod) {
        Map<String, String> variables = new HashMap<>(pod.equals(MAINTENANCE) ? variables(maintenance) : template);
        variables.replaceAll((name, value) -> name.equals("SINKRON_ID") && value.isEmpty() ? pod : local(value, pod));
        return variables;
    }

    /** Replaces the addresses and mounts in a text, as a pod sees them. */
    private String local(String text, String pod) {
        String claim = pod.equals(MAINTENANCE)
                ? maintenance.at("/volumes/0/persistentVolumeClaim/claimName").asText()
                : "data-" + pod;
        if (text.startsWith("0.0.0.0:")) {
            return "127.0.0.1:" + ports.get(ordinal(pod) + (text.endsWith(":8081") ? MAX_PODS : 0));
        } else if (text.startsWith("/var/lib/sinkron")) {
            return folder.resolve(claim) + text.substring("/var/lib/sinkron".length());
        } else if (text.startsWith("/etc/sinkron/")) {
            return folder.resolve("secret") + text.substring("/etc/sinkron".length());
        } else if (text.startsWith("/tmp/")) {
            return folder.resolve(pod) + text;
        }
        return POD_ADDRESS
                .matcher(text)
                .replaceAll(found -> "127.0.0.1:" + ports.get(Integer.parseInt(found.group(1))));
    }

    private void exec(String pod, List<String> command) throws IOException {
        String[] arguments =
                command.stream().skip(1).map(word -> local(word, pod)).toArray(String[]::new);
        if (command.subList(0, 2).equals(List.of("rm", "-r"))) {
            assertTrue(Files.exists(Path.of(arguments[1])), arguments[1]);
            delete(Path.of(arguments[1]));
            return;
        }
        assertEquals("/opt/sinkron/sinkron", command.get(0));
        Map<String, String> variables = environment(pod);
        if (!pod.equals(MAINTENANCE)) {
            variables.put("SINKRON_URL", api(ordinal(pod)).url()); // in a pod, the default
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        assertEquals(0, Cli.run(arguments, variables, out, out), () -> command + ": " + output.toString(UTF_8));
    }

    /** Returns the folder that {@code POD:PATH} or a local name stands for. */
    private Path place(String name) {
        String[] parts = name.split(":", 2);
        return parts.length == 1 ? folder.resolve(name) : Path.of(local(parts[1], parts[0]));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    static void delete(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    @Override
    public void close() {
        pods.values().forEach(Program::close);
    }
}
