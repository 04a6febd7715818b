package io.sinkron.transport.inmemory.promise;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Keeps the links of clients full, in both directions: with values near the limit, and with floods of short ones. It
 * checks nothing itself. The other activities must keep their promises beside it.
 */
final class Exporting implements Activity {
    private static final String QUEUE = "export";
    private static final Duration TIME = Duration.ofSeconds(20);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(TIME);

    @Override
    public void begin(Caller caller) {
        if (caller.isClient()) {
            caller.repeat("exporter", 4_000, () -> export(caller.tolerant()));
        }
    }

    private static void export(Caller caller) {
        boolean isLong = caller.chance(0.7);
        int count = isLong ? 12 : 60;
        MessageQueue<byte[]> queue = caller.node().queue(QUEUE, Codec.bytes());
        List<? extends CompletableFuture<?>> sends = IntStream.range(0, count)
                .mapToObj(i -> queue.sendAsync(Message.of(new byte[isLong ? 16_000 : 600]), PATIENT))
                .toList();
        sends.forEach(send -> caller.patiently(TIME, send::get));
        for (int i = 0; i < 3; i++) {
            caller.patiently(Duration.ZERO, () -> queue.receive(count, Duration.ZERO));
        }
        drop(caller);
    }

    private static void drop(Caller caller) {
        caller.patiently(
                TIME, () -> caller.node().queues().dropAsync(QUEUE, PATIENT).get());
    }

    @Override
    public void clear(Caller caller) {
        drop(caller);
    }
}
