package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member listens outside loopback only with TLS, or if its transport is marked as insecure. */
class OpenPortTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final int port = FreePorts.next();
    private final String address = "127.0.0.1:" + port;

    @TempDir
    private Path directory;

    OpenPortTest() throws IOException {}

    private NettyTransportOptions boundTo(String host) {
        return NettyTransportOptions.ofTexts(host + ":" + port, Map.of(NodeId.of("n1"), address));
    }

    private Sinkron.Builder member() {
        return Sinkron.builder().node("n1").members("n1=" + address).dataDirectory(directory.resolve("data"));
    }

    private void assertServes(NettyTransport ofMember, NettyTransport ofClient) throws IOException {
        try (Sinkron member = member().transport(ofMember).start();
                Sinkron client =
                        Sinkron.client().servers(address).transport(ofClient).start()) {
            client.awaitReady(PATIENCE);
            try (var held = client.locks().lock("report", PATIENCE)) {
                assertTrue(member.locks().tryLock(held.name()).isEmpty());
            }
        }
    }

    private void assertRefused(Sinkron.Builder builder) throws IOException {
        String message =
                assertThrows(IOException.class, () -> builder.start().close()).getMessage();
        assertTrue(message.contains(":" + port + ", so this member needs TLS"), message);
        assertTrue(message.contains("sinkron credentials") && message.contains("insecure()"), message);
        new ServerSocket(port).close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "[::]"})
    void theBoundAddressDecidesAndNotTheMemberList(String host) throws IOException {
        assertRefused(member().transport(new NettyTransport(boundTo(host))));
    }

    @Test
    void theDefaultTransportIsRefusedToFoundersAndJoiners() throws IOException {
        String members = "n1=0.0.0.0:" + port + ",n2=127.0.0.1:" + FreePorts.next();
        assertRefused(member().members(members));
        assertRefused(member().join(members));
    }

    @Test
    void aRefusedMemberStartsOnceItIsInsecure() throws IOException {
        assertRefused(member().transport(new NettyTransport(boundTo("0.0.0.0"))));
        assertServes(new NettyTransport(boundTo("0.0.0.0")).insecure(), NettyTransport.create());
    }

    @Test
    void aNameOfLoopbackNeedsNothingAndNeitherDoesAClient() throws IOException {
        assertServes(new NettyTransport(boundTo("localhost")), new NettyTransport(boundTo("0.0.0.0")));
    }

    @Test
    @Tag("slow")
    void aMemberWithTlsListensAnywhere() throws Exception {
        TlsOptions tls = new SharedCertificates(directory).issue("member", "URI:sinkron://sinkron/member");
        assertServes(new NettyTransport(boundTo("0.0.0.0").withTls(tls)), NettyTransport.create(tls));
    }
}
