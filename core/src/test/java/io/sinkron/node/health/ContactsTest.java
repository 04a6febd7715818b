package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.machine.cluster.ClusterMessage.Pulse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Which links between members count as broken. */
class ContactsTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");
    private static final long SECOND = 1_000_000_000L;

    private final Contacts contacts = new Contacts(N1);

    private void pulseOfN2(long incarnation, long number, NodeId... heard) {
        contacts.heard(N2, incarnation, SECOND);
        contacts.pulsed(N2, new Pulse(number, new TreeSet<>(List.of(heard)), 0), SECOND);
    }

    private List<String> foundAt(int second) {
        return contacts.judge(new TreeSet<>(List.of(N1, N2, N3)), second * SECOND).stream()
                .map(Finding::message)
                .toList();
    }

    @Test
    void aLinkMustBeBrokenForThreeSecondsWithoutAPause() {
        pulseOfN2(1, 1, N1, N3);
        assertEquals(List.of(), foundAt(1));
        contacts.paused(10 * SECOND);
        assertEquals(List.of(), foundAt(10));
        assertEquals(List.of(), foundAt(12));
        assertEquals(List.of("n3 can't reach n1"), foundAt(13));
    }

    @Test
    void aMemberThatNoneHearsMayBeDownUnlessItIsThisOne() {
        pulseOfN2(1, 1);
        assertEquals(List.of(), foundAt(1));
        assertEquals(List.of("n1 can't reach n2"), foundAt(4));
    }

    @Test
    void aMemberThatHasJustAppearedGetsTwoMoreSeconds() {
        pulseOfN2(1, 1, N1, N3);
        assertEquals(List.of(), foundAt(1));
        assertEquals(List.of(), foundAt(5));
        assertEquals(List.of("n3 can't reach n1"), foundAt(6));

        pulseOfN2(1, 2, N1);
        assertEquals(List.of(), foundAt(7));
        pulseOfN2(1, 3, N1, N3);
        assertEquals(List.of(), foundAt(8));
        assertEquals(List.of(), foundAt(12));
        assertEquals(List.of("n3 can't reach n1"), foundAt(13));
    }

    @Test
    void aLowerPulseCountsOnlyAfterARestart() {
        pulseOfN2(1, 9);
        pulseOfN2(1, 8);
        assertEquals(9, contacts.pulse(N2).orElseThrow().number());
        pulseOfN2(2, 1);
        assertEquals(1, contacts.pulse(N2).orElseThrow().number());
    }

    @Test
    void aPulseIsForgottenAlthoughOtherMessagesCome() {
        pulseOfN2(1, 1);
        contacts.heard(N2, 1, 2 * SECOND);
        contacts.expire(4 * SECOND - 1);
        assertTrue(contacts.pulse(N2).isPresent());
        contacts.expire(4 * SECOND);
        assertEquals(Optional.empty(), contacts.pulse(N2));
        assertEquals(Set.of(N2), contacts.heard());
        contacts.expire(5 * SECOND);
        assertEquals(Set.of(), contacts.heard());
    }
}
