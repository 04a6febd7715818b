package io.sinkron.redis;

import io.sinkron.Bytes;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.NewMessage;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A message as the script stores it: a head that the script writes and reads (its {@code MESSAGE} format), and what is opaque to it, headers
 * and body.
 *
 * @param tag of its id, see {@link MessageNames}
 */
record StoredMessage(
        byte[] tag,
        int priority,
        long enqueuedAtMillis,
        Optional<String> group,
        Map<String, String> headers,
        Bytes body) {
    static final String DAMAGED = "A message of the queue is damaged in Redis, so calls that read it fail. Check that"
            + " no other program writes to Sinkron's keys; as a last resort, delete the queue."
            + " The damage: ";

    /** The most bytes of a plain message. */
    static final int PLAIN_BYTES = 4_096;

    /** The bytes that every stored message has: the head with an id tag of 16 bytes, and the number of its headers. */
    static final int FIXED_BYTES = 39;

    /** Whether a message needs one index at most: it has no delay, time to live, dedup id or group. */
    static boolean isSimple(NewMessage message) {
        return message.delayMillis() == 0
                && message.ttlMillis() == 0
                && message.dedupId().isEmpty()
                && message.group().isEmpty();
    }

    /** Whether the script can store a message without looking at it. */
    static boolean isPlain(NewMessage message) {
        return isSimple(message)
                && message.priority() == NewMessage.DEFAULT_PRIORITY
                && message.sizeBytes() <= PLAIN_BYTES;
    }

    /** A plain message as it is stored, from its id tag on. */
    static byte[] plain(byte[] tag, NewMessage message) {
        byte[] content = content(message);
        return ByteBuffer.allocate(5 + tag.length + content.length)
                .put((byte) tag.length)
                .put(tag)
                .putInt(0)
                .put(content)
                .array();
    }

    /** Any message as the script takes it: its {@code NEW} format; what follows on the dedup id is stored as it is. */
    static byte[] incoming(NewMessage message) {
        byte[] dedup = QueueArguments.optionalText(message.dedupId());
        byte[] group = QueueArguments.optionalText(message.group());
        byte[] content = content(message);
        return ByteBuffer.allocate(25 + dedup.length + group.length + content.length)
                .put((byte) message.priority())
                .putLong(message.delayMillis())
                .putLong(message.ttlMillis())
                .putInt(dedup.length)
                .put(dedup)
                .putInt(group.length)
                .put(group)
                .put(content)
                .array();
    }

    /** The part that is opaque to the script. */
    private static byte[] content(NewMessage message) {
        WireWriter out = new WireWriter(message.body().size() + 16);
        out.count(message.headers().size());
        message.headers().forEach((name, text) -> out.text(name).text(text));
        return out.bytes(message.body()).toByteArray();
    }

    static StoredMessage read(ByteBuffer in) throws MalformedMessageException {
        if (in.remaining() < 18) {
            throw new MalformedMessageException(DAMAGED + "it has only " + in.remaining() + " bytes");
        }
        int priority = in.get();
        long enqueued = in.getLong();
        in.getLong(); // see expiresAtMillis
        byte[] tag = take(in, in.get() & 0xFF);
        if (tag.length < 8 || in.remaining() < 4) {
            throw new MalformedMessageException(DAMAGED + "it has no id");
        }
        byte[] group = take(in, in.getInt());
        WireReader content = new WireReader(in);
        int count = content.count(2);
        Map<String, String> headers = count == 0 ? Map.of() : new TreeMap<>();
        for (int i = 0; i < count; i++) {
            headers.put(content.text(), content.text());
        }
        return new StoredMessage(
                tag,
                priority,
                enqueued,
                group.length == 0
                        ? Optional.empty()
                        : Optional.of(new String(group, 1, group.length - 1, StandardCharsets.UTF_8)),
                headers,
                content.bytes());
    }

    /** Returns when a stored message expires; 0 for never. */
    static long expiresAtMillis(byte[] stored) {
        return ByteBuffer.wrap(stored).getLong(1 + Long.BYTES);
    }

    /** So many bytes from there. */
    static byte[] take(ByteBuffer in, int size) throws MalformedMessageException {
        if (size < 0 || size > in.remaining()) {
            throw new MalformedMessageException(
                    DAMAGED + "a field needs " + size + " bytes, but only " + in.remaining() + " bytes are left");
        }
        byte[] taken = new byte[size];
        in.get(taken);
        return taken;
    }
}
