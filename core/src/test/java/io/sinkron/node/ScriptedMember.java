package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.View;
import io.sinkron.common.ClientVersion;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage.Hello;
import io.sinkron.machine.client.ClientMessage.Ping;
import io.sinkron.machine.client.ClientMessage.Pong;
import io.sinkron.machine.client.ClientMessage.Status;
import io.sinkron.machine.client.ClientMessage.Welcome;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.node.NodeEffect.Complete;
import io.sinkron.node.NodeEffect.Connect;
import io.sinkron.node.NodeEffect.Tell;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.service.Request;
import io.sinkron.spi.Message;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A client whose member the test plays. The client gets a tick only at its own deadline, so its effects have exact
 * times, in milliseconds since the last {@link #forget}.
 */
final class ScriptedMember {
    static final long CLUSTER_MILLIS = 1_000_000;

    /** The status of a real member that serves. */
    static final Status REAL = realStatus();

    /** As {@link #REAL}, without other members to move to. */
    static final Status ALONE = with(with(REAL, "active", View.EMPTY), "group", Configuration.EMPTY);

    final ClientNode client;
    boolean answersPings = true;

    private final List<Timed> effects = new ArrayList<>();
    private final Map<Long, Answer> answers = new HashMap<>();
    private long now = -77 * SECOND;
    private long originNanos = now;
    private long welcomedNanos;
    private long lastConnection;
    private long connection;
    private long lastCall;

    /** @param what an effect, or the message or the event that it carries */
    private record Timed(long millis, Object what) {}

    ScriptedMember() {
        client = new ClientNode(
                ClientOptions.of(ClientIds.of(NodeId.of("c"), 1), List.of("server")), new Random(1), now);
        turn();
    }

    private static Status realStatus() {
        ClientGroup group = new ClientGroup();
        Pipe pipe = group.stranger(MEMBERS.get(0));
        pipe.send(new Hello(ClientIds.of(NodeId.of("x"), 1)));
        group.members.settle();
        return ((Welcome) pipe.received.get(0)).status();
    }

    /** Returns a record with another value of one component. */
    @SuppressWarnings("unchecked")
    static <R extends Record> R with(R record, String name, Object value) {
        try {
            RecordComponent[] parts = record.getClass().getRecordComponents();
            Object[] values = new Object[parts.length];
            for (int i = 0; i < parts.length; i++) {
                values[i] = parts[i].getName().equals(name)
                        ? value
                        : parts[i].getAccessor().invoke(record);
            }
            return (R) record.getClass()
                    .getConstructor(
                            Stream.of(parts).map(RecordComponent::getType).toArray(Class<?>[]::new))
                    .newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(name, e);
        }
    }

    /** Opens the client's last attempt to connect. */
    void open() {
        open(ClientVersion.HIGHEST);
    }

    /** As {@link #open()}, with a version of the messages. */
    void open(int version) {
        connection = lastConnection;
        step(new Input.Connected(connection, "server", version));
    }

    /** Opens and welcomes the client's last attempt, and forgets the effects before that. */
    ScriptedMember welcome(Status status) {
        return welcome(status, ClientVersion.HIGHEST);
    }

    /** As {@link #welcome(Status)}, with a version of the messages. */
    ScriptedMember welcome(Status status, int version) {
        open(version);
        forget();
        welcomedNanos = now;
        send(new Welcome(7, CLUSTER_MILLIS, status));
        return this;
    }

    /** Breaks the connection, and welcomes the next one. */
    void reconnect() {
        reset();
        while (lastConnection == connection) {
            pass(1);
        }
        welcome(ALONE);
    }

    void reset() {
        step(new Input.Disconnected(connection, "reset"));
    }

    void send(Message message) {
        step(new Input.Arrived(connection, message, 1));
    }

    long call(long timeoutMillis, Request request) {
        step(request.toCall(++lastCall, now + timeoutMillis * MILLI));
        return lastCall;
    }

    long stop(long patienceMillis) {
        step(new Input.Shutdown(++lastCall, patienceMillis * MILLI));
        return lastCall;
    }

    void step(Input input) {
        client.step(input, now);
        turn();
    }

    private void turn() {
        for (NodeEffect effect : client.effects(now)) {
            Object what = effect instanceof Tell tell
                    ? tell.message()
                    : effect instanceof NodeEffect.Publish publish ? publish.event() : effect;
            effects.add(new Timed((now - originNanos) / MILLI, what));
            if (what instanceof Connect connect) {
                lastConnection = connect.connection();
            } else if (what instanceof Complete done) {
                assertNull(answers.put(done.call(), done.answer()), "a call has ended twice");
            } else if (what instanceof Ping ping && answersPings) {
                send(new Pong(ping.sentNanos(), CLUSTER_MILLIS + (now - welcomedNanos) / MILLI));
            }
        }
    }

    void pass(long millis) {
        long end = now + millis * MILLI;
        for (int ticks = 0; client.deadline() <= end; ticks++) {
            assertTrue(ticks < 100_000, "the client never rests");
            now = Math.max(now, client.deadline());
            step(new Input.Tick(now));
        }
        now = end;
    }

    void forget() {
        effects.clear();
        originNanos = now;
    }

    boolean isReady() {
        return client.status().isLeaseValid(now);
    }

    /** Returns the answer of a call; null if it is open. */
    Answer answer(long call) {
        return answers.get(call);
    }

    <T> List<T> all(Class<T> type) {
        return effects.stream()
                .map(Timed::what)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    <T> T last(Class<T> type) {
        return all(type).get(all(type).size() - 1);
    }

    List<Long> times(Class<?> type) {
        return effects.stream()
                .filter(each -> type.isInstance(each.what))
                .map(Timed::millis)
                .toList();
    }
}
