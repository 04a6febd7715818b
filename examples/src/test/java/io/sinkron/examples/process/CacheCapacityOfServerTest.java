package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A server process takes its cache capacity from its options and its heap. */
@Tag("slow")
class CacheCapacityOfServerTest {
    @ParameterizedTest
    @CsvSource({"--cache-entries=1234, 1234", "--cache-size=64m, 524288"})
    void theOptionsSetTheCapacity(String option, int entries, @TempDir Path data) throws Exception {
        String peers = "--peers=n1=127.0.0.1:" + LocalNodes.freePorts(1).get(0);
        List<String> code =
                Stream.concat(Stream.of("-Xmx3g"), Program.PRESENT.stream()).toList();
        try (Program server = Program.start(
                List.of(),
                code,
                Map.of(),
                "server",
                "--id=n1",
                peers,
                "--http=127.0.0.1:0",
                "--data-dir=" + data,
                option)) {
            String ready = server.awaitLine(line -> line.startsWith("ready "), Duration.ofMinutes(1));
            ApiCaller api = new ApiCaller(new Specification(), "http://" + ready.substring(ready.indexOf("http=") + 5));

            assertEquals(
                    entries,
                    api.call("GET", "/cache").is(200).body().path("capacity").asInt());
        }
    }
}
