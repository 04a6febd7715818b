package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real servers keep serving while a link between followers is broken, and while the leader's network is slow. */
@Tag("slow")
class GrayProcessesTest {
    private static final String PATIENT = "?timeout_ms=20000";

    @Test
    @Timeout(300)
    void callsSucceedBesideABrokenLinkAndASlowLeader(@TempDir Path directory) throws Exception {
        try (MemberProxies network = new MemberProxies();
                ServerProcesses servers = new ServerProcesses(directory, network)) {
            work(servers.node(0), servers.node(1), "healthy", 4);
            String session = servers.node(0)
                    .call("POST", "/sessions", "{'ttl_ms':600000}")
                    .is(201)
                    .text("session");
            servers.node(0)
                    .call("POST", "/locks/held/acquire", "{'session':'" + session + "','mode':'exclusive'}")
                    .is(200);

            int leader = servers.leader(0);
            ApiCaller follower = servers.node((leader + 1) % 3);
            network.cut((leader + 1) % 3, (leader + 2) % 3);
            work(follower, servers.node((leader + 2) % 3), "cut", 12);
            Eventually.await("the link is reported", () -> finds(follower, "member-unreachable"));
            network.heal();
            Eventually.await("the link works", () -> !finds(follower, "member-unreachable"));

            int slow = servers.leader(0);
            ApiCaller one = servers.node((slow + 1) % 3);
            ApiCaller other = servers.node((slow + 2) % 3);
            network.slow(slow, Duration.ofMillis(250));
            String named = "member " + ServerProcesses.id(slow) + " is slow";
            Eventually.await("another leader names the slow one", () -> finds(one, named) || finds(other, named));
            work(one, other, "slow", 3);
            assertEquals(
                    session,
                    one.call("GET", "/locks/held")
                            .is(200)
                            .body()
                            .at("/holders/0/session")
                            .asString());
        }
    }

    private static void work(ApiCaller writer, ApiCaller reader, String value, int names) {
        IntStream.range(0, names).forEach(i -> {
            assertSucceeds(writer.call("POST", "/cache/k" + i + PATIENT, "{'value':'" + value + "'}"));
            assertEquals(
                    value, reader.call("GET", "/cache/k" + i + PATIENT).is(200).text("value"));
            assertSucceeds(writer.call("POST", "/queues/q" + i + "/enqueue" + PATIENT, "{'messages':[{'body':'x'}]}"));
        });
    }

    private static void assertSucceeds(ApiCaller.Answer answer) {
        assertTrue(answer.isSuccess(), answer::toString);
    }

    private static boolean finds(ApiCaller node, String text) {
        return node.call("GET", "/findings").is(200).body().toString().contains(text);
    }
}
