package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.common.ClientVersion;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.ClientGroup.Client;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.StatusFindings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a client finds, keeps and leaves its member, and what it knows of the cluster. */
class ClientMembersTest {
    private static final NodeId N1 = MEMBERS.get(0);

    private ClientGroup group = new ClientGroup();

    private List<Integer> counts() {
        return MEMBERS.stream()
                .map(member -> group.members.node(member).clients())
                .toList();
    }

    @Test
    void clientsThatKnowOneMemberSpreadOverAllAndReturnToOneThatWasAway() {
        for (int i = 0; i < 24; i++) {
            group.client("n1");
        }
        List<Integer> spread = counts();
        assertTrue(Collections.min(spread) >= 4, spread::toString);
        group.members.cut(N1);
        group.advance(4 * SECOND);
        assertEquals(0, counts().get(0));
        group.members.heal(N1);
        group.advance(14 * SECOND);
        assertEquals(spread, counts());
    }

    @Test
    void aClientStaysWithTheOnlyMemberThatItCanReach() {
        Client client = group.clientOf(N1);
        client.unreachable.addAll(List.of(N1, MEMBERS.get(1)));
        group.advance(6 * SECOND);
        assertEquals(MEMBERS.get(2), client.member());
        client.events.clear();
        group.advance(30 * SECOND);
        assertEquals(List.of(), client.events);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, 3_000, 30_000})
    void anotherMemberAnswersAKeepAliveWithinItsTime(long ttlMillis) {
        Client client = group.clientOf(N1);
        client.command(new LockCommand.OpenSession("s", ttlMillis, "", client.id));
        client.unreachable.add(N1);
        long call = client.call((id, deadline) -> new Call.KeepAlive(id, deadline, "s"), ttlMillis * MILLI / 3);
        group.advance(ttlMillis * MILLI / 3);
        client.answer(call, LockAnswer.SessionOpened.class);
    }

    @Test
    void aClientWithoutAMemberSaysWhyAndRefusesCallsAtTheirDeadlines() {
        Client client = group.client("nobody");
        long call = client.command(new LockCommand.PassTime());
        group.advance(5 * SECOND);
        assertEquals(List.of("this client is not connected to a member (nobody: refused)"), client.reasons());
        assertEquals(
                client.reasons().get(0),
                client.answer(call, Refusal.Unavailable.class).reason());
    }

    @Test
    void aClientIsNotReadyWhileItsMemberCannotUseItsStore() {
        Client client = group.clientOf(N1);
        Finding full = FindingCode.REDIS_FULL.finding("Redis is full");
        Finding away = FindingCode.REDIS_AWAY.finding("Redis is away");
        for (List<Finding> found : List.of(List.of(full), List.of(away), List.<Finding>of())) {
            group.members.step(N1, new Input.StoreTroubles(found));
            group.members.settle();
            assertEquals(found, StatusFindings.ofClient(client.node, group.members.now()));
            assertEquals(found.contains(away) ? List.of("Redis is away") : List.of(), client.reasons());
        }
    }

    @Test
    void aClientRefusesAnotherClusterThanItsFirst() {
        Pipe stranger = group.stranger(N1);
        stranger.send(new ClientMessage.Hello(ClientIds.of(NodeId.of("x"), 1)));
        group.members.settle();
        ClientMessage.Welcome ours = (ClientMessage.Welcome) stranger.received.get(0);
        ClientNode client = new ClientNode(ClientOptions.of(ClientIds.of(N1, 2), List.of("n1")), new Random(1), 0);
        List<Boolean> wasReady = new ArrayList<>();
        long now = 0;
        for (long clusterId : new long[] {ours.clusterId(), ours.clusterId() + 1, ours.clusterId()}) {
            now += SECOND;
            long connection = client.effects(now).stream()
                    .filter(NodeEffect.Connect.class::isInstance)
                    .mapToLong(effect -> ((NodeEffect.Connect) effect).connection())
                    .findFirst()
                    .orElseThrow();
            client.step(new Input.Connected(connection, "n1", ClientVersion.HIGHEST), now);
            client.step(new Input.Arrived(connection, new ClientMessage.Welcome(clusterId, 1, ours.status()), 1), now);
            client.step(new Input.Tick(now), now);
            List<NodeEffect> effects = client.effects(now);
            wasReady.add(Findings.reasonsNotReady(StatusFindings.ofClient(client, now))
                    .isEmpty());
            assertTrue(Findings.reasonsNotReady(StatusFindings.ofClient(client, now)).stream()
                    .allMatch(reason -> reason.contains("another cluster")));
            for (NodeEffect effect : effects) {
                if (effect instanceof NodeEffect.OfConnection used) {
                    client.step(new Input.Disconnected(used.connection(), "reset"), now);
                }
            }
        }
        assertEquals(List.of(true, false, true), wasReady);
    }

    @Test
    void aClientRemovesItsOwnMemberAndThenKnowsTheOthers() {
        Client client = group.clientOf(N1);
        long call = client.call(
                (id, deadline) -> new Call.Reconfigure(id, deadline, MembershipChange.remove(N1)), 10 * SECOND);
        for (int i = 0; i < 1_000 && client.answer(call).isEmpty(); i++) {
            group.advance(5 * MILLI);
        }
        client.answer(call, ClusterAnswer.MembersChanged.class);
        assertFalse(client.node.status().group().contains(N1));
    }

    @Test
    void theStatusAndTheEventsFollowTheCluster() {
        Client client = group.clientOf(N1);
        client.events.clear();
        client.step(new Input.PublishLocks(true));
        client.answer(client.command(new ClusterCommand.ChangeSetting(Setting.MAX_LOCKS, 77)), LockAnswer.Done.class);
        assertEquals(77, client.node.status().settings().get(Setting.MAX_LOCKS));
        client.command(new LockCommand.ForceRelease("a"));
        long call =
                client.call((id, deadline) -> new Call.TransferLeadership(id, deadline, Optional.empty()), 5 * SECOND);
        group.advance(3 * SECOND);
        ClusterAnswer.LeaderIs leader = client.answer(call, ClusterAnswer.LeaderIs.class);
        assertEquals(
                List.of(
                        new NodeEvent.SettingChanged(Setting.MAX_LOCKS, Setting.MAX_LOCKS.initial(), 77),
                        new NodeEvent.LockForced("a", List.of())),
                client.events.subList(0, 2));
        assertTrue(client.events.contains(new NodeEvent.LeaderChanged(Optional.of(leader.leader()), leader.term())));
        assertEquals(group.status(N1).appliedIndex(), client.node.status().appliedIndex());
    }

    @Test
    void aMemberDropsASilentClientAndKeepsAnIdleOne() {
        Client idle = group.clientOf(N1);
        Pipe silent = group.stranger(N1);
        group.advance(11 * SECOND);
        assertFalse(silent.isOpen());
        assertEquals(N1, idle.member());
        assertEquals(
                List.of(new NodeEvent.ClientDropped("address-" + silent.number, "it was silent for 10 s")),
                group.members.events(N1).stream()
                        .filter(NodeEvent.ClientDropped.class::isInstance)
                        .toList());
    }
}
