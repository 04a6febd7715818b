package io.sinkron.wire;

import io.sinkron.common.ClientVersion;
import io.sinkron.spi.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shares one end of an ordered connection among the {@link ClientStream}s, so that control goes before bulk.
 *
 * <p>Messages leave in their order while the {@link SendWindow} has room. Otherwise control messages leave at once, and
 * the other streams get equal shares of the link. Long messages travel in pieces. The other end joins them, and
 * acknowledges what it has read. In {@link ClientVersion#V1} all messages leave whole and in order.
 *
 * <p>TCP and the simulator turn the same {@link Frames} into their own. Pure; not thread-safe.
 */
@NullMarked
public final class Multiplexer {
    /** The bytes that a frame counts for, beside those of its message. */
    public static final int FRAME_BYTES = 10;

    /** The heap that a waiting message or piece takes beside its bytes. */
    public static final int QUEUED_BYTES = 64;

    private static final int MAX_PIECE_BYTES = 32 << 10;
    private static final int ACKNOWLEDGE_BYTES = SendWindow.MIN_BYTES / 4;

    /** The bit of a piece's tag that marks the end of its message. The other bits are the number of its stream. */
    private static final int LAST = 0x40;

    private final boolean isShared;
    private final long maxMessageBytes;
    private final SendWindow window = new SendWindow();
    private final Stream calls = new Stream(1);
    private final Stream caches = new Stream(2);
    private final Stream bulk = new Stream(3);
    private final List<Stream> streams = List.of(calls, caches, bulk);

    /** The messages that need not wait for the window. */
    private ArrayDeque<byte[]> ready = new ArrayDeque<>(1);

    private long readyBytes;
    private int waiting;

    /** The {@link Stream#served} of the stream that had the last turn. */
    private long served;

    private long heldBytes;
    private long received;
    private long acknowledged;
    private boolean isFinishing;

    /** Takes the frames that leave. */
    public interface Frames {
        /** Sends a whole message. */
        void message(byte[] message);

        /** Sends a part of a message, for {@link Multiplexer#piece} at the other end. */
        void piece(byte tag, byte[] message, int from, int length);

        /** Sends the number of received bytes and this end's clock, for {@link Multiplexer#acknowledged}. */
        void acknowledgement(long total, long nanos);
    }

    private static final class Stream {
        final int number;
        final List<ByteBuffer> arrived = new ArrayList<>(0);
        ArrayDeque<byte[]> queue = new ArrayDeque<>(1);

        /** The bytes of the first message that have left. */
        int offset;

        /** Grows with the bytes that have left. The stream with the least has the next turn. */
        long served;

        int arrivedBytes;

        Stream(int number) {
            this.number = number;
        }
    }

    /**
     * Creates an end that has sent and received nothing.
     *
     * @param version the connection's {@link ClientVersion}
     * @param maxMessageBytes the longest message that pieces may form
     */
    public Multiplexer(int version, long maxMessageBytes) {
        this.isShared = version >= ClientVersion.V2;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns the heap of the messages that wait to leave, and of those that have arrived in part. */
    public long heldBytes() {
        return heldBytes;
    }

    /** Queues an encoded message. */
    public void add(ClientStream kind, byte[] message, long now) {
        heldBytes += QUEUED_BYTES + message.length;
        if (!isShared
                || kind == ClientStream.CONTROL
                || (waiting == 0 && message.length <= pieceBytes() && readyBytes < window.room(now))) {
            ready.add(message);
            readyBytes += FRAME_BYTES + message.length;
            return;
        }
        Stream stream = kind == ClientStream.CALLS ? calls : kind == ClientStream.CACHES ? caches : bulk;
        stream.served = Math.max(stream.served, served);
        stream.queue.add(message);
        waiting++;
    }

    private int pieceBytes() {
        return (int) Math.min(MAX_PIECE_BYTES, window.bytes() / 4);
    }

    /** Lets all messages leave without regard to the window, because the connection is about to be closed. */
    public void finish() {
        isFinishing = true;
    }

    /** Sends the next frame; returns false if none may leave. */
    public boolean next(Frames out, long now) {
        if (isShared && received - acknowledged >= ACKNOWLEDGE_BYTES) {
            acknowledged = received;
            out.acknowledgement(received, now);
        } else if (!ready.isEmpty()) {
            byte[] message = ready.remove();
            readyBytes -= FRAME_BYTES + message.length;
            heldBytes -= QUEUED_BYTES + message.length;
            ready = shrunk(ready);
            sent(message.length, now);
            out.message(message);
        } else if (waiting > 0 && (isFinishing || window.room(now) > 0)) {
            sendOf(nextStream(), out, now);
        } else {
            return false;
        }
        return true;
    }

    /** A deque never shrinks, so the one of a burst is not kept. */
    private static ArrayDeque<byte[]> shrunk(ArrayDeque<byte[]> queue) {
        return queue.isEmpty() ? new ArrayDeque<>(1) : queue;
    }

    /** At the end the streams go one after the other, so that a goodbye is the last message. */
    private Stream nextStream() {
        @Nullable Stream next = null;
        for (Stream stream : streams) {
            if (!stream.queue.isEmpty() && (next == null || (!isFinishing && stream.served < next.served))) {
                next = stream;
            }
        }
        return next == null ? bulk : next;
    }

    private void sendOf(Stream stream, Frames out, long now) {
        byte[] message = stream.queue.getFirst();
        int from = stream.offset;
        int length = Math.min(pieceBytes(), message.length - from);
        boolean isLast = from + length == message.length;
        served = stream.served;
        stream.served += FRAME_BYTES + length;
        stream.offset = isLast ? 0 : from + length;
        if (isLast) {
            stream.queue.remove();
            stream.queue = shrunk(stream.queue);
            waiting--;
            heldBytes -= QUEUED_BYTES + message.length;
        }
        sent(length, now);
        if (length == message.length) {
            out.message(message);
        } else {
            out.piece((byte) (stream.number | (isLast ? LAST : 0)), message, from, length);
        }
    }

    private void sent(int length, long now) {
        if (isShared) {
            window.sent(FRAME_BYTES + length, now);
        }
    }

    /** Counts a whole message that has arrived. */
    public void message(int length) {
        received += FRAME_BYTES + length;
    }

    /** Takes a piece, whose bytes must not change any more; returns its message if that is complete. */
    public Optional<ByteBuffer> piece(byte tag, ByteBuffer bytes) throws MalformedMessageException {
        int number = tag & ~LAST;
        if (!isShared || number < 1 || number > streams.size()) {
            throw new MalformedMessageException("a piece with the tag " + tag + " was not expected");
        }
        Stream stream = streams.get(number - 1);
        if ((long) stream.arrivedBytes + bytes.remaining() > maxMessageBytes) {
            throw new MalformedMessageException("a message in pieces has more than " + maxMessageBytes + " bytes");
        }
        received += FRAME_BYTES + bytes.remaining();
        heldBytes += QUEUED_BYTES + bytes.remaining();
        stream.arrivedBytes += bytes.remaining();
        stream.arrived.add(bytes);
        if ((tag & LAST) == 0) {
            return Optional.empty();
        }
        ByteBuffer message = ByteBuffer.allocate(stream.arrivedBytes);
        stream.arrived.forEach(message::put);
        heldBytes -= (long) QUEUED_BYTES * stream.arrived.size() + stream.arrivedBytes;
        stream.arrived.clear();
        stream.arrivedBytes = 0;
        return Optional.of(message.flip());
    }

    /**
     * Takes an acknowledgement. Returns whether it is a sign of life: the link was busy, so an answer may be late.
     * Other acknowledgements say nothing, because a transport sends them while its node hangs.
     */
    public boolean acknowledged(long total, long theirNanos, long now) throws MalformedMessageException {
        boolean wasBusy = window.inFlight() >= SendWindow.MIN_BYTES;
        if (!window.acknowledged(total, theirNanos, waiting > 0, now)) {
            throw new MalformedMessageException("an acknowledgement of " + total + " bytes was not expected");
        }
        return wasBusy;
    }
}
