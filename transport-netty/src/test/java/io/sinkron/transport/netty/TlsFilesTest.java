package io.sinkron.transport.netty;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.sinkron.spi.contract.Note;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keys and certificates in the forms that OpenSSL and other tools write. */
@Tag("slow")
class TlsFilesTest {
    private static final String EC = "ecparam -name prime256v1 -genkey";

    @TempDir
    private Path directory;

    private void openssl(String arguments) throws Exception {
        Process process = new ProcessBuilder(("openssl " + arguments).split(" ", -1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("openssl.log").toFile())
                .start();
        assertEquals(0, process.waitFor(), Files.readString(directory.resolve("openssl.log")));
    }

    /** Makes a key, and a certificate for the nodes n1 and n2 that is its own authority. */
    private TlsOptions pair(String name, String makeKey) throws Exception {
        openssl(makeKey.replaceFirst("^\\w+", "$0 -out " + name + ".key"));
        openssl("req -x509 -days 2 -addext subjectAltName=DNS:n1,DNS:n2 -subj /CN=%1$s -key %1$s.key -out %1$s.crt"
                .formatted(name));
        Path certificate = directory.resolve(name + ".crt");
        return new TlsOptions(certificate, directory.resolve(name + ".key"), certificate);
    }

    private TlsOptions expired() throws Exception {
        TlsOptions files = pair("old", EC);
        openssl("req -new -subj /CN=old -key old.key -out old.csr");
        openssl("x509 -req -in old.csr -signkey old.key -days -1 -out old.crt");
        return files;
    }

    private static void assertNodesTalk(TlsOptions files) throws Exception {
        try (Node one = Node.start("n1", Node.options().withTls(files));
                Node two = Node.start("n2", Node.options().withTls(files))) {
            Node.join(one, two);
            one.send(two, Note.of(1, 10));
            assertEquals(Note.of(1, 10), two.next());
        }
    }

    private static void assertRefused(TlsOptions files, Path atFault, String cause) {
        String message = assertThrows(IOException.class, () -> Tls.load(files)).getMessage();
        assertTrue(message.contains("'" + atFault + "' " + cause), message);
    }

    /** Returns the subject of the certificate that a new connection shows. */
    private static String shown(Tls tls) throws Exception {
        SSLEngine client = tls.client(ByteBufAllocator.DEFAULT).engine();
        SSLEngine server = tls.webEngine();
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.wrap(ByteBuffer.allocate(0), hello);
        server.unwrap(hello.flip(), ByteBuffer.allocate(1 << 16));
        server.getDelegatedTask().run();
        return server.getHandshakeSession().getLocalPrincipal().getName();
    }

    private static void renew(TlsOptions inUse, Path certificate, Path key) throws Exception {
        Files.copy(certificate, inUse.certificate(), REPLACE_EXISTING);
        Files.copy(key, inUse.key(), REPLACE_EXISTING);
        Thread.sleep(1_050); // files are looked at once a second
    }

    @ParameterizedTest
    @CsvSource({
        "genrsa -traditional 2048, BEGIN RSA PRIVATE KEY",
        "ecparam -name prime256v1 -genkey, BEGIN EC PRIVATE KEY",
        "ecparam -name secp521r1 -genkey -noout, BEGIN EC PRIVATE KEY",
        "genpkey -algorithm RSA, BEGIN PRIVATE KEY",
        "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384, BEGIN PRIVATE KEY",
        "genpkey -algorithm ED25519, BEGIN PRIVATE KEY"
    })
    void nodesTalkWithEveryFormOfKey(String makeKey, String form) throws Exception {
        TlsOptions files = pair("node", makeKey);
        assertTrue(Files.readString(files.key()).contains(form));
        assertNodesTalk(files);
    }

    @Test
    void filesMayBeJoinedOrSavedByWindows() throws Exception {
        TlsOptions files = pair("node", EC);
        String both = "\uFEFF" + Files.readString(files.key()) + Files.readString(files.certificate());
        Path windows = Files.writeString(directory.resolve("windows.pem"), both.replace("\n", " \r\n"));
        assertNodesTalk(new TlsOptions(windows, windows, windows));
    }

    @Test
    void otherFormsAreRefusedWithTheCure() throws Exception {
        TlsOptions good = pair("node", EC);
        String key = Files.readString(good.key());
        Path wide = Files.writeString(directory.resolve("wide.pem"), key, UTF_16);
        assertRefused(
                new TlsOptions(good.certificate(), wide, good.authority()),
                wide,
                "has no private key in PEM (BEGIN PRIVATE KEY); save UTF-16 as UTF-8");
        Path json = Files.writeString(directory.resolve("json.pem"), key.replace("\n", "\\n"));
        assertRefused(
                new TlsOptions(good.certificate(), json, good.authority()),
                json,
                "has a block EC PRIVATE KEY that is not valid base64; its lines must end with real line breaks");
        openssl("x509 -in node.crt -outform DER -out node.cer");
        Path der = directory.resolve("node.cer");
        assertRefused(
                new TlsOptions(good.certificate(), good.key(), der),
                der,
                "has no certificate in PEM (BEGIN CERTIFICATE to END CERTIFICATE); convert DER");
    }

    @Test
    void anotherKeyOrAnExpiredCertificateIsRefusedAtTheStart() throws Exception {
        TlsOptions good = pair("node", EC);
        for (TlsOptions other : List.of(pair("ec", EC), pair("ed", "genpkey -algorithm ED25519"))) {
            assertRefused(
                    new TlsOptions(good.certificate(), other.key(), good.authority()),
                    other.key(),
                    "has a key that is damaged, or doesn't fit the certificate of CN=node");
        }
        TlsOptions old = expired();
        assertRefused(old, old.certificate(), "has a certificate that expired at ");
    }

    @Test
    void aBadRenewalLeavesTheOldPairInUse() throws Exception {
        TlsOptions first = pair("first", EC);
        TlsOptions second = pair("second", EC);
        TlsOptions old = expired();
        Certificates keytool = new Certificates(directory);
        keytool.authority("ours");
        keytool.node("early", "CN=early", "ours", "-startdate", "+1d");
        TlsOptions early = keytool.options("early", "ours");
        Path authorities = Files.writeString(
                directory.resolve("ca.crt"),
                Files.readString(first.certificate())
                        + Files.readString(second.certificate())
                        + Files.readString(early.authority()));
        Path firstKey = Files.copy(first.key(), directory.resolve("copy.key"));
        Tls tls = Tls.load(new TlsOptions(first.certificate(), first.key(), authorities));
        renew(first, second.certificate(), firstKey);
        assertEquals("CN=first", shown(tls));
        renew(first, old.certificate(), old.key());
        assertEquals("CN=first", shown(tls));
        renew(first, early.certificate(), early.key());
        assertEquals("CN=first", shown(tls));
        renew(first, second.certificate(), second.key());
        assertEquals("CN=second", shown(tls));
    }
}
