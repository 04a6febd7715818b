package io.sinkron.formats;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.Settings;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.Message;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/** Samples of the messages between clients and members. */
public final class ClientSamples {
    /** The sequence of every command. */
    public static final long SEQUENCE = 1_000;

    private ClientSamples() {}

    private static Samples samples() {
        return new Samples()
                .with(QueueSettings.class, new QueueSettings(30_001, 2, Optional.of("dead"), 3, 4, 5_000, 0))
                .with(
                        NewMessage.class,
                        new NewMessage(
                                Bytes.utf8("body"),
                                Map.of("a", "b"),
                                5,
                                6,
                                7,
                                Optional.of("dedup"),
                                Optional.of("group")))
                .with(Bytes.class, Bytes.utf8("a nonce of 16 B."))
                .with(ClusterCommand.ChangeSetting.class, new ClusterCommand.ChangeSetting(Setting.MAX_LOCKS, 5));
    }

    /** Returns each message of a client, with every command and request. Its commands name one session. */
    public static List<Message> ofClient(NodeId client) {
        Samples samples = samples()
                .with(LockOwner.class, new LockOwner("session", "one"), new LockOwner("session", "two"))
                .with(CommandId.class, ClientIds.command(client, SEQUENCE))
                .with(LockCommand.OpenSession.class, new LockCommand.OpenSession("session", 60_000, "label", client))
                .with(LockCommand.CloseSession.class, new LockCommand.CloseSession("sessions"))
                .with(
                        LockCommand.Terms.class,
                        LockCommand.Terms.USUAL,
                        new LockCommand.Terms(1, 0, 0),
                        new LockCommand.Terms(0, 5, 0),
                        new LockCommand.Terms(0, 0, 0, OptionalLong.of(1)))
                .with(LockMode.class, LockMode.EXCLUSIVE, LockMode.SHARED)
                .with(LockCommand.Remember.class, new LockCommand.Remember("key", 1));
        List<Message> all = new ArrayList<>();
        all.add(new ClientMessage.Propose(SEQUENCE, 2, 3, false, (CommandBody)
                samples.of(LockCommand.OpenSession.class).get(0)));
        for (Class<?> kind : List.of(LockCommand.class, ClusterCommand.class)) {
            samples.of(kind)
                    .forEach(command ->
                            all.add(new ClientMessage.Propose(SEQUENCE, 2, 3, false, (CommandBody) command)));
        }
        all.add(new ClientMessage.Propose(1, 1, 3, true, (CommandBody)
                samples.of(LockCommand.Acquire.class).get(0)));
        samples.with(
                ClientRequest.ReadLocks.class,
                samples.of(LockCommand.class).stream()
                        .map(LockCommand.class::cast)
                        .filter(command -> command.isRead() || command instanceof LockCommand.PassTime)
                        .map(read -> new ClientRequest.ReadLocks(read, read instanceof LockCommand.ReadGraph))
                        .toArray());
        samples.of(ClientRequest.class)
                .forEach(request -> all.add(new ClientMessage.Request(1, 5_000, 2, (ClientRequest) request)));
        all.addAll(List.of(
                new ClientMessage.Hello(client),
                new ClientMessage.Ping(-1),
                new ClientMessage.AskGrants(),
                new ClientMessage.Cancel(1),
                new ClientMessage.ConfirmEach(List.of(1L, 300L)),
                new ClientMessage.Subscribe(),
                new ClientMessage.Unsubscribe()));
        return all;
    }

    /** Returns each message of a member, with every answer and event. */
    public static List<Message> ofMember() {
        Samples samples = samples()
                .with(
                        Configuration.class,
                        Configuration.founding(List.of(NodeId.of("n1")), Map.of(NodeId.of("n1"), "host:1")))
                .with(Settings.class, Settings.DEFAULT)
                .with(Integer.class, 3)
                .with(Duration.class, Duration.ofMillis(5))
                .with(Refusal.StateFull.class, new Refusal.StateFull(1))
                .with(QueueAnswer.QueueFull.class, new QueueAnswer.QueueFull(1, 2))
                .with(QueueAnswer.StateFull.class, new QueueAnswer.StateFull(1));
        samples.with(
                NodeEvent.class,
                samples.of(NodeEvent.class).stream()
                        .filter(event -> ClientMessage.Event.isPassedOn((NodeEvent) event))
                        .toArray());
        samples.with(
                Finding.class,
                FindingCode.REDIS_AWAY.finding("away").withAction("Act."),
                new Finding(
                        "messages-dropped",
                        Finding.Severity.ERROR,
                        Set.of(ServiceKind.QUEUES),
                        "q",
                        "dropped",
                        "Act."));
        samples.with(ClientMessage.Applied.class, new ClientMessage.Applied(1, new LockAnswer.Done()));
        samples.with(ClientMessage.Grants.class, new ClientMessage.Grants(Map.of("session", Map.of(1L, 2))));
        samples.with(
                Answer.class,
                Stream.of(
                                LockAnswer.class,
                                QueueAnswer.class,
                                QueueReply.Description.class,
                                QueueReply.QueueList.class,
                                QueueReply.Drawn.class,
                                ClusterAnswer.class,
                                Refusal.Unavailable.class,
                                Refusal.OutcomeUnknown.class,
                                Refusal.BadRequest.class,
                                Refusal.Overloaded.class,
                                Refusal.StateFull.class,
                                Refusal.Cancelled.class)
                        .flatMap(type -> samples.of(type).stream())
                        .toArray());
        List<Class<?>> ofClient = ofClient(NodeId.of("c")).stream()
                .<Class<?>>map(Object::getClass)
                .toList();
        return Stream.of(ClientMessage.class.getPermittedSubclasses())
                .filter(type -> !ofClient.contains(type))
                .sorted(Comparator.comparing(Class::getSimpleName))
                .flatMap(type -> samples.of(type).stream())
                .map(Message.class::cast)
                .toList();
    }
}
