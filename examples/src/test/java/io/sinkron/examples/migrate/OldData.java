package io.sinkron.examples.migrate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.api.sync.RedisCommands;
import io.sinkron.examples.cli.Cli;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Assumptions;

/** The data that commit bb08cdf wrote ({@code format-2/WriteOldData.java}), and ways to see that it is unchanged. */
final class OldData {
    private OldData() {}

    /** Returns the server jar of that commit, or skips the test. */
    static String jar() {
        String jar = System.getProperty("sinkron.jar.format2");
        Assumptions.assumeTrue(
                jar != null, "needs \"-Dsinkron.jar.format2=PATH\": the path that `.ci/server-jar bb08cdf` prints");
        return jar;
    }

    /** Copies the directory of the node n1 of the cluster "shop" to a new one. */
    static Path directory(Path to) throws IOException {
        return copy(resource("n1"), to);
    }

    static Path copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName().toString()));
            }
        }
        return to;
    }

    /** Writes the old keys, which have the prefix "sinkron". */
    static void keys(RedisCommands<String, String> redis) throws IOException {
        for (String line : Files.readAllLines(resource("redis.txt"))) {
            List<String> words = Stream.of(line.split(" ", -1))
                    .map(word -> URLDecoder.decode(word, ISO_8859_1))
                    .toList();
            switch (words.get(0)) {
                case "HSET" -> redis.hset(words.get(1), words.get(2), words.get(3));
                case "ZADD" -> redis.zadd(words.get(1), Double.parseDouble(words.get(2)), words.get(3));
                default -> redis.expire(words.get(1), Long.parseLong(words.get(2)));
            }
        }
    }

    private static Path resource(String name) throws IOException {
        try {
            return Path.of(OldData.class.getResource("/format-2/" + name).toURI());
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    /** Returns a checksum of each file below a directory. */
    static Map<Path, Long> contents(Path directory) throws IOException {
        Map<Path, Long> checksums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                CRC32C crc = new CRC32C();
                crc.update(Files.readAllBytes(file));
                checksums.put(file, crc.getValue());
            }
        }
        return checksums;
    }

    /** Returns what each matching key holds, and whether it expires. */
    static Map<String, List<Object>> contents(RedisCommands<String, String> redis, String pattern) {
        Map<String, List<Object>> contents = new TreeMap<>();
        for (String key : redis.keys(pattern)) {
            Object value = switch (redis.type(key)) {
                case "hash" -> new TreeMap<>(redis.hgetall(key));
                case "zset" -> redis.zrangeWithScores(key, 0, -1);
                default -> redis.get(key);
            };
            contents.put(key, List.of(value, redis.ttl(key) > 0));
        }
        return contents;
    }

    /** Runs a command line in this process. */
    static Outcome run(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(output, true, UTF_8);
        int status = Cli.run(arguments, Map.of(), both, both);
        return new Outcome(status, output.toString(UTF_8));
    }

    /** The exit status of a command, and all that it printed. */
    record Outcome(int status, String text) {
        void is(int expected, String phrase) {
            assertTrue(status == expected && text.contains(phrase), toString());
        }
    }
}
