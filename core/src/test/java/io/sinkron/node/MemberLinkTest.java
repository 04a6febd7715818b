package io.sinkron.node;

import static io.sinkron.node.ScriptedMember.ALONE;
import static io.sinkron.node.ScriptedMember.CLUSTER_MILLIS;
import static io.sinkron.node.ScriptedMember.REAL;
import static io.sinkron.node.ScriptedMember.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.Settings;
import io.sinkron.cluster.View;
import io.sinkron.common.ClientVersion;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.LoanMessage;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientMessage.Answered;
import io.sinkron.machine.client.ClientMessage.Goodbye;
import io.sinkron.machine.client.ClientMessage.Hello;
import io.sinkron.machine.client.ClientMessage.Leave;
import io.sinkron.machine.client.ClientMessage.Ping;
import io.sinkron.machine.client.ClientMessage.Pong;
import io.sinkron.machine.client.ClientMessage.Status;
import io.sinkron.machine.client.ClientMessage.Welcome;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.NodeEffect.Connect;
import io.sinkron.node.NodeEffect.Disconnect;
import io.sinkron.service.Request;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a client pings its member, gives it up, and moves. */
class MemberLinkTest {
    private static final Request PURGE =
            (id, deadline) -> new Call.Queue(id, deadline, "q", new QueueRequest.Operate(new QueueOp.Purge()));

    private final ScriptedMember member = new ScriptedMember();

    @Test
    void anIdleClientPingsEveryTwoSecondsAndWaitsAsLongForTheAnswer() {
        member.welcome(ALONE).pass(5_000);
        member.answersPings = false;
        member.pass(2_999);
        assertTrue(member.isReady());
        member.pass(1);
        assertFalse(member.isReady());
        assertEquals(List.of(2_000L, 4_000L, 6_000L), member.times(Ping.class));
        assertEquals(List.of(8_000L), member.times(Disconnect.class));
        assertEquals(
                "it was silent for 2000 ms",
                member.last(NodeEvent.Disconnected.class).reason());
    }

    @Test
    void anUnansweredCallCausesAPingThatNoEventAnswers() {
        member.welcome(ALONE).answersPings = false;
        member.call(9_000, PURGE);
        member.pass(1_000);
        member.send(new ClientMessage.Event(new NodeEvent.LockForced("a", List.of())));
        member.call(9_000, PURGE);
        member.pass(1_250);
        assertEquals(List.of(250L), member.times(Ping.class));
        assertEquals(List.of(2_250L), member.times(Disconnect.class));
        assertEquals(1, member.all(NodeEvent.LockForced.class).size());
    }

    @ParameterizedTest
    @CsvSource({"200, 75, 225", "600, 150, 450", "3000, 250, 1750", "9000, 250, 2250"})
    void aKeepAliveGivesItsMemberHalfOfItsTime(long timeoutMillis, long pingMillis, long givenUpMillis) {
        member.welcome(ALONE).answersPings = false;
        member.call(timeoutMillis, (id, deadline) -> new Call.KeepAlive(id, deadline, "s"));
        member.pass(givenUpMillis);
        assertEquals(List.of(pingMillis), member.times(Ping.class));
        assertEquals(List.of(givenUpMillis), member.times(Disconnect.class));
    }

    @Test
    void aConfiguredAddressHasUpToFourAttemptsThatHang() {
        member.pass(9_000);
        assertEquals(4, member.all(Connect.class).size());
    }

    @Test
    void anAttemptIsClosedIfItDoesNotOpenOrIsNotWelcomed() {
        member.pass(10_000);
        assertEquals(List.of(10_000L), member.times(Disconnect.class));
        member.pass(1_000);
        member.forget();
        member.answersPings = false;
        member.open();
        member.pass(4_000);
        assertEquals(List.of(0L), member.times(Hello.class));
        assertEquals(LongStream.range(1, 16).mapToObj(i -> 250 * i).toList(), member.times(Ping.class));
        assertEquals(List.of(4_000L), member.times(Disconnect.class));
        member.send(new Welcome(7, CLUSTER_MILLIS, ALONE));
        assertFalse(member.isReady());
    }

    @ParameterizedTest
    @CsvSource({"49, 50", "50, 0"})
    void onlyAConnectionThatEndsAtOnceIsFollowedByAPause(long lifeMillis, long pauseMillis) {
        member.welcome(ALONE).pass(lifeMillis);
        member.forget();
        member.send(new Goodbye("by the test"));
        assertFalse(member.isReady());
        member.pass(60);
        assertEquals(List.of(pauseMillis), member.times(Connect.class));
    }

    @ParameterizedTest
    @CsvSource({"true, has no valid lease", "false, knows no leader"})
    void aMemberThatDoesNotServeIsLeftAfterASecond(boolean hasLeader, String reason) {
        Status idle =
                with(with(ALONE, "isServing", false), "leader", ALONE.leader().filter(leader -> hasLeader));
        member.welcome(ALONE).send(idle);
        assertFalse(member.isReady());
        assertEquals(List.of("member n1 " + reason), member.client.reasonsWithoutMember());
        member.pass(900);
        member.send(ALONE);
        assertTrue(member.isReady());
        member.pass(100);
        member.send(idle);
        member.pass(1_000);
        assertEquals(List.of(2_000L), member.times(Disconnect.class));
        assertEquals(
                "that member " + reason + "; this client tries another",
                member.last(Disconnect.class).reason());
    }

    @ParameterizedTest
    @CsvSource({"300, 300", "1500, 1000"})
    void aClientThatIsSentAwayWaitsASecondForItsCallsAndStaysReadyForAnother(long answerMillis, long leftMillis) {
        member.welcome(ALONE).call(9_000, PURGE);
        member.send(new Leave("by the test"));
        member.call(9_000, PURGE);
        member.pass(Math.min(answerMillis, leftMillis));
        member.send(new Answered(1, new QueueAnswer.Purged(0)));
        assertEquals(List.of(leftMillis), member.times(Disconnect.class));
        assertEquals(1, member.all(ClientMessage.Request.class).size());
        member.pass(999);
        assertTrue(member.isReady());
        member.pass(1);
        assertTrue(member.client.reasonsWithoutMember().get(0).startsWith("this client is not connected to a member"));
        assertFalse(member.isReady());
    }

    @Test
    void aClientThatCannotFinishItsCallsStaysInPlaceOfSpreading() {
        member.welcome(with(REAL, "member", NodeId.of("unlisted"))).call(60_000, PURGE);
        assertEquals(1, member.all(Connect.class).size());
        member.step(new Input.Connected(member.last(Connect.class).connection(), "better", ClientVersion.HIGHEST));
        member.call(60_000, PURGE);
        member.pass(1_000);
        assertEquals(
                List.of(member.last(Connect.class).connection()),
                member.all(Disconnect.class).stream()
                        .map(Disconnect::connection)
                        .toList());
        assertEquals(List.of(0L, 1_000L), member.times(ClientMessage.Request.class));
        assertEquals(List.of(), member.all(Hello.class));
    }

    @Test
    void theClusterTimeChangesOnlyIfAnAnswerContradictsIt() {
        assertEquals(0, member.client.status().clusterTimeMillis());
        member.welcome(ALONE).answersPings = false;
        member.pass(2_100);
        long asked = member.last(Ping.class).sentNanos();
        List<Long> estimates = new ArrayList<>();
        for (long told : List.of(2_050L, 2_500L, 1_000L)) {
            member.send(new Pong(asked, CLUSTER_MILLIS + told));
            estimates.add(member.client.status().clusterTimeMillis() - CLUSTER_MILLIS);
        }
        assertEquals(List.of(2_100L, 2_500L, 1_100L), estimates);
    }

    @Test
    void aMemberThatBreaksTheProtocolIsLeft() {
        member.welcome(ALONE).send(new Hello(NodeId.of("n1")));
        assertEquals(
                "protocol error: the member sent an unexpected Hello",
                member.last(Disconnect.class).reason());
    }

    @Test
    void aSubscriptionFollowsTheClient() {
        member.welcome(ALONE).step(new Input.PublishLocks(true));
        assertEquals(1, member.all(ClientMessage.Subscribe.class).size());
        member.reconnect();
        assertEquals(1, member.all(ClientMessage.Subscribe.class).size());
    }

    @Test
    void eachChangeOfTheStatusIsOneEvent() {
        Settings changed = Settings.DEFAULT.with(Setting.MAX_LOCKS, 5);
        Status first = with(with(ALONE, "view", View.EMPTY), "settings", changed);
        member.welcome(first);
        assertEquals(List.of(), member.all(NodeEvent.SettingChanged.class));
        member.forget();
        Status next = first;
        for (Map.Entry<String, ?> change : List.of(
                Map.entry("view", REAL.view()),
                Map.entry("active", REAL.view()),
                Map.entry("group", REAL.group()),
                Map.entry("settings", Settings.DEFAULT),
                Map.entry("leader", Optional.empty()),
                Map.entry("commitIndex", 999L))) {
            next = with(next, change.getKey(), change.getValue());
            member.send(next);
        }
        assertEquals(
                List.of(
                        new NodeEvent.ViewChanged(REAL.view(), false),
                        new NodeEvent.ViewChanged(REAL.view(), true),
                        new NodeEvent.MembersChanged(REAL.group()),
                        new NodeEvent.SettingChanged(Setting.MAX_LOCKS, 5, Setting.MAX_LOCKS.initial()),
                        new NodeEvent.LeaderChanged(Optional.empty(), REAL.term())),
                member.all(NodeEvent.class));
    }

    @ParameterizedTest
    @CsvSource({"true, 3000, 3000", "false, 3000, 2000", "false, 700, 700"})
    void aClientThatStopsWaitsForItsCallsAndBrieflyForAMember(
            boolean hasMember, long patienceMillis, long stoppedMillis) {
        long open = member.welcome(ALONE).call(60_000, PURGE);
        long command = member.call(60_000, Request.replicate(new LockCommand.PassTime()));
        CacheRequest put = new CacheRequest.Put(
                Bytes.utf8("k"), Bytes.EMPTY, CacheRequest.ANY_VERSION, 0, Durability.BACKED_UP, Optional.empty());
        long write = member.call(60_000, (id, deadline) -> new Call.Cache(id, deadline, put));
        member.send(new LoanMessage.Decide(
                member.last(LoanMessage.Ask.class).number(), 1, 0, Optional.empty(), 0, CLUSTER_MILLIS));
        if (!hasMember) {
            member.reset();
        }
        long stop = member.stop(patienceMillis);
        assertEquals(Refusal.Unavailable.STOPPING, member.answer(member.call(1_000, PURGE)));
        assertEquals(CacheAnswer.Flushed.ALL, member.answer(member.stop(patienceMillis)));
        member.pass(stoppedMillis - 1);
        assertNull(member.answer(stop));
        member.pass(1);
        assertEquals(CacheAnswer.Flushed.ALL, member.answer(stop));
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(open));
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(command));
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(write));
        assertEquals(
                member.all(Connect.class).size() + 1,
                member.all(Disconnect.class).size());
        assertFalse(member.isReady());
    }

    @Test
    void theNextKeepAliveOfASessionMayHaveALittleMoreTime() {
        member.welcome(ALONE).answersPings = false;
        LongStream.of(600, 800, 5_000)
                .forEach(millis -> member.call(millis, (id, deadline) -> new Call.KeepAlive(id, deadline, "s")));
        member.pass(1_000);
        assertEquals(150 + 400, member.times(Disconnect.class).get(0));
    }

    @Test
    void anAnswerMakesThePingNeedless() {
        member.welcome(ALONE).call(9_000, PURGE);
        member.send(new Answered(1, new QueueAnswer.Purged(0)));
        member.pass(2_000);
        assertEquals(List.of(2_000L), member.times(Ping.class));
    }
}
