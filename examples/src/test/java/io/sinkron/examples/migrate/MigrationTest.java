package io.sinkron.examples.migrate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cluster.Setting;
import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.migrate.OldData.Outcome;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** {@code sinkron migrate} with the jar of commit bb08cdf, on what the processes of that jar have left. */
@Tag("slow")
@Tag("long")
@Tag("compatibility")
class MigrationTest {
    private static final String KEY = "Idempotency-Key";
    private static final String KEYED = "{'messages':[{'body':'keyed'}]}";

    @TempDir
    private Path temporary;

    private Servers servers;
    private List<String> oldCode;
    private Path old;
    private Path target;
    private List<String> oldOptions = List.of();
    private List<String> newOptions = List.of();

    private String session;
    private String receipt;
    private String keyedId;
    private String briefRelease;

    @BeforeEach
    void prepare() throws IOException {
        oldCode = List.of("-jar", OldData.jar());
        servers = new Servers();
        old = temporary.resolve("old");
        target = temporary.resolve("new");
    }

    @AfterEach
    void stop() {
        if (servers != null) {
            servers.close();
        }
    }

    @Test
    void aClusterWithItsOwnStoresComesOverWhole() throws Exception {
        servers.start(oldCode, old, oldOptions, 1, 2, 3);
        store();
        // More than the 64 MiB of log after which a snapshot is taken.
        for (int i = 0; i < 140; i++) {
            servers.call(1, "POST /queues/big/enqueue", "{'messages':[{'body':'" + "x".repeat(500_000) + "'}]}");
            servers.call(1, "DELETE /queues/big/messages", "");
        }
        await(() -> names(old.resolve("n1")).contains(".snap"));
        migrate(1, 2, 3).is(1, "stop all nodes first");
        Path earlier = OldData.copy(old.resolve("n3"), temporary.resolve("earlier"));
        servers.kill(3);
        servers.start(oldCode, old, oldOptions, 3);
        Map<String, String> served = endWithOneNodeBehind();
        Map<Path, Long> files = OldData.contents(old);

        migrate(3).is(1, "cover only 1 of 3 voters");
        run(arguments(List.of("n1=" + old.resolve("n1"), "n3=" + earlier))).is(1, "it is an earlier copy");
        run(arguments(List.of("n1=" + old.resolve("n1"), "n2=" + temporary.resolve("no"))))
                .is(1, "not a directory");
        run(arguments(List.of("n1=" + old.resolve("n1"), "n2=" + OldData.directory(temporary.resolve("other")))))
                .is(1, "n2");
        assertFalse(Files.exists(target));
        Path unfinished = temporary.resolve("new.unfinished");
        interruptWhen(() -> Files.exists(unfinished));
        interruptWhen(() -> Files.exists(unfinished.resolve("n2")));
        migrateAndCompare(served);
        assertEquals(files, OldData.contents(old));
        goBack(served);
    }

    @Test
    void aClusterWithRedisComesOverWhole() throws Exception {
        try (LocalRedis server = LocalRedis.start();
                RedisClient client = RedisClient.create(server.uri())) {
            RedisCommands<String, String> redis =
                    client.connect(new StringCodec(ISO_8859_1)).sync();
            oldOptions = List.of("--redis=" + server.uri());
            servers.start(oldCode, old, oldOptions, 1, 2, 3);
            store();
            // The copy takes long enough to be interrupted.
            for (int i = 0; i < 50; i++) {
                servers.call(1, "POST /queues/many" + i + "/enqueue", KEYED);
            }
            Map<String, String> served = endWithOneNodeBehind();
            Map<Path, Long> files = OldData.contents(old);
            Map<String, List<Object>> keys = OldData.contents(redis, "sinkron:*");

            migrate(1, 2, 3).is(1, "add --redis");
            newOptions = List.of("--redis=" + server.uri() + "/1", "--redis-prefix=new");
            migrate(1, 2, 3).is(1, "Redis has no old queue or cache key");
            newOptions = List.of("--redis=" + server.uri(), "--redis-prefix=new");
            run(arguments(List.of("n1=" + OldData.directory(temporary.resolve("own")))))
                    .is(1, "leave out --redis");
            interruptWhen(() -> redis.exists("new:cluster") > 0);
            interruptWhen(() -> redis.exists("new:{jobs}:meta") > 0);
            migrateAndCompare(served);
            target = temporary.resolve("again");
            migrate(1, 2, 3).is(1, "in use already");
            target = temporary.resolve("new");
            assertEquals(files, OldData.contents(old));
            assertEquals(keys, OldData.contents(redis, "sinkron:*"));
            goBack(served);
        }
    }

    @Test
    void aLongUncommittedTailLosesToANewerTerm() throws Exception {
        servers.start(oldCode, old, oldOptions, 1, 2, 3);
        int leader =
                servers.call(1, "GET /cluster", "").path("leader").asString().charAt(1) - '0';
        int[] others = IntStream.of(1, 2, 3).filter(node -> node != leader).toArray();
        String tail = "{'ttl_ms':3600000,'label':'never acknowledged'}";
        servers.call(leader, "POST /queues/q/enqueue", KEYED);
        servers.kill(others);
        for (int i = 0; i < 100; i++) {
            var _ = servers.send(leader, "POST /sessions", tail);
        }
        await(() -> servers.send(leader, "GET /health/ready", "").join().statusCode() != 200);
        servers.kill(leader);
        servers.start(oldCode, old, oldOptions, others);
        servers.call(others[0], "POST /sessions", "{'ttl_ms':3600000,'label':'acknowledged'}");
        servers.kill(others);

        migrate(leader).is(1, "cover only 1 of 3 voters");
        List<String> alone = arguments(List.of("n" + leader + "=" + old.resolve("n" + leader)));
        alone.set(2, "--peers=n" + leader + "=" + servers.address(leader));
        run(alone).is(1, "give the --peers of the old servers");
        // The third node's machine is lost. It gets a directory all the same.
        migrate(leader, others[0]).is(0, "1 sessions");
        servers.start(Program.PRESENT, target, newOptions, leader, others[1]);
        assertEquals(
                List.of("acknowledged"),
                servers.call(leader, "GET /sessions", "").findValuesAsString("label"));
    }

    @Test
    void changedMembersStayMembers() throws Exception {
        servers.start(oldCode, old, oldOptions, 1, 2, 3, 4);
        servers.call(
                1,
                "POST /cluster/members",
                "{'id':'n4','address':'" + servers.address(4) + "','http':'','voter':true}");
        servers.call(1, "DELETE /cluster/members/n3", "");
        servers.call(1, "POST /queues/q/enqueue", KEYED);
        servers.kill(1, 2, 3, 4);

        migrate(1, 3).is(1, "n3 is not among the old cluster's members");
        migrate(1, 4).is(0, "voters [n1, n2, n4]");
        assertEquals("migration.txt n1 n2 n4", names(target));
        servers.start(Program.PRESENT, target, newOptions, 2, 4);
        servers.awaitReady(4);
        assertEquals(1, servers.call(4, "GET /queues/q", "").path("ready").asInt());
    }

    @Test
    void anEmbeddedNodeComesOverWithItsNamedCache() throws Exception {
        OldData.directory(old.resolve("n1"));
        List<String> arguments = arguments(List.of("n1=" + old.resolve("n1"), "--cluster=shop"));
        arguments.add("--old-lock-limits=77,100,100,100,100,100,100,100,100,100");
        run(arguments).is(0, "1 queues with 12 messages");
        try (Sinkron node = Sinkron.builder()
                .cluster("shop")
                .node("n1")
                .dataDirectory(target.resolve("n1"))
                .start()) {
            node.awaitReady(Servers.PATIENCE);
            assertEquals(FeatureLevel.HIGHEST, node.cluster().status().level());
            assertEquals(77, node.cluster().settings().get(Setting.MAX_SESSIONS));
            assertEquals(
                    "3",
                    node.cache("prices", Codec.utf8(), Codec.utf8()).get("tea").orElseThrow());
            assertEquals(
                    node.cache().get(Bytes.utf8("token")).orElseThrow().asUtf8(),
                    Long.toString(node.locks()
                            .administration()
                            .status("orders")
                            .holders()
                            .get(0)
                            .token()));
        }
        target = temporary.resolve("external");
        run(arguments(List.of("n1=" + old.resolve("n1"), "--external=queues")))
                .is(0, "left out" + System.lineSeparator() + "migrated: 0 queues with 0 messages, 3 cache keys");
        target = temporary.resolve("twice");
        run(arguments(List.of("n1=" + temporary.resolve("new/n1")))).is(1, "the old jar can't read");
    }

    @Test
    void theJarOfAnotherFormatIsRefused() throws IOException {
        List<String> arguments = arguments(List.of("n1=" + OldData.directory(old)));
        arguments.set(1, "--old-jar=" + Release.LATEST.jar());
        run(arguments).is(1, "it has log format 3");
    }

    /** Stores something of every kind. */
    private void store() {
        session = servers.call(1, "POST /sessions", "{'ttl_ms':3600000,'label':'holder'}")
                .path("session")
                .asString();
        String exclusive = "{'session':'" + session + "','mode':'exclusive'}";
        servers.call(1, "POST /locks/orders/acquire", exclusive, KEY, "first");
        servers.call(1, "POST /locks/orders/acquire", exclusive);
        for (String owner : List.of("a", "b")) {
            servers.call(
                    2,
                    "POST /locks/read/acquire",
                    "{'session':'" + session + "','mode':'shared','owner':'" + owner + "'}");
        }
        JsonNode brief = servers.call(1, "POST /locks/brief/acquire", exclusive);
        briefRelease = "{'session':'" + session + "','token':" + brief.path("token") + "}";
        servers.call(1, "POST /locks/brief/release", briefRelease, KEY, "r");
        // The second dead letter finds no room, and stays on its way.
        servers.call(1, "PUT /queues/dlq", "{'max_length':1}");
        servers.call(1, "PUT /queues/jobs", "{'dead_letter':'dlq','visibility_timeout_ms':3600000,'max_deliveries':2}");
        servers.call(
                2,
                "POST /queues/jobs/enqueue",
                "{'messages':[{'body':'dead1'},{'body':'dead2'},{'body':'in flight'},{'body':'failed once'},"
                        + "{'body':'later','delay_ms':86400000},{'body':'g1','group':'g','dedup_id':'once'},"
                        + "{'body':'g2','group':'g','headers':{'h':'é'},'ttl_ms':86400000}]}");
        List<String> receipts =
                servers.call(3, "POST /queues/jobs/dequeue", "{'max':4}").findValuesAsString("receipt");
        for (int i : List.of(0, 1, 3)) {
            servers.call(
                    1,
                    "POST /queues/jobs/nack",
                    "{'receipts':['" + receipts.get(i) + "'],'dead_letter':" + (i < 2) + "}");
            await(() -> servers.call(1, "GET /queues/dlq", "").path("ready").asInt() == 1);
        }
        receipt = receipts.get(2);
        servers.call(1, "POST /queues/dlq/pause", "");
        servers.call(2, "POST /cache/deleted", "{'value':'gone'}");
        servers.call(2, "DELETE /cache/deleted", "");
        servers.call(2, "POST /cache/ttl", "{'value':'t','ttl_ms':86400000}", KEY, "put");
    }

    /** Kills n3, stores more, and kills the others while a request waits. Returns what was served last. */
    private Map<String, String> endWithOneNodeBehind() throws InterruptedException {
        await(() -> isWrittenBack(1, 2, 3));
        servers.kill(3);
        keyedId = servers.call(1, "POST /queues/jobs/enqueue", KEYED, KEY, "request")
                .findValue("id")
                .asString();
        servers.call(1, "POST /cache/plain", "{'value':'v'}");
        for (int follower = 0; follower < 2; follower++) {
            var _ = ask("orders", "the waiter");
        }
        var _ = ask("read", "a");
        for (String lock : List.of("orders", "read")) {
            await(() ->
                    servers.call(1, "GET /locks/" + lock, "").path("waiters").size() == 1);
        }
        assertTrue(ask("read", "b").join().body().contains("deadlock"));
        await(() -> isWrittenBack(1, 2));
        Map<String, String> served = look(1);
        servers.kill(1, 2);
        return served;
    }

    private CompletableFuture<HttpResponse<String>> ask(String lock, String owner) {
        return servers.send(
                2,
                "POST /locks/" + lock + "/acquire",
                "{'session':'" + session + "','mode':'exclusive','owner':'" + owner + "','wait_ms':600000}");
    }

    private boolean isWrittenBack(int... nodes) {
        return IntStream.of(nodes)
                .noneMatch(node -> servers.call(node, "GET /cache", "")
                        .findValuesAsString("dirty")
                        .contains("true"));
    }

    /** Returns the fields that both releases show of what was stored. */
    private Map<String, String> look(int node) {
        Map<String, String> seen = new TreeMap<>();
        String message = "id body headers priority group deliveries";
        for (String question : List.of(
                "/sessions session label ttl_ms",
                "/locks/orders token holds",
                "/locks/read owner mode token",
                "/locks-graph waits_for held_mode",
                "/queues/jobs ready in_flight dead dead_letter max_deliveries visibility_timeout_ms",
                "/queues/dlq ready paused max_length",
                "/queues/jobs/messages?state=ready " + message,
                "/queues/jobs/messages?state=in_flight " + message,
                "/queues/dlq/messages " + message,
                "/cache/plain value version",
                "/cache/ttl value version")) {
            List<String> words = List.of(question.split(" ", -1));
            JsonNode answer = servers.call(node, "GET " + words.get(0), "");
            answer = answer.has("holders") ? answer.path("holders") : answer;
            for (String field : words.subList(1, words.size())) {
                assertFalse(answer.findValues(field).isEmpty() && !field.equals("group"), question);
                seen.put(words.get(0) + " " + field, answer.findValues(field).toString());
            }
        }
        return seen;
    }

    private void migrateAndCompare(Map<String, String> served) throws Exception {
        migrate(1, 2, 3).is(0, "2 locks, 1 sessions");
        Map<Path, Long> written = OldData.contents(target);
        migrate(1, 2, 3).is(0, "already migrated");
        assertEquals(written, OldData.contents(target));
        Path snapshot = written.keySet().stream()
                .filter(file -> file.toString().endsWith(".snap"))
                .findFirst()
                .orElseThrow();
        assertTrue(Files.readString(snapshot, ISO_8859_1).contains("the waiter"));

        servers.start(Program.PRESENT, target, newOptions, 2, 3);
        assertEquals(served, look(3));
        servers.start(Program.PRESENT, target, newOptions, 1);
        servers.kill(2);
        assertEquals(served, look(1));
        goOn(served);
        migrate(1, 2, 3).is(0, "already migrated");
        servers.kill(1, 3);
    }

    /** Clients continue with what the old cluster gave them. */
    private void goOn(Map<String, String> served) {
        servers.call(1, "POST /sessions/" + session + "/keepalive", "");
        JsonNode lock = servers.call(1, "GET /locks/orders", "");
        assertEquals(0, lock.path("waiters").size(), "a wait ends with the process that its caller used");
        long token = lock.findValue("token").asLong();
        String repeated = servers.send(
                        1,
                        "POST /locks/orders/acquire",
                        "{'session':'" + session + "','mode':'exclusive'}",
                        KEY,
                        "first")
                .join()
                .body();
        assertTrue(repeated.contains("idempotency-mismatch"), repeated);
        servers.call(1, "POST /locks/brief/release", briefRelease, KEY, "r");
        for (int depth = 0; depth < 2; depth++) {
            servers.call(3, "POST /locks/orders/release", "{'session':'" + session + "','token':" + token + "}");
        }
        JsonNode again =
                servers.call(3, "POST /locks/orders/acquire", "{'session':'" + session + "','mode':'exclusive'}");
        assertTrue(again.path("token").asLong() > token);
        long version = Long.parseLong(served.get("/cache/plain version").replaceAll("\\D", ""));
        assertTrue(servers.call(1, "POST /cache/deleted", "{'value':'w'}")
                        .path("version")
                        .asLong()
                > version);

        assertEquals(List.of("later"), bodies("GET /queues/jobs/messages?state=delayed&limit=1", ""));
        assertEquals(
                keyedId,
                servers.call(3, "POST /queues/jobs/enqueue", KEYED, KEY, "request")
                        .findValue("id")
                        .asString());
        servers.call(3, "POST /queues/jobs/enqueue", "{'messages':[{'body':'twice','dedup_id':'once'}]}");
        assertEquals(
                1,
                servers.call(3, "POST /queues/jobs/ack", "{'receipts':['" + receipt + "']}")
                        .path("acked")
                        .asInt());
        JsonNode delivered = servers.call(1, "POST /queues/jobs/dequeue", "{'max':9}");
        assertEquals(List.of("failed once", "g1", "keyed"), delivered.findValuesAsString("body"));
        servers.call(1, "POST /queues/jobs/nack", "{'receipts':[" + delivered.findValue("receipt") + "]}");
        servers.call(1, "PUT /queues/dlq", "{'max_length':0}");
        await(() -> bodies("GET /queues/dlq/messages", "").size() == 3);
        assertEquals(
                List.of("dead1", "dead2", "failed once"),
                bodies("GET /queues/dlq/messages", "").stream().sorted().toList());
        assertEquals(
                Collections.nCopies(3, "jobs"),
                servers.call(1, "GET /queues/dlq/messages", "").findValuesAsString("sinkron-dead-queue"));
    }

    private List<String> bodies(String request, String body) {
        return servers.call(1, request, body).findValuesAsString("body");
    }

    private void goBack(Map<String, String> served) throws Exception {
        servers.start(oldCode, old, oldOptions, 1, 2, 3);
        assertEquals(served, look(3));
        servers.kill(1, 2, 3);
        migrate(1, 2, 3).is(1, "an old node has run since");
    }

    /** Kills the command's process as soon as it has come this far. On a busy machine it may have ended by then. */
    private void interruptWhen(BooleanSupplier hasComeFar) throws Exception {
        try (Program migrate = Program.start(arguments(directories(1, 2, 3)).toArray(String[]::new))) {
            await(() -> hasComeFar.getAsBoolean() || Files.exists(target));
            migrate.kill();
        }
    }

    private Outcome migrate(int... nodes) {
        return run(arguments(directories(nodes)));
    }

    private List<String> directories(int... nodes) {
        return IntStream.of(nodes)
                .mapToObj(node -> "n" + node + "=" + old.resolve("n" + node))
                .toList();
    }

    private List<String> arguments(List<String> more) {
        List<String> arguments = new ArrayList<>(
                List.of("migrate", "--old-jar=" + OldData.jar(), "--peers=" + servers.peers(), "--to=" + target));
        arguments.addAll(newOptions);
        arguments.addAll(more);
        return arguments;
    }

    private static Outcome run(List<String> arguments) {
        return OldData.run(arguments.toArray(String[]::new));
    }

    private static String names(Path directory) {
        return String.join(" ", new TreeSet<>(List.of(directory.toFile().list())));
    }

    private static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + Servers.PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "not within " + Servers.PATIENCE);
            LockSupport.parkNanos(2_000_000);
        }
    }
}
