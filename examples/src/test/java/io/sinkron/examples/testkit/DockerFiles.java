package io.sinkron.examples.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Reads the Dockerfile and the Compose file in {@code examples/docker}. */
public final class DockerFiles {
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+):-(\\w+)}");

    private DockerFiles() {}

    /** Returns the Compose file. Its anchors are not merged. */
    public static JsonNode compose() throws IOException {
        return new YAMLMapper().readTree(Path.of("docker", "compose.yaml").toFile());
    }

    /** Returns a service's port mappings for a user who has set these variables. */
    public static List<String> ports(JsonNode service, Map<String, String> variables) {
        List<String> mappings = new ArrayList<>();
        service.path("ports")
                .forEach(mapping -> mappings.add(VARIABLE.matcher(mapping.asString())
                        .replaceAll(found -> variables.getOrDefault(found.group(1), found.group(2)))));
        return mappings;
    }

    /** Returns the variables that the image sets. */
    public static Map<String, String> environment() throws IOException {
        return Stream.of(instruction("ENV").split(" +", -1))
                .map(variable -> variable.split("=", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }

    /** Returns the words of an instruction that has them as a JSON array, such as {@code ENTRYPOINT}. */
    public static List<String> command(String name) throws IOException {
        String text = instruction(name);
        return List.of(new ObjectMapper().readValue(text.substring(text.indexOf('[')), String[].class));
    }

    /** Starts the image's health check against another address than the container's own. */
    public static Process startHealthCheck(String host, String port) throws IOException {
        return startHealthCheck(host, port, Map.of());
    }

    /** Does the same in a container with these variables. */
    public static Process startHealthCheck(String host, String port, Map<String, String> variables) throws IOException {
        ProcessBuilder check = new ProcessBuilder(command("HEALTHCHECK").stream()
                .map(word -> word.replaceAll("127\\.0\\.0\\.1([/:])8081", host + "$1" + port))
                .toList());
        check.environment().putAll(variables);
        return check.redirectError(ProcessBuilder.Redirect.DISCARD).start();
    }

    private static String instruction(String name) throws IOException {
        return Files.readString(Path.of("docker", "Dockerfile"))
                .replace("\\\n", "")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .map(line -> line.substring(name.length() + 1))
                .collect(Collectors.joining(" "));
    }
}
