package io.sinkron.examples.server;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Keytool;
import io.sinkron.examples.testkit.Eventually;
import io.sinkron.examples.testkit.TokenServers;
import io.sinkron.transport.netty.TlsOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two servers move to a new certificate authority by the steps of the manual, without a restart. */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AuthorityRotationTest {
    private static List<Path> issue(Keytool keytool, String authority) throws Exception {
        keytool.authority(authority);
        keytool.node(
                authority + "-member", "CN=member", authority, "-ext", "san=ip:127.0.0.1,uri:sinkron://sinkron/member");
        return keytool.files(authority + "-member", authority);
    }

    /** Lets the servers reload their files and check their connections. */
    private static void letChecksPass() throws InterruptedException {
        Thread.sleep(3_000);
    }

    @Test
    void serversKeepTheirLocksAndCallEachOther(@TempDir Path directory) throws Exception {
        Keytool keytool = new Keytool(directory);
        List<Path> old = issue(keytool, "old");
        List<Path> next = issue(keytool, "next");
        TlsOptions inUse = new TlsOptions(old.get(0), old.get(1), old.get(2));
        Security security = new Security(Optional.of(inUse), Optional.empty());
        try (TokenServers servers = new TokenServers(directory, List.of(security, security));
                var lock = servers.library(1).locks().lock("kept", Duration.ofSeconds(60))) {
            Files.writeString(inUse.authority(), Files.readString(old.get(2)) + Files.readString(next.get(2)));
            letChecksPass();
            Files.copy(next.get(0), inUse.certificate(), REPLACE_EXISTING);
            Files.copy(next.get(1), inUse.key(), REPLACE_EXISTING);
            letChecksPass();
            Files.copy(next.get(2), inUse.authority(), REPLACE_EXISTING);
            letChecksPass();
            Eventually.await("the lock is confirmed", lock::isValid);

            HttpClient client = HttpClient.newBuilder()
                    .sslContext(Security.trusting(next.get(2)))
                    .build();
            String url = servers.url(0).replace("http:", "https:");
            HttpResponse<String> relayed = client.send(
                    HttpRequest.newBuilder(URI.create(url + "/cluster?at=n2")).build(),
                    HttpResponse.BodyHandlers.ofString());
            assertEquals(200, relayed.statusCode(), relayed.body());
            HttpRequest events = HttpRequest.newBuilder(URI.create(url + "/events?scope=cluster"))
                    .build();
            try (Stream<String> lines =
                    client.send(events, HttpResponse.BodyHandlers.ofLines()).body()) {
                assertTrue(lines.anyMatch(line -> line.contains("\"node\":\"n2\"")));
            }
        }
    }
}
