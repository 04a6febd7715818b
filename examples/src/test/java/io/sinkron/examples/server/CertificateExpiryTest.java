package io.sinkron.examples.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.FreePorts;
import io.sinkron.Keytool;
import io.sinkron.Sinkron;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(90)
class CertificateExpiryTest {
    private static final String NAMES = "san=uri:sinkron://sinkron/member,uri:sinkron://sinkron";

    private static List<String> expiring(Sinkron node) {
        return node.cluster().findings().stream()
                .filter(FindingCode.CERTIFICATE_EXPIRING::matches)
                .map(Finding::subject)
                .toList();
    }

    @Test
    void membersAndClientsWarnUntilTheFilesAreRenewed(@TempDir Path directory) throws Exception {
        Keytool keytool = new Keytool(directory);
        keytool.authority("ca");
        keytool.node("old", "CN=old", "ca", "-ext", NAMES, "-startdate", "-6d", "-validity", "7");
        keytool.node("new", "CN=new", "ca", "-ext", NAMES, "-validity", "7");
        List<Path> files = keytool.files("old", "ca");
        TlsOptions tls = new TlsOptions(files.get(0), files.get(1), files.get(2));
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = Sinkron.builder()
                        .node("n1")
                        .members("n1=" + address)
                        .volatileLog()
                        .transport(NettyTransport.create(tls))
                        .start();
                Sinkron client = Sinkron.client()
                        .servers(address)
                        .transport(NettyTransport.create(tls))
                        .start()) {
            member.awaitReady(Duration.ofMinutes(1));
            for (Sinkron node : List.of(member, client)) {
                assertEquals(List.of("transport certificate 'CN=old'"), expiring(node));
            }
            List<Path> renewed = keytool.files("new", "ca");
            Files.copy(renewed.get(0), files.get(0), StandardCopyOption.REPLACE_EXISTING);
            Files.copy(renewed.get(1), files.get(1), StandardCopyOption.REPLACE_EXISTING);
            for (Sinkron node : List.of(member, client)) {
                while (!expiring(node).isEmpty()) {
                    Thread.sleep(100);
                }
                assertEquals(
                        List.of("CN=new", "CN=ca"),
                        node.cluster().certificates().stream()
                                .map(CertificateExpiry::subject)
                                .toList());
            }
        }
    }
}
