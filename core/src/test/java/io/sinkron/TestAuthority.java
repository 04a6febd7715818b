package io.sinkron;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate authority that encodes its X.509 certificates itself (RFC 5280). Unlike {@link Keytool}, it takes
 * milliseconds, and it can write names that the JDK refuses to parse.
 */
public final class TestAuthority {
    private static final int SEQUENCE = 0x30;
    private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");
    private static final byte[] VERSION_3 = hex("a003020102");
    private static final byte[] IS_AUTHORITY = hex("300f0603551d130101ff040530030101ff");
    private static final byte[] ALTERNATIVE_NAMES = hex("0603551d11");

    private final Path directory;
    private final KeyPair own = newKeys();
    private int serial;

    /** The three files that a node needs for TLS. */
    public record Issued(Path certificate, Path key, Path authority) {
        public X509Certificate read() throws IOException, GeneralSecurityException {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(Files.readAllBytes(certificate)));
        }
    }

    public TestAuthority(Path directory) throws IOException, GeneralSecurityException {
        this.directory = directory;
        pem("ca.crt", "CERTIFICATE", certificate("authority", own, IS_AUTHORITY));
    }

    /** Issues a certificate with roles or rights in the cluster {@code sinkron}, such as {@code service/billing}. */
    public Issued issue(String commonName, String... words) throws IOException, GeneralSecurityException {
        return issueWithNames(
                commonName,
                Stream.of(words).map(word -> "URI:sinkron://sinkron/" + word).toArray(String[]::new));
    }

    /** Issues a certificate with alternative names that each begin with {@code URI:} or {@code DNS:}. */
    public Issued issueWithNames(String commonName, String... names) throws IOException, GeneralSecurityException {
        byte[][] encoded = Stream.of(names)
                .map(name -> der(
                        name.startsWith("URI:") ? 0x86 : 0x82, name.substring(4).getBytes(StandardCharsets.UTF_8)))
                .toArray(byte[][]::new);
        KeyPair keys = newKeys();
        byte[] extension = der(SEQUENCE, ALTERNATIVE_NAMES, der(0x04, der(SEQUENCE, encoded)));
        byte[] certificate = certificate(commonName, keys, extension);
        return new Issued(
                pem(commonName + "-" + serial + ".crt", "CERTIFICATE", certificate),
                pem(
                        commonName + "-" + serial + ".key",
                        "PRIVATE KEY",
                        keys.getPrivate().getEncoded()),
                directory.resolve("ca.crt"));
    }

    private byte[] certificate(String commonName, KeyPair keys, byte[] extension) throws GeneralSecurityException {
        serial++;
        byte[] content = der(
                SEQUENCE,
                VERSION_3,
                der(0x02, new byte[] {1, (byte) (serial >> 8), (byte) serial}),
                ECDSA_WITH_SHA256,
                new X500Principal("CN=authority").getEncoded(),
                der(SEQUENCE, time(Duration.ofDays(-1)), time(Duration.ofDays(90))),
                new X500Principal("CN=" + commonName).getEncoded(),
                keys.getPublic().getEncoded(),
                der(0xA3, der(SEQUENCE, extension)));
        Signature signer = Signature.getInstance("SHA256withECDSA");
        signer.initSign(own.getPrivate());
        signer.update(content);
        return der(SEQUENCE, content, ECDSA_WITH_SHA256, der(0x03, new byte[1], signer.sign()));
    }

    private static byte[] time(Duration fromNow) {
        String text = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'", Locale.ROOT)
                .format(Instant.now().plus(fromNow).atOffset(ZoneOffset.UTC));
        return der(0x18, text.getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Stream.of(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0xFF) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 0x7F) {
            out.write(0x81);
        }
        out.write(length);
        Stream.of(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private Path pem(String file, String type, byte[] content) throws IOException {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return Files.writeString(
                directory.resolve(file), "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n");
    }
}
