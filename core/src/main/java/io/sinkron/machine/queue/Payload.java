package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.common.HeapSize;
import io.sinkron.common.InvariantViolation;
import io.sinkron.common.MessageBytes;
import io.sinkron.snapshot.BodyFrame;
import io.sinkron.snapshot.BodyRef;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The body and headers of a stored message. They are in memory, in one of this member's files, or in both places.
 *
 * <p>Only the sizes and the checksum belong to the replicated state, and two payloads are equal if those are. The rules
 * of a queue must use nothing else, because members differ in what they have in memory. Not thread-safe.
 */
@NullMarked
public final class Payload {
    private final int length;
    private final int countedBytes;
    private final int pageBytes;
    private final int heapBytes;

    /** Computed at its first use, which most messages never have; 0 until then. */
    private int checksum;

    private long position = BodyRef.LOST;
    private @Nullable Bytes body;
    private Map<String, String> headers = Map.of();

    /** Creates a payload that is in memory. A body that is part of a larger array is copied, so as not to keep that array. */
    public Payload(Bytes body, Map<String, String> headers) {
        int encoded = Integer.BYTES + body.size();
        for (Bytes text : texts(headers)) {
            encoded += Integer.BYTES + text.size();
        }
        this.body = Bytes.wrap(body.array());
        this.headers = headers;
        this.length = encoded;
        this.countedBytes = (int) MessageBytes.of(body, headers, Optional.empty());
        this.pageBytes = body.size() + characters(headers);
        this.heapBytes = HeapSize.of(body) + HeapSize.of(headers);
    }

    private Payload(BodyRef ref, BodyFrame.Sizes sizes) {
        this.length = ref.length();
        this.checksum = ref.checksum();
        this.position = ref.position();
        this.countedBytes = sizes.counted();
        this.pageBytes = sizes.page();
        this.heapBytes = sizes.heap();
    }

    /** Returns the payload of a snapshot's frame. */
    public static Payload of(BodyFrame frame) {
        Bytes inline = frame.inline();
        return inline == null ? new Payload(frame.ref(), frame.sizes()) : decode(inline);
    }

    /** Returns the payload with this encoding, whose checksum the caller has verified. Copies the bytes. */
    public static Payload decode(Bytes encoded) {
        ByteBuffer in = encoded.sharedBuffer();
        Bytes body = next(in);
        Map<String, String> headers = new TreeMap<>();
        while (in.hasRemaining()) {
            headers.put(next(in).asUtf8(), next(in).asUtf8());
        }
        return new Payload(body, headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(headers));
    }

    private static Bytes next(ByteBuffer in) {
        int size = in.remaining() < Integer.BYTES ? -1 : in.getInt();
        InvariantViolation.check(size >= 0 && size <= in.remaining(), "the stored body of a message is malformed");
        byte[] bytes = new byte[size];
        in.get(bytes);
        return Bytes.wrap(bytes);
    }

    /** Returns the body and then the name and value of each header, each after its length. It must be in memory. */
    public Bytes encode() {
        ByteBuffer out = ByteBuffer.allocate(length);
        body().copyTo(out.putInt(body().size()));
        texts(headers).forEach(text -> text.copyTo(out.putInt(text.size())));
        return Bytes.wrap(out.array());
    }

    private static List<Bytes> texts(Map<String, String> headers) {
        List<Bytes> texts = new ArrayList<>(2 * headers.size());
        new TreeMap<>(headers).forEach((name, value) -> Collections.addAll(texts, Bytes.utf8(name), Bytes.utf8(value)));
        return texts;
    }

    /** Returns how much of a page these headers take. */
    static int characters(Map<String, String> headers) {
        int characters = 0;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            characters += header.getKey().length() + header.getValue().length();
        }
        return characters;
    }

    /** Returns the frame for a snapshot: a reference if the payload is in a file, and otherwise the payload itself. */
    public BodyFrame frame() {
        Bytes inline = body != null && !isInFile() ? encode() : null;
        if (inline != null) {
            checksum = BodyRef.checksum(inline);
        }
        return new BodyFrame(ref(), new BodyFrame.Sizes(countedBytes, pageBytes, heapBytes), inline);
    }

    BodyRef ref() {
        if (checksum == 0 && body != null) {
            checksum = BodyRef.checksum(encode());
        }
        return new BodyRef(position, length, checksum);
    }

    /** Notes where the bytes of {@link #frame} were written, or where a compaction has moved them. */
    public void storedAt(long newPosition) {
        position = newPosition;
    }

    /** Takes back the content that was read from its file. */
    void restore(Payload read) {
        body = read.body;
        headers = read.headers;
    }

    /** Frees the memory of a payload that is in a file. */
    void release() {
        body = null;
        headers = Map.of();
    }

    /** Replaces the headers by an equal map that other messages use too. */
    void share(Map<String, String> equalHeaders) {
        headers = equalHeaders;
    }

    boolean isInMemory() {
        return body != null;
    }

    boolean isInFile() {
        return position != BodyRef.LOST;
    }

    /** Returns the body, which must be in memory. */
    public Bytes body() {
        if (body == null) {
            throw new InvariantViolation("the body of a message is needed, but it is not in memory");
        }
        return body;
    }

    /** Returns the headers; none if the payload is not in memory. */
    public Map<String, String> headers() {
        return headers;
    }

    /** Returns the bytes that it takes in a file, which count towards the backlog's limit. */
    public int length() {
        return length;
    }

    int countedBytes() {
        return countedBytes;
    }

    int pageBytes() {
        return pageBytes;
    }

    int heapBytes() {
        return heapBytes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Payload that
                && length == that.length
                && ref().checksum() == that.ref().checksum();
    }

    @Override
    public int hashCode() {
        return ref().checksum();
    }

    @Override
    public String toString() {
        return "Payload[" + length + " bytes, checksum " + Integer.toHexString(hashCode()) + "]";
    }
}
