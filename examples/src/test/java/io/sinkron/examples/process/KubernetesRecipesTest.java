package io.sinkron.examples.process;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Keytool;
import io.sinkron.Sinkron;
import io.sinkron.examples.cli.Cli;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plays the recipes of {@code docs/kubernetes.md} as they are written, and watches a client meanwhile. */
@Tag("slow")
@Timeout(600)
class KubernetesRecipesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private Kubectl kubectl;
    private Sinkron client;

    @BeforeEach
    void install() throws Exception {
        kubectl = new Kubectl(folder);
        kubectl.apply("sinkron.yaml");
        kubectl.run("kubectl rollout status statefulset sinkron");
        connect();
        send("early");
    }

    @AfterEach
    void stop() {
        if (client != null) {
            client.halt();
        }
        kubectl.close();
    }

    @Test
    void aBackupIsRestoredIntoTheUnchangedTemplate() throws Exception {
        play("Back up");
        send("after the backup");
        LockHandle held = client.locks().lock("held", PATIENCE);
        play("Restore");
        restartClientOnceItStops();
        assertFalse(held.isValid());
        assertTrue(client.locks().lock("held", PATIENCE).fencingToken() > held.fencingToken());
        assertServes(3, "early");
    }

    @Test
    void aDamagedSurvivorIsRepairedAndRecovered() throws Exception {
        send("damaged");
        send("behind the damage");
        kubectl.run("kubectl scale statefulset sinkron --replicas=0");
        Kubectl.delete(kubectl.volume(0));
        damage(1, "damaged");
        play("Repair a log");
        play("Recover from a lost majority");
        restartClientOnceItStops();
        assertServes(3, "early");
    }

    @Test
    void aClientKeepsItsLockWhileAVolumeIsReplacedAndTheClusterGrows() throws Exception {
        LockHandle held = client.locks().openSession(PATIENCE, "holder").lock("held", PATIENCE);
        kubectl.crash(2);
        play("Replace a damaged volume");
        assertServes(3, "early");
        play("Grow to five members");
        assertServes(5, "early");
        assertTrue(held.isValid());
    }

    @Test
    void aClusterKeepsItsDataWhenItGetsTheSecureManifest() throws Exception {
        Keytool keytool = new Keytool(folder);
        keytool.authority("ca");
        keytool.node("member", "CN=member", "ca", "-ext", "san=uri:sinkron://sinkron/member");
        List<Path> files = keytool.files("member", "ca");
        List<String> names = List.of("member.crt", "member.key", "ca.crt");
        for (int i = 0; i < names.size(); i++) {
            Files.copy(files.get(i), kubectl.secret().resolve(names.get(i)));
        }
        Files.writeString(kubectl.secret().resolve("tokens"), "0123456789abcdef0123456789abcdef admin\n");
        client.close();
        kubectl.apply("secure.yaml");
        client = Sinkron.client()
                .servers(kubectl.servers())
                .transport(NettyTransport.create(new TlsOptions(files.get(0), files.get(1), files.get(2))))
                .start();
        client.awaitReady(PATIENCE);
        assertEquals(
                "early",
                client.queue("jobs", Codec.utf8())
                        .receive(1, Duration.ofSeconds(30))
                        .get(0)
                        .value());
    }

    private void play(String heading) throws Exception {
        String page = Files.readString(Path.of("../docs/kubernetes.md"));
        String section = page.split("\n## " + heading + "\n", -1)[1];
        for (String line : section.split("```", -1)[1].strip().lines().toList()) {
            kubectl.run(line);
        }
    }

    private void connect() throws Exception {
        client = Sinkron.client()
                .servers(kubectl.servers())
                .transport(NettyTransport.create())
                .start();
        client.awaitReady(PATIENCE);
    }

    private void restartClientOnceItStops() throws Exception {
        client.whenStopped()
                .toCompletableFuture()
                .handle((done, failure) -> true)
                .get(PATIENCE.toSeconds(), SECONDS);
        connect();
    }

    private void send(String message) {
        client.queue("jobs", Codec.utf8()).send(message);
    }

    /** Flips a bit of a message in a member's log. */
    private void damage(int pod, String message) throws Exception {
        Path data = kubectl.volume(pod).resolve("data");
        Path segment = data.resolve("wal-0000000001.log");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(message)] ^= 1;
        Files.write(segment, bytes);
        String[] verify = {"log", "verify", data.toString()};
        assertNotEquals(0, Cli.run(verify, Map.of(), System.out, System.err));
    }

    private void assertServes(int voters, String... messages) throws InterruptedException {
        for (int pod = 0; pod < voters; pod++) {
            while (kubectl.api(pod).call("GET", "/cluster").is(200).integer("tolerable_failures") != voters / 2) {
                Thread.sleep(50);
            }
        }
        assertEquals(
                List.of(messages),
                client.queue("jobs", Codec.utf8()).peek(MessageState.READY, "", 10).messages().stream()
                        .map(QueuedMessage::value)
                        .toList());
    }
}
