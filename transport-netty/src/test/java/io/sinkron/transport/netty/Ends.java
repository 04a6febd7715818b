package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.sinkron.spi.Connection;
import io.sinkron.spi.Message;
import io.sinkron.spi.VersionRange;
import io.sinkron.spi.contract.Note;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Records what happens to the connections of one transport, and what breaks the listener's contract. */
final class Ends implements Connection.Listener {
    final BlockingQueue<Connection> opened = new LinkedBlockingQueue<>();
    final List<String> faults = new CopyOnWriteArrayList<>();
    final AtomicInteger open = new AtomicInteger();

    /** How often bytes of a long message were reported. */
    final AtomicInteger progress = new AtomicInteger();

    /** The messages that {@link #receivedAll} has yet to follow. */
    final AtomicInteger unhandled = new AtomicInteger();

    private final Map<Connection, End> ends = new ConcurrentHashMap<>();

    private static final class End {
        final BlockingQueue<Note> notes = new LinkedBlockingQueue<>();
        final BlockingQueue<String> reason = new LinkedBlockingQueue<>();
        volatile boolean isOpened;
        volatile boolean isClosed;
    }

    Connection.Context context() {
        return context("cluster", new VersionRange(1, 2));
    }

    Connection.Context context(String cluster, VersionRange versions) {
        return new Connection.Context(cluster, new Note.Codec(versions), this);
    }

    Connection nextOpened() throws InterruptedException {
        return next(opened, "no connection opened");
    }

    Note nextNote(Connection connection) throws InterruptedException {
        return next(end(connection).notes, "no message arrived");
    }

    int notes(Connection connection) {
        return end(connection).notes.size();
    }

    /** Waits for the connection's end. */
    String reason(Connection connection) throws InterruptedException {
        return next(end(connection).reason, "the connection did not end");
    }

    boolean isClosed(Connection connection) {
        return end(connection).isClosed;
    }

    private static <T> T next(BlockingQueue<T> queue, String otherwise) throws InterruptedException {
        T next = queue.poll(60, TimeUnit.SECONDS);
        assertNotNull(next, otherwise);
        return next;
    }

    private End end(Connection connection) {
        return ends.computeIfAbsent(connection, fresh -> new End());
    }

    @Override
    public void opened(Connection connection) {
        End end = end(connection);
        check(!end.isOpened && !end.isClosed, "opened twice, or after its end");
        end.isOpened = true;
        open.incrementAndGet();
        opened.add(connection);
    }

    @Override
    public void received(Connection connection, Message message, int bytes) {
        End end = end(connection);
        Note note = (Note) message;
        check(end.isOpened && !end.isClosed, "a message of a connection that is not open");
        check(bytes == Long.BYTES + note.body().size(), "a wrong size");
        unhandled.incrementAndGet();
        end.notes.add(note);
    }

    @Override
    public void progressed(Connection connection) {
        check(end(connection).isOpened && !end(connection).isClosed, "progress of a connection that is not open");
        progress.incrementAndGet();
    }

    @Override
    public void receivedAll() {
        unhandled.set(0);
    }

    @Override
    public void closed(Connection connection, String reason) {
        End end = end(connection);
        check(!end.isClosed, "closed twice");
        end.isClosed = true;
        if (end.isOpened) {
            open.decrementAndGet();
        }
        end.reason.add(reason);
    }

    private void check(boolean holds, String fault) {
        if (!holds) {
            faults.add(fault);
        }
    }
}
