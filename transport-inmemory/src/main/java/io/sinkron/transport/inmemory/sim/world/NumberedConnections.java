package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.machine.client.BytesFlow;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import io.sinkron.spi.Connection;
import io.sinkron.spi.Message;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The connections between clients and members at one simulated process. The state machine identifies connections by
 * number, and this class translates between those numbers and the connection objects. Each start of the process has its
 * own instance. Not thread-safe.
 */
@NullMarked
final class NumberedConnections implements Connection.Listener {
    private final Function<String, Connection> connector;
    private final Consumer<Input> mailbox;
    private final Map<Long, Connection> byNumber = new HashMap<>();
    private final IdentityHashMap<Connection, Long> numbers = new IdentityHashMap<>();
    private final Map<Long, NodeId> greeters = new HashMap<>();
    private final Map<Long, ConnectedClient> served = new HashMap<>();
    private long accepted;

    NumberedConnections(Function<String, Connection> connector, Consumer<Input> mailbox) {
        this.connector = connector;
        this.mailbox = mailbox;
    }

    void perform(NodeEffect.OfConnection effect) {
        Connection connection = byNumber.get(effect.connection());
        if (effect instanceof NodeEffect.Connect connect) {
            add(connect.connection(), connector.apply(connect.address()));
        } else if (connection != null && effect instanceof NodeEffect.Tell tell) {
            NodeId greeter = greeters.get(tell.connection());
            if (tell.message() instanceof ClientMessage.Welcome && greeter != null) {
                served.put(tell.connection(), new ConnectedClient(greeter, connection.address()));
            }
            connection.send(tell.message());
        } else if (connection != null) {
            served.remove(effect.connection());
            connection.close(((NodeEffect.Disconnect) effect).reason());
        }
    }

    /** Returns the clients whose handshake this member has accepted, in the order of their ids. */
    List<ConnectedClient> clients() {
        return served.values().stream()
                .sorted(Comparator.comparing(ConnectedClient::id))
                .toList();
    }

    private long add(long number, Connection connection) {
        byNumber.put(number, connection);
        numbers.put(connection, number);
        return number;
    }

    private long numberOf(Connection connection) {
        Long known = numbers.get(connection);
        return known != null ? known : add(++accepted, connection);
    }

    @Override
    public void opened(Connection connection) {
        mailbox.accept(new Input.Connected(numberOf(connection), connection.address(), connection.version()));
    }

    @Override
    public void received(Connection connection, Message message, int bytes) {
        if (message instanceof ClientMessage.Hello hello) {
            greeters.put(numberOf(connection), hello.client());
        }
        mailbox.accept(new Input.Arrived(numberOf(connection), message, bytes));
    }

    @Override
    public void progressed(Connection connection) {
        received(connection, new BytesFlow(), 0);
    }

    @Override
    public void receivedAll() {}

    @Override
    public void closed(Connection connection, String reason) {
        long number = numberOf(connection);
        byNumber.remove(number);
        numbers.remove(connection);
        greeters.remove(number);
        served.remove(number);
        mailbox.accept(new Input.Disconnected(number, reason));
    }
}
