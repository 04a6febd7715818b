package io.sinkron.transport.netty;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import io.netty.util.Version;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * An application has its own options of the JVM, and its own Netty. For an old Netty, the test puts a class that lacks
 * one method at the front of the class path.
 */
@Tag("slow")
class ApplicationsJvmTest {
    private static final String WORKS = "the client works";
    private static final String LOOKED_UP = "the look-up has returned";
    private static final String RESOLVER = "resolver/dns/DnsNameResolverBuilder";
    private static final String EXPLANATION = "the class path has Netty 4.1.1.Final and "
            + Version.identify().get("netty-common").artifactVersion() + "; import a recent io.netty:netty-bom";

    @TempDir
    private Path directory;

    @Test
    void aClientWithoutSniIsRecognized() throws Exception {
        assertPrints(WORKS, runCluster("-Djsse.enableSNIExtension=false"));
    }

    @ParameterizedTest
    @CsvSource({
        "util/internal/PlatformDependent, maxDirectMemory",
        "handler/ssl/SslContextBuilder, clientAuth",
        "channel/epoll/Epoll, isAvailable"
    })
    void aStartThatMissesAMethodNamesTheVersionsAndTheWayOut(String type, String method) throws Exception {
        remove(type, method);
        String printed = runCluster();
        assertPrints("member: the transport cannot start: " + EXPLANATION, printed);
        assertPrints("client: the transport cannot start: " + EXPLANATION, printed);
        assertPrints(method, printed);
    }

    @Test
    void aConnectionThatMissesAMethodNamesThemToo() throws Exception {
        remove("handler/ssl/SslHandler", "setCloseNotifyFlushTimeoutMillis");
        assertPrints("cannot set up a connection: " + EXPLANATION, runCluster("-Dpatience=5"));
    }

    @Test
    void aLookUpThatMissesAMethodSaysSoAndLeavesTheNameToTheJvm() throws Exception {
        remove(RESOLVER, "hostsFileEntriesResolver");
        String printed = run(LookUp.class);
        assertPrints(LOOKED_UP, printed);
        assertPrints(EXPLANATION, printed);
    }

    private static void assertPrints(String expected, String printed) {
        assertTrue(printed.contains(expected), printed);
    }

    /** Renames a method in the constant pool of its class, so that only other classes miss it. */
    private void remove(String type, String method) throws IOException {
        String file = "io/netty/" + type + ".class";
        try (InputStream in = ClassLoader.getSystemResourceAsStream(file)) {
            String bytes = new String(in.readAllBytes(), ISO_8859_1);
            String constant = "\0" + (char) method.length() + method;
            assertTrue(bytes.contains(constant), method);
            write(file, bytes.replace(constant, constant.toUpperCase(Locale.ROOT)));
        }
        write("META-INF/io.netty.versions.properties", "netty-part.version=4.1.1.Final");
    }

    private void write(String name, String bytes) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, bytes, ISO_8859_1);
    }

    private String runCluster(String... options) throws Exception {
        new SharedCertificates(directory).issue("member", "URI:sinkron://sinkron/member");
        return run(MemberAndClient.class, options);
    }

    private String run(Class<?> main, String... options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options));
        String classPath = directory + File.pathSeparator + System.getProperty("java.class.path");
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp", classPath, main.getName()));
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the application hangs");
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(output, ISO_8859_1);
    }

    static final class MemberAndClient {
        private MemberAndClient() {}

        public static void main(String[] arguments) throws IOException {
            ((Logger) LoggerFactory.getLogger("io.sinkron.transport.netty")).setLevel(Level.WARN);
            TlsOptions tls = new TlsOptions(Path.of("member.crt"), Path.of("member.key"), Path.of("ca.crt"));
            String members = "n1=127.0.0.1:" + FreePorts.next();
            try {
                Sinkron.builder()
                        .node("n1")
                        .members(members)
                        .transport(NettyTransport.create(tls))
                        .volatileLog()
                        .start();
            } catch (IOException refused) {
                System.out.println("member: " + refused.getMessage());
            }
            try (Sinkron client = Sinkron.client()
                    .servers(members)
                    .transport(NettyTransport.create(tls))
                    .start()) {
                client.awaitReady(Duration.ofSeconds(Integer.getInteger("patience", 40)));
                System.out.println(WORKS);
            } catch (IOException | UnavailableException refused) {
                System.out.println("client: " + refused.getMessage());
            }
            System.exit(0);
        }
    }

    /** Asks a name server of its own, which stays silent. */
    static final class LookUp {
        private LookUp() {}

        public static void main(String[] arguments) throws IOException {
            ((Logger) LoggerFactory.getLogger(Names.class)).setLevel(Level.WARN);
            try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
                var only =
                        new SingletonDnsServerAddressStreamProvider((InetSocketAddress) server.getLocalSocketAddress());
                Names names = new Names(Loops.open(1, "names"), builder -> builder.nameServerProvider(only));
                System.out.println(LOOKED_UP + " " + names.present("pod.test."));
            }
        }
    }
}
