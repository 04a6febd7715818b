package io.sinkron.transport.inmemory;

import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.logging.Log;
import io.sinkron.runtime.AdapterThreads;
import io.sinkron.spi.Connection;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import io.sinkron.spi.VersionRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory connections between clients and members, as seen by one node. A daemon thread, which starts with the
 * first connection, delivers their events to the node's listener.
 *
 * <p>A message waits at the receiving end while that end has paused reading or the network is partitioned. The notice
 * that the other end has closed waits too. As with TCP, a partition therefore delays messages but loses none. An end
 * <em>has news</em> when the daemon thread must check it for events. Thread-safe.
 */
@NullMarked
final class Connections {
    /** The most bytes that may wait at one end of a connection. A single message may be larger. */
    static final int MOST_BYTES = 64 << 20;

    /**
     * The minimum size that is counted for a message, so that {@link #MOST_BYTES} also limits the number of messages.
     */
    private static final int LEAST_BYTES = 64;

    private static final Log LOG = Log.of(Connections.class);

    private final NodeId self;
    private final Connection.Context context;
    private final Links links;
    private final Set<End> ends = new LinkedHashSet<>();
    private final Set<End> withNews = new LinkedHashSet<>();
    private final AdapterThreads threads = new AdapterThreads();
    private @Nullable Thread deliverer;
    private boolean isClosed;

    /**
     * The functions of the in-memory network that connections use.
     *
     * @param memberAt returns the member that serves clients at an address, or null
     * @param isCut whether messages from the first node to the second are blocked
     * @param awaitResume blocks while a node is paused
     */
    record Links(
            Function<String, @Nullable Connections> memberAt,
            BiPredicate<NodeId, NodeId> isCut,
            Consumer<NodeId> awaitResume) {}

    Connections(NodeId self, Connection.Context context, Links links) {
        this.self = self;
        this.context = context;
        this.links = links;
    }

    NodeId self() {
        return self;
    }

    /** Returns a finding if the delivering thread has died. That finding makes the node stop. */
    List<Finding> findings() {
        return threads.findings();
    }

    /** Begins to connect to a member. */
    Connection connect(String address) {
        End end = new End(address, null, 0);
        if (!add(end)) {
            throw new IllegalStateException("the transport of client " + self + " is closed");
        }
        return end;
    }

    /** Delivers what a partition has held back. */
    synchronized void healed() {
        withNews.addAll(ends);
        notifyAll();
    }

    /**
     * Closes all connections. Returns the daemon thread, which ends after it has reported the closes to the listener,
     * or null if it was never started.
     */
    synchronized @Nullable Thread close() {
        isClosed = true;
        threads.close();
        ends.forEach(end -> end.end("node " + self + " has stopped"));
        notifyAll();
        return deliverer;
    }

    private synchronized boolean add(End end) {
        if (isClosed) {
            return false;
        }
        if (deliverer == null) {
            deliverer = threads.watched(code -> new Thread(code, "sinkron-inmemory-connections-" + self))
                    .newThread(this::deliver);
            deliverer.setDaemon(true);
            deliverer.start();
        }
        ends.add(end);
        hasNews(end);
        return true;
    }

    private synchronized void hasNews(End end) {
        if (ends.contains(end) && withNews.add(end)) {
            notifyAll();
        }
    }

    private synchronized void remove(End end) {
        ends.remove(end);
        withNews.remove(end);
    }

    /**
     * Waits for ends that have events to deliver. Returns an empty list once this object is closed and none are left.
     */
    private synchronized List<End> awaitNews() throws InterruptedException {
        while (withNews.isEmpty() && !isClosed) {
            wait();
        }
        List<End> next = List.copyOf(withNews);
        withNews.clear();
        return next;
    }

    private void deliver() {
        try {
            for (List<End> next = awaitNews(); !next.isEmpty(); next = awaitNews()) {
                next.forEach(End::deliver);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * One end of a connection. Its queue of arrived messages is guarded by the monitor of its {@link Connections}. To
     * avoid deadlocks, no thread holds the monitors of both ends.
     */
    private final class End implements Connection {
        private final String address;
        private final List<byte[]> unflushed = new ArrayList<>();
        private final ArrayDeque<byte[]> arrived = new ArrayDeque<>();
        private volatile @Nullable End other;
        private volatile int version;
        private volatile boolean isReading = true;
        private volatile @Nullable String endedHere;
        private volatile boolean isOfAnotherCluster;
        private boolean hasEndedThere;
        private long unflushedBytes;
        private long arrivedBytes;
        private boolean isOpen;

        End(String address, @Nullable End other, int version) {
            this.address = address;
            this.other = other;
            this.version = version;
        }

        @Override
        public void send(Message message) {
            if (endedHere != null || other == null) {
                return;
            }
            byte[] encoded = context.codec().encode(message, version);
            unflushed.add(encoded);
            unflushedBytes += weight(encoded);
            if (unflushedBytes > MOST_BYTES) {
                handOver();
            }
        }

        @Override
        public void flush() {
            links.awaitResume().accept(self);
            handOver();
        }

        private void handOver() {
            End receiver = other;
            if (receiver != null && endedHere == null && !unflushed.isEmpty() && !receiver.arrive(unflushed)) {
                end(address + " reads too slowly: more than " + MOST_BYTES + " bytes wait");
            }
            unflushed.clear();
            unflushedBytes = 0;
        }

        @Override
        public void reading(boolean wanted) {
            isReading = wanted;
            hasNews(this);
        }

        @Override
        public void close(String reason) {
            handOver();
            end(reason);
        }

        @Override
        public String address() {
            return address;
        }

        @Override
        public int version() {
            return version;
        }

        @Override
        public boolean isOfAnotherCluster() {
            return isOfAnotherCluster;
        }

        @Override
        public String toString() {
            return "connection of " + self + " with " + address;
        }

        private NodeId node() {
            return self;
        }

        private void end(String reason) {
            synchronized (Connections.this) {
                if (endedHere == null) {
                    endedHere = reason;
                    arrived.clear();
                    hasNews(this);
                }
            }
        }

        /**
         * Queues messages from the other end. Stops and returns false at the first message that would take a non-empty
         * queue over {@link #MOST_BYTES}.
         */
        private boolean arrive(List<byte[]> messages) {
            synchronized (Connections.this) {
                if (endedHere != null) {
                    return true;
                }
                hasNews(this);
                for (byte[] message : messages) {
                    if (!arrived.isEmpty() && arrivedBytes + weight(message) > MOST_BYTES) {
                        return false;
                    }
                    arrived.add(message);
                    arrivedBytes += weight(message);
                }
                return true;
            }
        }

        private void endedThere() {
            synchronized (Connections.this) {
                hasEndedThere = true;
                hasNews(this);
            }
        }

        private void deliver() {
            try {
                if (endedHere == null && other == null) {
                    shakeHands();
                }
                End sender = other;
                if (sender != null) {
                    open();
                    read(sender.node());
                }
            } catch (MalformedMessageException e) {
                end(address + " sent a malformed message: " + e.getMessage());
            } catch (RuntimeException e) {
                LOG.error("Internal error in Sinkron while handling the {}; please report it", this, e);
                end("internal error while handling the connection: " + e);
            }
            String reason = endedHere;
            if (reason != null) {
                tellClosed(reason);
            }
        }

        private void shakeHands() {
            Connections member = links.memberAt().apply(address);
            if (member == null) {
                end("no member serves clients at '" + address + "' on this in-memory network");
                return;
            }
            if (links.isCut().test(self, member.self) || links.isCut().test(member.self, self)) {
                return;
            }
            VersionRange mine = context.codec().versions();
            VersionRange theirs = member.context.codec().versions();
            OptionalInt common = mine.common(theirs);
            if (!member.context.cluster().equals(context.cluster())) {
                isOfAnotherCluster = true;
                end(address + " belongs to cluster '" + member.context.cluster() + "', not to '" + context.cluster()
                        + "'");
            } else if (common.isEmpty()) {
                end(address + " knows messages of versions " + theirs + ", this client knows " + mine);
            } else {
                version = common.getAsInt();
                End accepted = member.new End(self.toString(), this, version);
                if (member.add(accepted)) {
                    other = accepted;
                } else {
                    end(address + " has stopped");
                }
            }
        }

        private void open() {
            if (!isOpen) {
                isOpen = true;
                context.listener().opened(this);
            }
        }

        /**
         * Passes the messages that have arrived to the listener. It stops after the messages that were already waiting,
         * plus at most one more, so that a fast sender can't monopolize the delivering thread.
         */
        private void read(NodeId sender) throws MalformedMessageException {
            int waiting;
            synchronized (Connections.this) {
                waiting = arrived.size();
            }
            int count = 0;
            try {
                for (byte[] next; count <= waiting && (next = next(sender)) != null; count++) {
                    Message message = context.codec().decode(ByteBuffer.wrap(next), version);
                    context.listener().received(this, message, next.length);
                }
            } finally {
                if (count > 0) {
                    hasNews(this);
                    context.listener().receivedAll();
                }
            }
        }

        /**
         * Returns the next message, or null if none can be read now. Closes this end if the other end has closed and
         * all its messages have been read.
         */
        private byte @Nullable [] next(NodeId sender) {
            synchronized (Connections.this) {
                if (links.isCut().test(sender, self) || (!isReading && !arrived.isEmpty())) {
                    return null;
                }
                byte[] message = arrived.poll();
                if (message != null) {
                    arrivedBytes -= weight(message);
                } else if (hasEndedThere) {
                    end(address + " has closed the connection");
                }
                return message;
            }
        }

        private void tellClosed(String reason) {
            remove(this);
            End peer = other;
            if (peer != null) {
                peer.endedThere();
            }
            try {
                context.listener().closed(this, reason);
            } catch (RuntimeException e) {
                LOG.error("Internal error in Sinkron while handling the {}; please report it", this, e);
            }
        }
    }

    private static int weight(byte[] message) {
        return Math.max(LEAST_BYTES, message.length);
    }
}
