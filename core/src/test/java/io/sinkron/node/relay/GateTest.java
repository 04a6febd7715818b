package io.sinkron.node.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.JobPlan;
import io.sinkron.common.Rights;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.LoanMessage;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.Message;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The right that each kind of request needs. */
class GateTest {
    private static final Gate GATE = new Gate(Rights.parse(List.of("service/billing", "use/nightly", "send/orders")));
    private static final List<String> NAMES = List.of("billing:a", "nightly", "orders", "shop:a");
    private static final List<String> OWN = NAMES.subList(0, 1);
    private static final List<String> USED = NAMES.subList(0, 2);
    private static final List<String> SENT = NAMES.subList(0, 3);
    private static final LockOwner OWNER = new LockOwner("billing:session", "thread");

    /** The kinds that the gate needs no rule for, because no client may send them. A greeting is checked before it. */
    private static final String WITHOUT_RULE = """
            CacheRequest.Delete CacheRequest.Evict CacheRequest.Peek CacheRequest.Put
            ClientMessage.Answered ClientMessage.Applied ClientMessage.Event ClientMessage.Goodbye
            ClientMessage.GrantLost ClientMessage.Grants ClientMessage.Hello ClientMessage.Leave ClientMessage.Pong
            ClientMessage.Returned ClientMessage.SessionEnded ClientMessage.Status ClientMessage.WaitEnded
            ClientMessage.Waiting ClientMessage.Welcome
            ClusterCommand.ActivateView ClusterCommand.AgeSessions ClusterCommand.ConfirmSessions
            ClusterCommand.LeasesShortened ClusterCommand.PassEpoch ClusterCommand.PrepareView
            ClusterCommand.ReportBudget ClusterCommand.SettleMove
            LockCommand.ExpireSession
            QueueOp.Claim QueueOp.ForgetMoves QueueOp.Receive QueueOp.ReturnConsumer QueueOp.Settle QueueOp.Sweep
            QueueOp.TakeMoves QueueOp.DropIfEmpty QueueRequest.FollowSource
            QueueOp.Copy QueueOp.TakeCopies QueueOp.ForgetCopies
            """;

    private static Stream<Class<?>> kinds(Class<?> type) {
        return type.isSealed() ? Stream.of(type.getPermittedSubclasses()).flatMap(GateTest::kinds) : Stream.of(type);
    }

    @Test
    void eachKindOfRequestHasADecision() {
        Set<String> withoutRule = Stream.of(
                        ClientMessage.class,
                        LoanMessage.FromClient.class,
                        ClientRequest.class,
                        LockCommand.class,
                        ClusterCommand.class,
                        QueueRequest.class,
                        QueueOp.class,
                        CacheRequest.class)
                .flatMap(GateTest::kinds)
                .filter(kind -> !Gate.hasRule(kind))
                .map(kind -> kind.getEnclosingClass().getSimpleName() + "." + kind.getSimpleName())
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(
                new TreeSet<>(List.of(WITHOUT_RULE.strip().split("\\s+", -1))),
                withoutRule,
                "give a new kind a rule in Gate, or list it here if no client may send it");
    }

    /** Asserts for which of {@link #NAMES} the requests are allowed. */
    private static void assertAllowed(List<String> expected, Function<String, List<Message>> requests) {
        for (String name : NAMES) {
            for (Message request : requests.apply(name)) {
                assertEquals(expected.contains(name), GATE.refusal(request).isEmpty(), name + " in " + request);
            }
        }
    }

    private static Message propose(CommandBody command) {
        return new ClientMessage.Propose(1, 0, 0, false, command);
    }

    private static Message call(ClientRequest request) {
        return new ClientMessage.Request(1, 1_000, 1, request);
    }

    private static Message read(LockCommand command) {
        return call(new ClientRequest.ReadLocks(command, false));
    }

    private static Message to(String queue, QueueRequest request) {
        return call(new ClientRequest.ToQueue(queue, request));
    }

    private static Message to(String queue, QueueOp operation) {
        return to(queue, new QueueRequest.Operate(operation));
    }

    private static Message ask(CacheRequest request) {
        return new LoanMessage.Ask(1, request, 1, 1, false);
    }

    private static List<Message> holds(String lock, LockOwner owner) {
        List<LockCommand.Wanted> both = Stream.of("billing:first", lock)
                .map(name -> new LockCommand.Wanted(name, LockMode.SHARED))
                .toList();
        DeadlockPolicy policy = DeadlockPolicy.REJECT;
        return List.of(
                propose(new LockCommand.Acquire(
                        owner, lock, LockMode.SHARED, 0, "", policy, Optional.empty(), LockCommand.Terms.USUAL)),
                propose(new LockCommand.AcquireAll(owner, both, 0, "", policy, Optional.empty())),
                propose(new LockCommand.Release(owner, lock, 1, Optional.empty())),
                propose(new LockCommand.Downgrade(owner, lock, 1, Optional.empty())),
                propose(new LockCommand.FinishTick(owner, lock, 1, 1)));
    }

    @Test
    void aLockNeedsUseAndAListingNeedsAPrefix() {
        assertAllowed(USED, lock -> holds(lock, OWNER));
        assertAllowed(
                USED,
                lock -> List.of(
                        propose(new LockCommand.ForceRelease(lock)),
                        propose(new LockCommand.RevokeHold(OWNER, lock, 1)),
                        propose(new LockCommand.ForgetTick(lock)),
                        propose(new LockCommand.ReportJob(lock, JobPlan.NONE, 1, Optional.empty())),
                        propose(new LockCommand.ControlJob(lock, LockCommand.JobAction.RUN, 1)),
                        read(new LockCommand.ReadJob(lock, 1)),
                        read(new LockCommand.ReadLock(lock)),
                        read(new LockCommand.ReadTicks(lock, "", 1))));
        assertAllowed(
                OWN,
                prefix -> List.of(
                        read(new LockCommand.ReadLocks(prefix, "", 1)),
                        read(new LockCommand.ReadJobs(prefix, "", 1, 1)),
                        read(new LockCommand.ReadTicks(prefix, "", 2)),
                        read(new LockCommand.ReadTicks(prefix, prefix, 1))));
    }

    @Test
    void aSessionMustBeTheServicesOwn() {
        assertAllowed(OWN, session -> holds("billing:a", new LockOwner(session, "thread")));
        assertAllowed(
                OWN,
                session -> List.of(
                        propose(new LockCommand.OpenSession(session, 1, "", NodeId.of("c"))),
                        propose(new LockCommand.CloseSession(session)),
                        read(new LockCommand.ReadSessions(session)),
                        call(new ClientRequest.KeepAlive(session)),
                        to("billing:a", new QueueRequest.Dequeue(1, 0, 0, session))));
    }

    @Test
    void aConsumerMayEndAnotherServicesTurnAtItsOwnQueue() {
        LockOwner other = new LockOwner("shop:session", "thread");
        Optional<LockCommand.Remember> key = Optional.of(new LockCommand.Remember("key", 1));
        assertAllowed(
                USED,
                queue ->
                        List.of(propose(new LockCommand.Release(other, "sinkron:rate:" + queue, 1, Optional.empty()))));
        assertAllowed(
                List.of(), queue -> List.of(propose(new LockCommand.Release(other, "sinkron:rate:" + queue, 1, key))));
    }

    @Test
    void copiedSettingsNeedNoRightToTheDefaultDeadLetterQueueOfTheOriginal() {
        QueueOp copy = new QueueOp.Configure(QueueSettings.defaults().deadLetterQueue("sinkron:dead:orders"));
        assertAllowed(USED, queue -> List.of(to(queue, copy)));
    }

    @Test
    void aBindingNeedsMoreThanSendForTheTopicAndUseForTheQueue() {
        Gate subscriber = new Gate(Rights.parse(List.of("service/billing", "subscribe/ord*")));
        for (boolean isBound : List.of(true, false)) {
            QueueRequest own = new QueueRequest.ChangeBinding("billing:b", isBound);
            assertAllowed(USED, topic -> List.of(to(topic, own)));
            assertAllowed(USED, queue -> List.of(to("billing:b", new QueueRequest.ChangeBinding(queue, isBound))));
            assertEquals(Optional.empty(), subscriber.refusal(to("orders", own)));
            assertTrue(subscriber
                    .refusal(to("orders", new QueueRequest.ChangeBinding("shop:a", isBound)))
                    .isPresent());
        }
        assertTrue(subscriber.refusal(to("orders", new QueueOp.Purge())).isPresent());
        assertTrue(
                subscriber.refusal(to("orders", new QueueRequest.DrawTicket())).isPresent());
    }

    @Test
    void aSenderMayOnlySendAndReadStatistics() {
        assertAllowed(
                SENT,
                queue -> List.of(
                        to(queue, new QueueOp.Stats()),
                        to(queue, new QueueRequest.Describe()),
                        to(queue, new QueueRequest.DrawTicket()),
                        to(queue, new QueueOp.ForgetIds(List.of("id"))),
                        to("billing:a", new QueueOp.Redrive(queue, 1, 0, List.of())),
                        to(
                                "billing:b",
                                new QueueOp.Configure(QueueSettings.defaults().deadLetterQueue(queue), false))));
        List<String> receipts = List.of("receipt");
        assertAllowed(
                USED,
                queue -> List.of(
                        to(queue, new QueueRequest.Dequeue(1, 0, 0, "")),
                        to(queue, new QueueRequest.PurgeWithRedriven()),
                        to(queue, new QueueOp.Ack(receipts, false)),
                        to(queue, new QueueOp.Nack(receipts, 0, false, "", false)),
                        to(queue, new QueueOp.Extend(receipts, 1_000)),
                        to(queue, new QueueOp.Peek(MessageState.READY, Optional.empty(), 1)),
                        to(queue, new QueueOp.Reschedule("1-1", 0)),
                        to(queue, new QueueOp.Purge()),
                        to(queue, new QueueOp.Drop()),
                        to(queue, new QueueOp.Pause(true)),
                        to(queue, new QueueOp.Redrive("billing:b", 1, 0, List.of())),
                        to(queue, QueueRequest.create())));
    }

    private static List<Message> ofLine(Bytes line) {
        Durability durability = Durability.BACKED_UP;
        CacheRequest update = new CacheRequest.Update(line, LoanMessage.AT_CLIENT, 1, durability, Optional.empty());
        return Stream.of(
                        new CacheRequest.Get(line),
                        new CacheRequest.Await(line, 1),
                        new CacheRequest.States(line),
                        update,
                        new CacheRequest.DirectPut(
                                new CacheRequest.Put(line, line, 1, 1, durability, Optional.empty()), true),
                        new CacheRequest.GetOrMark(line, line, 1),
                        new CacheRequest.Claim(line, 1, 0),
                        new CacheRequest.Fulfil(line, line, 1, 1, durability),
                        new CacheRequest.Unclaim(line, 1),
                        new CacheRequest.Guarded(update, CacheKeys.generationKey("billing:a")),
                        new CacheRequest.Sweep(line, line, ""))
                .map(GateTest::ask)
                .toList();
    }

    @Test
    void aLineNeedsUseOfItsCacheOrOfItsUnnamedKey() {
        assertAllowed(USED, cache -> ofLine(CacheKeys.named(cache, 1, Bytes.utf8("billing:key"))));
        assertAllowed(USED, cache -> ofLine(CacheKeys.generationKey(cache)));
        assertAllowed(USED, key -> ofLine(Bytes.utf8(key)));
    }

    @Test
    void foreignCachesAreLeftOutOfAListen() {
        Message all = ask(new CacheRequest.Listen(Set.of("", "billing:a", "orders", "shop:a")));
        assertTrue(GATE.refusal(all).isPresent());
        assertEquals(ask(new CacheRequest.Listen(Set.of("billing:a"))), GATE.narrowed(all));
        assertEquals(Optional.empty(), GATE.refusal(GATE.narrowed(all)));
    }

    @Test
    void theClusterAsAWholeAndKindsWithoutARuleAreRefused() {
        assertAllowed(
                List.of(),
                name -> List.of(
                        read(new LockCommand.ReadGraph()),
                        read(new LockCommand.ReadSessions("")),
                        read(new LockCommand.ReadTicks("", "", 1)),
                        propose(new ClusterCommand.RaiseLevel(5)),
                        propose(new ClusterCommand.ChangeSetting(Setting.MAX_SESSIONS, 1_000)),
                        call(new ClientRequest.Transfer(Optional.empty())),
                        propose(new LockCommand.ExpireSession(name, 1)),
                        to(name, new QueueOp.Claim()),
                        ask(new CacheRequest.Peek(Bytes.utf8(name)))));
    }

    @Test
    void eventsShowOnlyTheServicesLocksAndSessions() {
        for (String name : NAMES) {
            assertEquals(USED.contains(name), GATE.shows(new NodeEvent.LockChanged(name, "s", "o", "granted")));
            assertEquals(USED.contains(name), GATE.shows(new NodeEvent.LockForced(name, List.of())));
            assertEquals(OWN.contains(name), GATE.shows(new NodeEvent.SessionExpired(name, 1, "billing:a")));
            assertTrue(GATE.shows(new NodeEvent.QueueMoved(name, NodeId.of("n1"), 1)));
            assertFalse(GATE.shows(new NodeEvent.LineInvalidated(Bytes.utf8(name))));
        }
    }

    @Test
    void everyServiceIsWarnedThatTheStateFills() {
        assertTrue(GATE.shows(new NodeEvent.StateFilling(null)));
    }
}
