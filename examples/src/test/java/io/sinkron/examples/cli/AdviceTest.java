package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.TestAuthority;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.NettyTransportOptions;
import io.sinkron.transport.netty.TlsOptions;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a common slip, the command line says what the user probably meant. */
class AdviceTest {
    /** Not an address, so that a command that is accepted by mistake connects nowhere. */
    private String url = "no url";

    private String err;

    private int run(String... arguments) {
        ByteArrayOutputStream toErr = new ByteArrayOutputStream();
        int status = Cli.run(
                arguments,
                Map.of("SINKRON_URL", url),
                new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8),
                new PrintStream(toErr, true, StandardCharsets.UTF_8));
        err = toErr.toString(StandardCharsets.UTF_8);
        return status;
    }

    @ParameterizedTest
    @CsvSource({
        "cache|put|flags|-verbose, put -- before a value",
        "cache|get|--key, put -- before a value",
        "queue|send|todo|- buy milk, put -- before a value",
        "lock|run|nightly|cat|-v, put -- before the command",
        "lock|run|nightly|rsync|--wait, put -- before the command"
    })
    void anArgumentWithADashNeedsTheDelimiter(String line, String advice) {
        assertEquals(2, run(line.split("\\|")));
        assertTrue(err.contains(advice), err);
        assertEquals(1, err.lines().count(), err);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cache put flags",
                "cache put -1",
                "cache put flags value --bogus",
                "cache put flags value more",
                "cache put flags --url",
                "cache --bogus",
                "lock run --bogus nightly -- cat -v",
                "lock run --wiat-ms 5 nightly backup",
                "lock run --wait-ms 5 --bogus nightly backup",
                "lock run --shared nightly --bogus backup",
                "cluster status --bogus"
            })
    void otherMistakesGetNoSuchAdvice(String line) {
        assertEquals(2, run(line.split(" ")));
        assertFalse(err.contains("put --"), err);
    }

    @ParameterizedTest
    @CsvSource({
        "lock run nightly backup --shared, --shared",
        "lock run nightly backup --help, --help",
        "lock run --wait-ms 5 nightly backup --ttl-ms=5000 --shared, '--ttl-ms, --shared'",
        "lock run nightly backup --config missing.properties, --config",
        "lock run nightly git log -- file, --"
    })
    void lockRunRefusesItsOwnOptionsAfterTheCommand(String line, String taken) {
        assertEquals(2, run(line.split(" ")));
        assertTrue(err.startsWith("sinkron: lock run can't tell whether " + taken + " is meant for itself"), err);
        assertTrue(err.contains("NAME -- COMMAND"), err);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lock run nightly backup full",
                "lock run nightly --shared backup",
                "lock run --wait-ms 5 nightly --shared backup",
                "lock run nightly -- backup --shared -- file",
                "lock run -- nightly backup --shared",
                "cache put key value --help"
            })
    void optionsInTheirPlaceAreNotRefused(String line) {
        run(line.split(" "));
        assertFalse(err.contains("for itself"), err);
    }

    @Test
    @Tag("slow")
    void lockRunPassesOnTheOptionsAfterTheDashes(@TempDir Path directory) throws Exception {
        Path script = Files.writeString(directory.resolve("job.sh"), "exit $((10 + $#))");
        try (LocalNodes nodes = LocalNodes.start(1, new Specification())) {
            url = "http://127.0.0.1:" + nodes.httpPort(0);
            assertEquals(2, run("lock", "run", "--wait-ms", "0", "nightly", "sh", script.toString(), "--shared"));
            assertEquals(1, err.lines().count(), err);
            assertEquals(11, run("lock", "run", "other", "--", "sh", script.toString(), "--shared"));
            assertEquals("", err);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, http", "true, http", "true, https"})
    @Tag("slow")
    @SuppressWarnings("try") // the member only listens
    void theMembersPortIsNamedAsACause(boolean hasTls, String scheme, @TempDir Path directory) throws Exception {
        TestAuthority.Issued files =
                new TestAuthority(directory).issueWithNames("n1", "DNS:localhost", "URI:sinkron://sinkron/member");
        NettyTransportOptions plain = NettyTransportOptions.of("127.0.0.1", 0, Map.of());
        NettyTransport transport = new NettyTransport(
                hasTls ? plain.withTls(new TlsOptions(files.certificate(), files.key(), files.authority())) : plain);
        try (Sinkron member =
                Sinkron.builder().node("n1").volatileLog().transport(transport).start()) {
            url = scheme + "://localhost:" + transport.localAddress().getPort();
            assertEquals(
                    1,
                    run("cache", "get", "flags", "--tls-ca", files.authority().toString()));
            assertTrue(err.contains("the port of the server's --http"), err);
        }
    }
}
