package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.redisson.api.RQueue;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.ByteArrayCodec;

/** Redisson's queue with an acknowledgement: a message moves to a list of what is being handled, and is removed there. */
public class RedissonAcknowledged implements Contender {
    private static final int QUEUES = 8;

    private final RedissonClient client;
    private final List<RQueue<byte[]>> waiting = new ArrayList<>();
    private final List<RQueue<byte[]>> handled = new ArrayList<>();

    /** Connects to the Redis that syncs once a second. */
    public RedissonAcknowledged() {
        this(Redissons.connect());
    }

    private RedissonAcknowledged(RedissonClient client) {
        this.client = client;
        for (int i = 0; i < QUEUES; i++) {
            waiting.add(client.getQueue("waiting-" + i, ByteArrayCodec.INSTANCE));
            handled.add(client.getQueue("handled-" + i, ByteArrayCodec.INSTANCE));
        }
    }

    /** The same in the Redis that syncs before it answers. */
    public static final class Synced extends RedissonAcknowledged {
        /** Connects. */
        public Synced() {
            super(Redissons.connectSynced());
        }
    }

    /** Each poll follows a send, so it always finds a message. A blocking poll would cost Redisson a third. */
    @Override
    public CompletionStage<?> operate(long number) {
        RQueue<byte[]> from = waiting.get((int) (number % QUEUES));
        RQueue<byte[]> to = handled.get((int) (number % QUEUES));
        // The number makes the message unlike others: it is removed by its value.
        return from.offerAsync(ByteBuffer.allocate(VALUE_BYTES).putLong(number).array())
                .thenCompose(sent -> from.pollLastAndOfferFirstToAsync(to.getName()))
                .thenCompose(message -> to.removeAsync(Objects.requireNonNull(message)));
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
