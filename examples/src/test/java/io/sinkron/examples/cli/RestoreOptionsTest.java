package io.sinkron.examples.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.Release;
import io.sinkron.release.Archives;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The name and the peers that {@code cluster restore} gives a backup of the last release. */
class RestoreOptionsTest {
    private static final String PEERS = "n1=127.0.0.1:1,n2=127.0.0.1:2";

    @TempDir
    private Path folder;

    @BeforeEach
    void unpack() throws IOException {
        Archives.unpack(Release.V0_2_0.archives().resolve("backup.zip"), folder);
    }

    @Test
    void aPodsVariablesNameTheNodeAndItsPeers() {
        restore(0, "as node n2, and the other peers with empty", Map.of("SINKRON_ID", "n2", "SINKRON_PEERS", PEERS));
        restore(0, "as node n2, then add nodes", Map.of());
    }

    @Test
    void withoutANameTheBackupKeepsItsOwnAndStaysAlone() {
        restore(0, "as node backup, then add nodes", Map.of("SINKRON_PEERS", PEERS));
    }

    @Test
    void wrongOptionsChangeNothing() {
        restore(2, "--peers needs it", Map.of(), "--peers", PEERS);
        restore(2, "'n3' is not among the peers [n1, n2]", Map.of(), "--id", "n3", "--peers", PEERS);
        restore(0, "up to entry 454: start this directory as node backup", Map.of());
    }

    private void restore(int status, String said, Map<String, String> variables, String... options) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        String[] command = Stream.concat(
                        Stream.of("cluster", "restore", folder.resolve("backup").toString()), Stream.of(options))
                .toArray(String[]::new);
        assertEquals(status, Cli.run(command, variables, out, out), () -> output.toString(UTF_8));
        assertTrue(output.toString(UTF_8).contains(said), () -> output.toString(UTF_8));
    }
}
