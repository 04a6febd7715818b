package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.ssl.OpenSsl;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Tools;
import io.sinkron.redis.RedisOptions;
import io.sinkron.redis.RedisStores;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** An application brings parts and versions of Netty that Sinkron's own class path doesn't have. */
@Tag("slow")
class ApplicationsLibrariesTest {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @Test
    @EnabledOnOs(OS.LINUX)
    void membersWithEd25519KeysConnectBesideTcnative(@TempDir Path directory) throws Exception {
        String key = directory.resolve("member.key").toString();
        String certificate = directory.resolve("member.crt").toString();
        String openssl = Tools.required("openssl");
        Tools.run(Map.of(), List.of(openssl, "genpkey", "-algorithm", "ed25519", "-out", key));
        String role = "subjectAltName=URI:sinkron://sinkron/member";
        Tools.run(
                Map.of(),
                List.of(
                        openssl,
                        "req",
                        "-x509",
                        "-subj",
                        "/CN=member",
                        "-addext",
                        role,
                        "-key",
                        key,
                        "-out",
                        certificate));
        String members = "n1=127.0.0.1:" + FreePorts.next() + ",n2=127.0.0.1:" + FreePorts.next();
        List<String> printed = run(
                Tools.jars("tcnative") + File.pathSeparator + CLASS_PATH, TwoMembers.class, members, certificate, key);
        assertTrue(printed.contains("ready, and OpenSSL is available: true"), printed::toString);
    }

    /** That native library loads beside newer parts of Netty, and then lacks a function that they call. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void anOlderEpollIsNotUsedAndRedisNamesTheCure() throws Exception {
        String mixed = Stream.of(CLASS_PATH.split(File.pathSeparator))
                .filter(entry -> !new File(entry).getName().matches("netty-transport-\\w+-epoll.*"))
                .collect(Collectors.joining(File.pathSeparator, Tools.jars("older-epoll") + File.pathSeparator, ""));
        List<String> printed = run(mixed, MemberAndClient.class, "127.0.0.1:" + FreePorts.next());
        assertTrue(printed.contains("locked: true"), printed::toString);
        assertEquals(
                1,
                printed.stream()
                        .filter(line -> line.contains("uses NIO instead of epoll"))
                        .count(),
                printed::toString);
        try (LocalRedis redis = LocalRedis.start()) {
            List<String> refusal = run(mixed, WithRedis.class, redis.uri());
            assertTrue(
                    refusal.stream().anyMatch(line -> line.startsWith("import io.netty:netty-bom")), refusal::toString);
        }
    }

    private static List<String> run(String classPath, Class<?> main, String... arguments) throws Exception {
        return Tools.run(
                Map.of(),
                Stream.concat(
                                Stream.of(
                                        Tools.JAVA,
                                        "-XX:TieredStopAtLevel=1",
                                        "-Xmx256m",
                                        "-cp",
                                        classPath,
                                        main.getName()),
                                Stream.of(arguments))
                        .toList());
    }

    static final class TwoMembers {
        private TwoMembers() {}

        public static void main(String[] arguments) throws IOException {
            TlsOptions tls = new TlsOptions(Path.of(arguments[1]), Path.of(arguments[2]), Path.of(arguments[1]));
            try (Sinkron first = start("n1", arguments[0], tls);
                    Sinkron second = start("n2", arguments[0], tls)) {
                first.awaitReady(Duration.ofSeconds(40));
                second.awaitReady(Duration.ofSeconds(40));
                System.out.println("ready, and OpenSSL is available: " + OpenSsl.isAvailable());
            }
        }

        private static Sinkron start(String name, String members, TlsOptions tls) throws IOException {
            return Sinkron.builder()
                    .node(name)
                    .members(members)
                    .volatileLog()
                    .transport(NettyTransport.create(tls))
                    .start();
        }
    }

    static final class MemberAndClient {
        private MemberAndClient() {}

        public static void main(String[] arguments) throws IOException {
            System.setErr(System.out);
            try (Sinkron member = Sinkron.builder()
                            .node("n1")
                            .members("n1=" + arguments[0])
                            .volatileLog()
                            .transport(NettyTransport.create())
                            .start();
                    Sinkron client = Sinkron.client().servers(arguments[0]).start()) {
                member.awaitReady(Duration.ofSeconds(40));
                client.awaitReady(Duration.ofSeconds(40));
                System.out.println("locked: " + client.locks().tryLock("stock").isPresent());
            }
        }
    }

    static final class WithRedis {
        private WithRedis() {}

        public static void main(String[] arguments) {
            try {
                RedisStores.connect(arguments[0], RedisOptions.DEFAULT).close();
            } catch (IOException refused) {
                System.out.println(refused.getMessage());
            }
        }
    }
}
