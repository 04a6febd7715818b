package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each finding about Redis begins and ends at a server process: in its list, in its readiness and in its log. */
@Tag("slow")
class RedisFindingsOfServerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String RECONNECT = "CLIENT KILL TYPE normal";
    private static final String MESSAGE = "{'messages':[{'body':'x'}]}";

    private Program server;
    private ApiCaller api;

    @Test
    void eachBeginsWithItsCauseAndEndsWithIt(@TempDir Path directory) throws Exception {
        try (LocalRedis redis = LocalRedis.startDurable(Files.createDirectory(directory.resolve("redis")));
                Program started = start(redis, directory.resolve("n1"))) {
            server = started;
            String ready = server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            api = new ApiCaller(new Specification(), "http://" + ready.substring(ready.indexOf("http=") + 5));
            awaitWell();

            redis.stop();
            begins(FindingCode.REDIS_AWAY, 503);
            redis.restart();
            ends(FindingCode.REDIS_AWAY);

            redis.command("CONFIG SET maxmemory 1");
            api.call("POST", "/queues/q/enqueue", MESSAGE).is(429);
            begins(FindingCode.REDIS_FULL, 200);
            redis.command("CONFIG SET maxmemory 0");
            ends(FindingCode.REDIS_FULL);

            redis.command("CONFIG SET requirepass changed", "AUTH changed", RECONNECT);
            begins(FindingCode.REDIS_ACCESS_DENIED, 503);
            redis.command("AUTH changed", "CONFIG SET requirepass \"\"");
            ends(FindingCode.REDIS_ACCESS_DENIED);

            // A node reads the settings at each new connection, and otherwise once a minute.
            redis.command("CONFIG SET appendfsync everysec", RECONNECT);
            begins(FindingCode.REDIS_NOT_DURABLE, 200);
            redis.command("CONFIG SET appendfsync always", RECONNECT);
            ends(FindingCode.REDIS_NOT_DURABLE);

            String owner = redis.command("GET sinkron:cluster");
            redis.command("SET sinkron:cluster \"1234" + owner.substring(owner.indexOf(' ')) + "\"");
            begins(FindingCode.STORE_UNAVAILABLE, 503);
            redis.command("SET sinkron:cluster \"" + owner + "\"");
            ends(FindingCode.STORE_UNAVAILABLE);

            // This one tells of a past event, and stays for 15 minutes.
            redis.command("FLUSHALL");
            begins(FindingCode.QUEUE_LOST_WRITES, 200);
        }
    }

    private static Program start(LocalRedis redis, Path data) throws Exception {
        String peers = "n1=127.0.0.1:" + LocalNodes.freePorts(1).get(0);
        return Program.start(
                List.of(),
                Program.PRESENT,
                Map.of("SINKRON_LOG_LEVEL", "INFO"),
                "server",
                "--id=n1",
                "--peers=" + peers,
                "--http=127.0.0.1:0",
                "--data-dir=" + data,
                "--redis=" + redis.uri());
    }

    private void begins(FindingCode code, int readyStatus) throws InterruptedException {
        await(codes -> codes.equals(Set.of(code.code())));
        api.call("GET", "/health/ready?service=locks").is(200);
        // Queues and caches have a connection each, and notice a change one after the other.
        await(codes -> api.call("GET", "/health/ready?service=queues").status() == readyStatus);
        server.awaitLine(line -> line.contains("Node n1 finds [" + code.code() + "]"), PATIENCE);
    }

    private void ends(FindingCode code) throws InterruptedException {
        awaitWell();
        server.awaitLine(line -> line.contains("no longer finds [" + code.code() + "]"), PATIENCE);
    }

    private void awaitWell() throws InterruptedException {
        await(Set::isEmpty);
        api.call("POST", "/queues/q/enqueue", MESSAGE).is(201);
        api.call("POST", "/cache/k", "{'value':'v'}").is(200);
    }

    private void await(Predicate<Set<String>> condition) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            var findings = api.call("GET", "/findings").is(200).body().path("findings");
            if (condition.test(Set.copyOf(findings.findValuesAsString("code")))) {
                return;
            }
            assertTrue(System.nanoTime() - end < 0, findings::toString);
            Thread.sleep(50);
        }
    }
}
