package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Nodes and clients that have addresses, and were given no transport. */
class DefaultTransportTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static Sinkron.Builder node(String name) {
        return Sinkron.builder().node(name).volatileLog();
    }

    @Test
    @Tag("slow")
    void membersAndClientsFindEachOtherOverTcp() throws Exception {
        String members = "n1=127.0.0.1:" + FreePorts.next() + ",n2=127.0.0.1:" + FreePorts.next();
        String third = "127.0.0.1:" + FreePorts.next();
        try (Sinkron first = node("n1").members(members).start();
                Sinkron second = node("n2").members(members).start();
                Sinkron joiner = node("n3").join(members + ",n3=" + third).start();
                Sinkron pod = node("n4").members(members).clientIfNotMember().start();
                Sinkron client = Sinkron.client().servers(members).start()) {
            first.awaitReady(PATIENCE);
            first.cluster().addVoter("n3", third);
            for (Sinkron each : List.of(second, joiner, pod, client)) {
                each.awaitReady(PATIENCE);
                each.locks().lock("report", PATIENCE).close();
            }
            assertTrue(pod.isClient());
        }
    }

    @Test
    void aNodeThatIsAloneOpensNoPort() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Sinkron alone = node("n1")
                        .members("n1=127.0.0.1:" + taken.getLocalPort())
                        .start()) {
            alone.awaitReady(PATIENCE);
        }
    }

    @Test
    void membersWithoutAddressesNeedATransport() {
        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> node("n1").join(List.of("n2")).start())
                .getMessage();
        assertTrue(message.startsWith("a cluster of more than one node needs a transport"), message);
    }

    @ParameterizedTest
    @CsvSource({
        "http://sinkron:8081, http://sinkron:8081, sinkron",
        "HTTPS://user:secret@[::1]/api, HTTPS://[::1]/api, [::1]"
    })
    void aUrlOfTheHttpApiIsRefusedWithTheRightForm(String url, String shown, String host) {
        assertEquals(
                "'" + shown + "' in servers is a URL of the HTTP API. A client needs host:port with the port of the"
                        + " members, as in servers(\"" + host + ":7401\")",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> Sinkron.client().servers(url).start())
                        .getMessage());
    }
}
