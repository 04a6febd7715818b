package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The users that {@code docs/redis.md} prescribes, read from that page. */
final class DocumentedUser {
    /** Stands before the host in a URI. */
    static final String CREDENTIALS = "sinkron:secret@";

    private DocumentedUser() {}

    /** Returns the words of each {@code ACL SETUSER} for a user, in the order of the page. */
    static List<List<String>> commands(String user) {
        try {
            return Pattern.compile("(?m)^ACL SETUSER " + user + " .*")
                    .matcher(Files.readString(Path.of("../docs/redis.md")))
                    .results()
                    .map(line -> List.of(line.group().split(" +")))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void create(RedisProcess redis, String user) {
        for (List<String> command : commands(user)) {
            assertEquals("+OK\r\n", redis.command(command.toArray(String[]::new)));
        }
    }

    /** Checks that Redis has denied no key and no command but those that the store can do without. */
    static void assertNothingDenied(RedisProcess redis) {
        assertEquals(
                List.of(),
                Pattern.compile("object\r\n\\$\\d+\r\n(?!client|config|function|acl)(.*)")
                        .matcher(redis.command("ACL", "LOG", "100"))
                        .results()
                        .map(denied -> denied.group(1))
                        .toList());
    }
}
