package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.machine.client.BytesFlow;
import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import io.sinkron.spi.Connection;
import io.sinkron.spi.Message;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The connections of one start of a member or client, by the numbers that its state machine knows. Not thread-safe. */
@NullMarked
final class NumberedConnections implements Connection.Listener {
    private final Function<String, Connection> connector;
    private final Consumer<Input> mailbox;
    private final Map<Long, Connection> byNumber = new HashMap<>();
    private final IdentityHashMap<Connection, Long> numbers = new IdentityHashMap<>();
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
            connection.send(tell.message());
        } else if (connection != null) {
            connection.close(((NodeEffect.Disconnect) effect).reason());
        }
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
        mailbox.accept(new Input.Disconnected(number, reason));
    }
}
