package io.sinkron.benchmarks.report;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;

/** Sinkron in the part {@code overload}, with default options. */
@NullMarked
final class OverloadedClients extends Clients implements OverloadTarget {
    private static final byte[] VALUE = new byte[VALUE_BYTES];

    private final Work work;
    private final List<CoherentCache<String, byte[]>> caches;

    enum Work {
        LOCKS,
        SENDS,
        PUTS
    }

    OverloadedClients(Work work, IntUnaryOperator proxy) throws IOException, InterruptedException {
        super(new Servers(Servers.compared(), proxy));
        this.work = work;
        this.caches = clients.stream()
                .map(client -> client.cache("load", Codec.utf8(), Codec.bytes()))
                .toList();
    }

    @Override
    public CompletionStage<?> lock(int client, long number) {
        return clients.get(client)
                .locks()
                .lockAsync(LockRequest.exclusive("lock-" + number).maxWait(Duration.ZERO))
                .thenAccept(lock -> {
                    var _ = lock.closeAsync();
                });
    }

    @Override
    public CompletionStage<?> call(int client, long number) {
        return switch (work) {
            case LOCKS -> lock(client, number);
            case SENDS ->
                clients.get(client).queue("load", Codec.bytes()).sendAsync(Message.of(VALUE), CallOptions.DEFAULT);
            case PUTS -> caches.get(client).putAsync("key-" + number, VALUE, PutOptions.DEFAULT, CallOptions.DEFAULT);
        };
    }

    @Override
    public CompletionStage<?> operate(long caller, long number) {
        return call((int) (caller % clients.size()), number);
    }
}
