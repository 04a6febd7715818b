package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.ClientVersion;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.StatusFindings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client whose addresses lead to another cluster than its own, as after new disks, a recovery or a restore. */
class AnotherClusterTest {
    private static final ClientMessage.Welcome OURS = welcome();

    private final ClientNode client =
            new ClientNode(ClientOptions.of(ClientIds.of(NodeId.of("c"), 1), List.of("n1", "n2")), new Random(1), 0);
    private final Map<Long, String> addresses = new HashMap<>();
    private final List<String> stops = new ArrayList<>();
    private final List<Answer> answers = new ArrayList<>();
    private long now;

    /** What is at an address. */
    enum At {
        OURS,
        FOREIGN,
        OTHER_NAME,
        NOTHING,
        SILENCE,
        MEMBER_WITHOUT_LEADER
    }

    private static ClientMessage.Welcome welcome() {
        ClientGroup group = new ClientGroup();
        Pipe stranger = group.stranger(NodeId.of("n1"));
        stranger.send(new ClientMessage.Hello(ClientIds.of(NodeId.of("x"), 1)));
        group.members.settle();
        return (ClientMessage.Welcome) stranger.received.get(0);
    }

    /** Lets time pass. The client knows {@code n3} only from its member. */
    private void pass(int seconds, At n1, At n2, At n3) {
        Map<String, At> world = Map.of("n1", n1, "n2", n2, "n3", n3);
        for (long end = now + seconds * SECOND; now < end && stops.isEmpty(); now += 20 * MILLI) {
            client.step(new Input.Tick(now), now);
            client.effects(now).forEach(effect -> perform(effect, world));
        }
    }

    private void perform(NodeEffect effect, Map<String, At> world) {
        if (effect instanceof NodeEffect.Stop stop) {
            stops.add(stop.reason());
        } else if (effect instanceof NodeEffect.Complete done) {
            answers.add(done.answer());
        } else if (effect instanceof NodeEffect.Connect connect) {
            addresses.put(connect.connection(), connect.address());
            switch (world.get(connect.address())) {
                case NOTHING -> client.step(new Input.Disconnected(connect.connection(), "refused"), now);
                case OTHER_NAME -> client.step(new Input.Disconnected(connect.connection(), "another name", true), now);
                case SILENCE -> {}
                default -> client.step(new Input.Connected(connect.connection(), "", ClientVersion.HIGHEST), now);
            }
        } else if (effect instanceof NodeEffect.Tell tell && tell.message() instanceof ClientMessage.Hello) {
            ClientMessage answer = switch (world.get(addresses.get(tell.connection()))) {
                case OURS -> OURS;
                case FOREIGN -> new ClientMessage.Welcome(OURS.clusterId() + 1, 1, OURS.status());
                default -> new ClientMessage.Goodbye("no leader");
            };
            client.step(new Input.Arrived(tell.connection(), answer, 1), now);
        }
    }

    private void loseTheCluster() {
        pass(1, At.OURS, At.OURS, At.OURS);
        assertEquals(List.of(), Findings.reasonsNotReady(StatusFindings.ofClient(client, now)));
        List.copyOf(addresses.keySet()).forEach(number -> client.step(new Input.Disconnected(number, "reset"), now));
    }

    @ParameterizedTest
    @EnumSource(names = {"FOREIGN", "NOTHING", "SILENCE"})
    void itStopsAndItsCallsAreNotRetryable(At others) {
        loseTheCluster();
        client.step(new Call.ListQueues(1, now + 60 * SECOND, "", 1), now);
        pass(9, At.FOREIGN, others, others);
        assertEquals(List.of(), stops);
        pass(4, At.FOREIGN, others, others);
        assertEquals(1, stops.size());
        assertTrue(stops.get(0).contains("n1: it belongs to another cluster"), stops::toString);
        assertEquals(List.of(new Refusal.Closed()), answers);
    }

    @Test
    void aNewClientStopsAtAClusterOfAnotherName() {
        pass(13, At.OTHER_NAME, At.OTHER_NAME, At.NOTHING);
        assertEquals(1, stops.size());
    }

    @Test
    void itWaitsWhileAMemberMayBeOneOfItsOwnCluster() {
        loseTheCluster();
        pass(60, At.FOREIGN, At.MEMBER_WITHOUT_LEADER, At.NOTHING);
        pass(1, At.FOREIGN, At.OURS, At.NOTHING);
        assertEquals(List.of(), stops);
    }

    @Test
    void aLearnedAddressThatAnotherClusterHasTakenStopsNoClient() {
        loseTheCluster();
        pass(60, At.NOTHING, At.NOTHING, At.FOREIGN);
        assertEquals(List.of(), stops);
    }
}
