package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Open connections end with the certificates that admitted them, unless that would stop the cluster. */
@Tag("slow")
class CertificateWatchTest {
    private static final String MEMBER = "san=uri:sinkron://cluster/member";

    @TempDir
    private static Path directory;

    private static Certificates certificates;

    @BeforeAll
    static void makeCertificates() throws Exception {
        certificates = new Certificates(directory);
        certificates.authority("old");
        certificates.authority("new");
        certificates.node("middle", "CN=middle", "new", "-ext", "bc:c");
        certificates.node("stolen", "CN=stolen", "old", "-ext", MEMBER);
        certificates.node("good", "CN=good", "new", "-ext", MEMBER);
        certificates.node("indirect", "CN=indirect", "middle", "-ext", MEMBER);
    }

    /** Replaces a file by the given certificates, and leaves its time as it was. */
    private static Path bundle(String file, String... aliases) throws Exception {
        StringBuilder text = new StringBuilder();
        for (String alias : aliases) {
            text.append(Files.readString(certificates.options(alias, alias).certificate()));
        }
        Path next = Files.writeString(directory.resolve("next"), text);
        Files.setLastModifiedTime(next, FileTime.fromMillis(0));
        return Files.move(next, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }

    private static NettyTransportOptions with(Path authorities, String... chain) throws Exception {
        Path key = certificates.options(chain[0], chain[0]).key();
        return Client.patient().withTls(new TlsOptions(bundle(chain[0] + ".chain", chain), key, authorities));
    }

    /** Lets the nodes reload their files and check their connections. */
    private static void letChecksPass() throws InterruptedException {
        Thread.sleep(3_500);
    }

    private static int links(Node node) {
        return node.transport.stats().connectedIn() + node.transport.stats().connectedOut();
    }

    @Test
    void removingAnAuthorityClosesItsClientsAndMembersAndNoOthers() throws Exception {
        Path both = bundle("both", "old", "new");
        try (Node member = Node.start("n1", with(bundle("changing", "old", "new"), "indirect", "middle"));
                Node thief = Node.start("n2", with(both, "stolen"));
                Client stolen = new Client(with(both, "stolen"));
                Client good = new Client(with(both, "good"));
                Client indirect = new Client(with(both, "indirect", "middle"))) {
            Node.join(member, thief);
            Client.Pair ofStolen = stolen.connect(member);
            Client.Pair ofGood = good.connect(member);
            Client.Pair ofIndirect = indirect.connect(member);
            bundle("changing", "new");
            Node.await("the client is cut off", () -> stolen.ends.isClosed(ofStolen.atClient()));
            Node.await("the member is cut off", () -> links(member) == 0);
            letChecksPass();
            good.assertTalks(member, ofGood, 10);
            indirect.assertTalks(member, ofIndirect, 10);
        }
    }

    @Test
    void aClientLeavesAMemberWhoseAuthorityWasRemoved() throws Exception {
        try (Node thief = Node.start("n1", with(bundle("both", "old", "new"), "stolen"));
                Client client = new Client(with(bundle("changing", "old", "new"), "good"))) {
            Client.Pair pair = client.connect(thief);
            bundle("changing", "new");
            Node.await("the client has left", () -> client.ends.isClosed(pair.atClient()));
        }
    }

    @Test
    void aWrongAuthorityFileClosesNothingUntilItAcceptsTheMemberAgain() throws Exception {
        try (Node member = Node.start("n1", with(bundle("changing", "old", "new"), "good"));
                Client client = new Client(with(bundle("both", "old", "new"), "stolen"))) {
            Client.Pair pair = client.connect(member);
            bundle("changing", "middle");
            letChecksPass();
            client.assertTalks(member, pair, 10);
            bundle("changing", "middle", "new");
            Node.await("the client is cut off", () -> client.ends.isClosed(pair.atClient()));
        }
    }

    @Test
    void expiryClosesOnlyClientsAndOnlyAtAMemberWithAValidCertificate() throws Exception {
        Path trusted = bundle("changing", "old", "new");
        Path both = bundle("both", "old", "new");
        try (Node member = Node.start("n1", with(trusted, "good"));
                Client good = new Client(with(both, "good"))) {
            Client.Pair ofGood = good.connect(member);
            String start = "-" + Duration.ofDays(2).minusSeconds(15).toSeconds() + "S";
            certificates.node("brief", "CN=brief", "new", "-ext", MEMBER, "-startdate", start);
            NettyTransportOptions brief = with(both, "brief");
            try (Node forgotten = Node.start("n2", brief);
                    Client client = new Client(brief)) {
                Node.join(member, forgotten);
                Client.Pair atValid = client.connect(member);
                Client.Pair atExpired = client.connect(forgotten);
                member.clients.reason(atValid.atMember());
                // The links are checked again, after their expiry. TLS alone accepts a certificate that is listed here.
                bundle("changing", "new");
                letChecksPass();
                bundle("changing", "new", "brief");
                letChecksPass();
                client.assertFails(member.address(), "a client's certificate expired at");
                assertFalse(client.ends.isClosed(atExpired.atClient()));
                good.assertTalks(member, ofGood, 10);
                assertEquals(List.of(4, 4), List.of(links(member), links(forgotten)));
            }
        }
    }
}
