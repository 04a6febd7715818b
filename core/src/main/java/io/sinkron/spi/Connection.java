package io.sinkron.spi;

import io.sinkron.spi.Message.MessageCodec;
import org.jspecify.annotations.NullMarked;

/**
 * One end of a connection between a client and a member. Unlike the messages between members, those of a connection
 * arrive in order and once each, until it breaks. It never recovers: the client makes a new one, and finds out there
 * what became of its calls.
 *
 * <p>Sinkron's own TCP transport lets keepalives and short calls overtake long messages, where the protocol allows it.
 * Other transports keep the order of all messages.
 *
 * <p>A member gets connections from {@link Transport#serveClients}, a client from {@link Transport#connect}. No method
 * blocks, or throws for the state of the connection. They are called by one thread at a time, except {@link #reading}.
 */
@NullMarked
public interface Connection {
    /**
     * Queues a message. If the other end reads so slowly that the adapter's bound is reached, the connection is closed.
     *
     * @param message the message; immutable
     */
    void send(Message message);

    /** Sends the queued messages. */
    void flush();

    /**
     * Stops or resumes reading, which slows the other end. Messages that were read already may still arrive.
     * Any thread may call it, also within {@link Listener#received} and while another thread sends.
     *
     * @param isReading true at first
     */
    void reading(boolean isReading);

    /**
     * Sends the queued messages that need no waiting, and closes the connection. Idempotent.
     *
     * @param reason for this end's {@link Listener#closed}
     */
    void close(String reason);

    /** {@return the other end's address, for people} */
    String address();

    /** {@return the version of messages that both ends know} Valid from {@link Listener#opened} on. */
    int version();

    /**
     * {@return whether the handshake has failed because the member's cluster has another name} Valid from
     * {@link Listener#closed} on. A client that finds only such members stops.
     */
    default boolean isOfAnotherCluster() {
        return false;
    }

    /**
     * Receives the events of connections. It is called from the transport's threads, for each connection in order, and
     * returns at once.
     */
    interface Listener {
        /**
         * Tells that the handshake has succeeded. It precedes the connection's messages.
         *
         * @param connection the new connection
         */
        void opened(Connection connection);

        /**
         * Receives a message. {@link #receivedAll} follows soon, on the same thread.
         *
         * @param connection where it arrived
         * @param message the message
         * @param bytes its encoded size, by which the receiver bounds what it holds
         */
        void received(Connection connection, Message message, int bytes);

        /**
         * Tells that bytes of a long message flow, in either direction. The node then doesn't consider the other end
         * silent. A transport for slow links should call it several times a second while that lasts.
         *
         * @param connection where the bytes flow
         */
        default void progressed(Connection connection) {}

        /** Handles the messages that have arrived together, as {@link Transport.Receiver#receivedAll} does. */
        void receivedAll();

        /**
         * Reports once that a connection has ended, whichever side ended it. A client also learns so of one that never
         * opened.
         *
         * @param connection the connection
         * @param reason the cause, for people, such as a refused handshake
         */
        void closed(Connection connection, String reason);
    }

    /**
     * A node's side of its connections.
     *
     * @param cluster the cluster's name: the other end must have the same
     * @param codec the format of the messages between clients and members; it knows none of those between members
     * @param listener where arrivals go
     */
    record Context(String cluster, MessageCodec codec, Listener listener) {}
}
