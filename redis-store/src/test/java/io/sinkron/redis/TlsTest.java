package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.assertRefused;
import static io.sinkron.redis.StoreCalls.assertServes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CertificateExpiry;
import io.sinkron.FreePorts;
import io.sinkron.pem.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A Redis with TLS as it comes: it wants a client certificate of its own authority. */
@Tag("slow")
class TlsTest {
    private static final String EC = "ecparam -name prime256v1 -genkey";

    @TempDir
    private static Path directory;

    private static RedisProcess redis;
    private static String port;

    @BeforeAll
    static void start() throws Exception {
        openssl("ecparam -name prime256v1 -genkey -out ca.key");
        openssl("req -x509 -key ca.key -out ca.pem -days 2 -subj /CN=authority");
        issue("server", EC);
        issue("client", EC);
        port = Integer.toString(FreePorts.next());
        redis = RedisProcess.startBinary(
                RedisProcess.required(),
                "tls-port",
                port,
                "tls-cert-file",
                file("server.pem"),
                "tls-key-file",
                file("server.key"),
                "tls-ca-cert-file",
                file("ca.pem"));
    }

    @AfterAll
    static void stop() {
        if (redis != null) {
            redis.close();
        }
    }

    private static void openssl(String arguments) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(("openssl " + arguments).split(" "))
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), output);
        } catch (IOException e) {
            Assumptions.abort("TLS needs openssl for a certificate: " + e.getMessage());
        }
    }

    private static void issue(String name, String keyCommand) throws InterruptedException {
        openssl(keyCommand + " -out " + name + ".key");
        openssl("req -x509 -CA ca.pem -CAkey ca.key -days 2 -addext subjectAltName=IP:127.0.0.1 -subj /CN=" + name
                + " -key " + name + ".key -out " + name + ".pem");
    }

    private static String file(String name) {
        return directory.resolve(name).toString();
    }

    private static String trusting() {
        return "rediss://127.0.0.1:" + port + "?tlsCa=" + file("ca.pem");
    }

    private static String uri(String certificate, String key) {
        return trusting() + "&tlsCert=" + file(certificate) + "&tlsKey=" + file(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"genrsa -traditional", "genpkey -algorithm RSA", "genpkey -algorithm ed25519"})
    void aClientCertificateWorksWithEachOtherFormOfKey(String keyCommand) throws Exception {
        issue("form", keyCommand);
        assertServes(uri("form.pem", "form.key"));
    }

    @Test
    void oneFileWithBothAsWindowsSavesItWorks() throws Exception {
        String both = Files.readString(Path.of(file("client.key"))) + Files.readString(Path.of(file("client.pem")));
        Files.writeString(Path.of(file("both.pem")), "\uFEFF" + both.replace("\n", "\r\n"), StandardCharsets.UTF_8);
        assertServes(uri("both.pem", "both.pem"));
    }

    @Test
    void theKeyStoreOfTheJvmCountsWhereTheUriNamesNoCertificate() throws Exception {
        assertRefused(trusting(), "cannot connect to Redis at rediss://");
        openssl("pkcs12 -export -in client.pem -inkey client.key -passout pass:secret -out client.p12");
        System.setProperty("javax.net.ssl.keyStore", file("client.p12"));
        System.setProperty("javax.net.ssl.keyStorePassword", "secret");
        try {
            assertServes(trusting());
        } finally {
            System.clearProperty("javax.net.ssl.keyStore");
            System.clearProperty("javax.net.ssl.keyStorePassword");
        }
    }

    @Test
    void theServerMustHaveACertificateOfTheAuthorityForItsName() throws Exception {
        String good = uri("client.pem", "client.key");
        String trustsJava = good.replace("tlsCa=" + file("ca.pem"), "");
        assertRefused(trustsJava, "certification path");
        assertServes(trustsJava + "&verifyPeer=NONE");
        assertServes(good.replace("rediss://", "redis+tls://"));
        assertServes(good.replace("127.0.0.1", "localhost") + "&verifyPeer=CA");
        assertRefused(good.replace("ca.pem", "client.pem"), "certification path");
        assertRefused(good.replace("127.0.0.1", "localhost"), "localhost found");
    }

    @Test
    void aFileThatCannotBeUsedIsNamedWithTheCause() throws Exception {
        assertRefused(uri("client.pem", "absent.key"), "absent.key' does not exist");
        assertRefused(uri("client.pem", "server.key"), "doesn't fit the certificate of CN=client");
        assertRefused(uri("client.key", "client.key"), "client.key' has no certificate");
        assertRefused(uri("client.pem", "client.pem"), "client.pem' has no private key");
        openssl("pkey -in client.key -aes128 -passout pass:secret -out locked.key");
        assertRefused(uri("client.pem", "locked.key"), "encrypted");
        Pem pem = new Pem("client.pem", Files.readAllBytes(Path.of(file("client.pem"))));
        Instant later = Instant.now().plus(Duration.ofDays(3));
        assertTrue(assertThrows(GeneralSecurityException.class, () -> pem.chain(later))
                .getMessage()
                .contains("expired at"));
    }

    @Test
    void renewedFilesCountForNewConnectionsOnceTheyFit() throws Exception {
        issue("renewed", EC);
        try (RedisStores stores = RedisStores.connect(uri("renewed.pem", "renewed.key"), RedisProcess.OPTIONS)) {
            openssl("ecparam -name prime256v1 -genkey -out next.key");
            openssl("req -x509 -key next.key -out next.pem -days 2 -subj /CN=next");
            replace("next.key", "renewed.key");
            redis.command("CLIENT", "KILL", "TYPE", "normal");
            assertServes(stores);

            replace("next.pem", "renewed.pem");
            redis.command("CONFIG", "SET", "tls-ca-cert-file", file("next.pem"));
            redis.command("CLIENT", "KILL", "TYPE", "normal");
            assertServes(stores);
        } finally {
            redis.command("CONFIG", "SET", "tls-ca-cert-file", file("ca.pem"));
        }
    }

    @Test
    void theStoresTellWhenTheirCertificatesEndAlsoAfterARenewal() throws Exception {
        issue("ending", EC);
        try (RedisStores stores = RedisStores.connect(uri("ending.pem", "ending.key"), RedisProcess.OPTIONS)) {
            List<CertificateExpiry> ends = stores.queueStore().certificates();
            assertEquals(
                    List.of("CN=ending", "CN=authority"),
                    ends.stream().map(CertificateExpiry::subject).toList());
            assertEquals(ends, stores.memoryStore().certificates());
            Instant month = Instant.now().plus(Duration.ofDays(30));
            assertTrue(ends.get(0).notAfter().isBefore(month));
            openssl("req -x509 -CA ca.pem -CAkey ca.key -days 90 -subj /CN=ending -key ending.key -out ending.pem");
            assertTrue(stores.queueStore().certificates().get(0).notAfter().isAfter(month));
        }
    }

    private static void replace(String from, String to) throws IOException {
        Files.copy(Path.of(file(from)), Path.of(file(to)), StandardCopyOption.REPLACE_EXISTING);
    }
}
