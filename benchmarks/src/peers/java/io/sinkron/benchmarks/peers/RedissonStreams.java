package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import io.sinkron.benchmarks.report.Handovers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;
import org.redisson.api.RStream;
import org.redisson.api.RedissonClient;
import org.redisson.api.stream.StreamAddArgs;
import org.redisson.api.stream.StreamCreateGroupArgs;
import org.redisson.api.stream.StreamMessageId;
import org.redisson.api.stream.StreamReadGroupArgs;
import org.redisson.client.codec.ByteArrayCodec;

/**
 * Redisson's streams in a Redis that syncs before it answers, each with one thread that reads for a group and
 * acknowledges. An operation ends when that thread has the message.
 */
@NullMarked
public class RedissonStreams implements Contender {
    private static final String GROUP = "handlers";
    private static final byte[] FIELD = {'m'};

    /** Short, because closing the client waits for a blocked read. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    /** More than are ever in flight, so that trimming removes only handled messages. */
    private static final int KEPT = 10_000;

    private final RedissonClient producer = Redissons.connectSynced();

    /** A client of its own, so that a read doesn't wait for a connection behind the sends. */
    private final RedissonClient consumer = Redissons.connectSynced();

    private final List<RStream<byte[], byte[]>> streams = new ArrayList<>();
    private final Handovers handovers = new Handovers();
    private volatile boolean isClosed;

    /** Creates streams that are read 17 messages at a time: one for the handler, and 16 ahead. */
    public RedissonStreams(int count) {
        this(count, 17);
    }

    private RedissonStreams(int count, int batch) {
        for (int i = 0; i < count; i++) {
            String name = "stream-" + count + "-" + batch + "-" + i;
            streams.add(producer.getStream(name, ByteArrayCodec.INSTANCE));
            RStream<byte[], byte[]> stream = consumer.getStream(name, ByteArrayCodec.INSTANCE);
            stream.createGroup(StreamCreateGroupArgs.name(GROUP).makeStream());
            new Thread(() -> consume(stream, batch), name).start();
        }
    }

    /** One stream that is read 512 messages at a time, which is the most that Sinkron's subscription takes ahead. */
    public static final class Wide extends RedissonStreams {
        /** Creates the stream. */
        public Wide() {
            super(1, 512);
        }
    }

    /** A blocking read costs Redisson more, so it follows only a batch that wasn't full. Acks aren't waited for. */
    private void consume(RStream<byte[], byte[]> stream, int batch) {
        StreamReadGroupArgs atOnce = StreamReadGroupArgs.neverDelivered().count(batch);
        StreamReadGroupArgs waiting =
                StreamReadGroupArgs.neverDelivered().count(batch).timeout(MAX_WAIT);
        Map<StreamMessageId, Map<byte[], byte[]>> messages = Map.of();
        try {
            while (!isClosed) {
                messages = stream.readGroup(GROUP, "handler", messages.size() == batch ? atOnce : waiting);
                if (!messages.isEmpty()) {
                    messages.values().forEach(fields -> fields.values().forEach(handovers::handle));
                    var _ = stream.ackAsync(GROUP, messages.keySet().toArray(StreamMessageId[]::new));
                }
            }
        } catch (RuntimeException e) {
            if (!isClosed) {
                throw e;
            }
        }
    }

    @Override
    public CompletionStage<?> operate(long number) {
        RStream<byte[], byte[]> stream = streams.get((int) (number % streams.size()));
        return handovers.send(
                number,
                value -> stream.addAsync(StreamAddArgs.entry(FIELD, value)
                        .trimNonStrict()
                        .maxLen(KEPT)
                        .noLimit()));
    }

    @Override
    public void close() {
        isClosed = true;
        producer.shutdown();
        consumer.shutdown();
    }
}
