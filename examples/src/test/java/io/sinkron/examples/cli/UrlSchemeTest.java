package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** A token leaves the machine unencrypted only with an explicit {@code http://}. No connection is opened. */
class UrlSchemeTest {
    @Command
    static final class AnyCommand {
        @Mixin
        ClientOptions options;
    }

    @ParameterizedTest
    @CsvSource({
        "n1.example:8081, true, https://n1.example:8081",
        "192.0.2.1:8081/api, true, https://192.0.2.1:8081/api",
        "[2001:db8::1]:8081, true, https://[2001:db8::1]:8081",
        "127.0.0.1.example:8081, true, https://127.0.0.1.example:8081",
        "localhost:1@n1.example:8081, true, https://localhost:1@n1.example:8081",
        "http://n1.example:8081, true, http://n1.example:8081",
        "n1.example:8081, false, http://n1.example:8081",
        "LocalHost:8081, true, http://LocalHost:8081",
        "127.0.0.1:8081, true, http://127.0.0.1:8081",
        "[::1]:8081, true, http://[::1]:8081"
    })
    void anAddressMeansHttpsIfATokenLeavesTheMachine(
            String given, boolean hasToken, String url, @TempDir Path directory) throws IOException {
        AnyCommand command = new AnyCommand();
        Path token = Files.writeString(directory.resolve("token"), "secret");
        new CommandLine(command).parseArgs(hasToken ? new String[] {"--token-file=" + token} : new String[0]);
        assertEquals(url, command.options.checked(given));
    }
}
