package io.sinkron.redis;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.netty.util.concurrent.EventExecutor;
import io.sinkron.spi.StoreException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Waits until the writes of one connection have reached the Redis replicas, the disk, or both, as configured.
 * {@code WAIT} and {@code WAITAOF} cover everything that Redis had done up to their connection's last write, and block
 * all later commands on that connection. Calls therefore share a <em>round</em> of these commands, which confirms every
 * call that was answered before it. Thread-safe.
 */
@NullMarked
final class Confirmations {
    /** The interval at which Redis forces (fsyncs) its append-only file to disk with {@code appendfsync everysec}. */
    static final Duration FORCE_INTERVAL = Duration.ofSeconds(1);

    /**
     * A {@code WAITAOF} that takes this long is assumed to have waited for a periodic force, in which case the next
     * force is a whole interval away.
     */
    private static final long BLOCKED_NANOS = FORCE_INTERVAL.toNanos() / 10;

    /**
     * How long the next round is delayed after a wait for a periodic force. The connection isn't blocked meanwhile, so
     * the callers' next writes reach Redis in time for the next force.
     */
    private static final long GATHER_NANOS = FORCE_INTERVAL.toNanos() / 2;

    private static final ByteArrayCodec CODEC = ByteArrayCodec.INSTANCE;

    /** A Redis command for which the client library has no constant. */
    private record Keyword(String text) implements ProtocolKeyword {
        static final Keyword WAITAOF = new Keyword("WAITAOF");

        @Override
        public byte[] getBytes() {
            return text.getBytes(StandardCharsets.US_ASCII);
        }

        @Override
        public String toString() {
            return text;
        }
    }

    private record Round(List<AsyncCommand<byte[], byte[], ?>> commands, CompletableFuture<Void> confirmed) {}

    private final int replicas;
    private final boolean needsWaitAof;
    private final long timeoutMillis;
    private final EventExecutor loop;
    private final Consumer<List<AsyncCommand<byte[], byte[], ?>>> connection;

    /** The newest round; guarded by this. */
    private @Nullable Round round;

    private volatile long gathersUntil = System.nanoTime();

    /**
     * @param loop the thread of the connection
     * @param connection sends a list of commands to Redis as one batch
     */
    Confirmations(
            RedisOptions options,
            boolean needsWaitAof,
            EventExecutor loop,
            Consumer<List<AsyncCommand<byte[], byte[], ?>>> connection) {
        this.replicas = options.acknowledge().replicas();
        this.needsWaitAof = needsWaitAof;
        this.timeoutMillis = options.acknowledgeTimeout().toMillis();
        this.loop = loop;
        this.connection = connection;
    }

    /** Returns whether writes must wait for replicas or for the disk. */
    boolean areNeeded() {
        return replicas > 0 || needsWaitAof;
    }

    /**
     * Returns a future that completes when the write whose answer has just arrived is confirmed. If the future fails,
     * the write may or may not have been applied.
     *
     * <p>The write joins the newest round if Redis hasn't begun to answer that round. This is safe because Redis
     * answers in command order, so it ran the write before the round's commands.
     */
    synchronized CompletableFuture<Void> next() {
        if (round == null || round.commands().get(0).isDone()) {
            round = begin();
        }
        return round.confirmed();
    }

    private Round begin() {
        List<AsyncCommand<byte[], byte[], ?>> commands = new ArrayList<>(2);
        List<CompletableFuture<?>> parts = new ArrayList<>(2);
        long now = System.nanoTime();
        long delay = Math.max(0, gathersUntil - now);
        if (replicas > 0) {
            CommandArgs<byte[], byte[]> wait =
                    new CommandArgs<>(CODEC).add(replicas).add(timeoutMillis);
            parts.add(confirmed(
                    enlist(CommandType.WAIT, new IntegerOutput<>(CODEC), wait, commands),
                    count -> count >= replicas
                            ? ""
                            : "only " + count + " of " + replicas + " replicas have confirmed the write in Redis"));
        }
        if (needsWaitAof) {
            CommandArgs<byte[], byte[]> wait =
                    new CommandArgs<>(CODEC).add(1).add(0).add(FORCE_INTERVAL.toMillis() + timeoutMillis);
            parts.add(confirmed(enlist(Keyword.WAITAOF, new NestedMultiOutput<>(CODEC), wait, commands), synced -> {
                if (System.nanoTime() - (now + delay) >= BLOCKED_NANOS) {
                    gathersUntil = System.nanoTime() + GATHER_NANOS;
                }
                return Long.valueOf(1).equals(synced.get(0)) ? "" : "Redis has not forced the write to its disk";
            }));
        }
        Round next = new Round(commands, CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new)));
        var _ = loop.schedule(() -> connection.accept(commands), delay, TimeUnit.NANOSECONDS)
                .addListener(sent -> {
                    if (!sent.isSuccess()) {
                        next.confirmed()
                                .completeExceptionally(new StoreException(
                                        "the connection to Redis was closed before the write was confirmed", true));
                    }
                });
        return next;
    }

    private static <T> CompletableFuture<T> enlist(
            ProtocolKeyword type,
            CommandOutput<byte[], byte[], T> output,
            CommandArgs<byte[], byte[]> arguments,
            List<AsyncCommand<byte[], byte[], ?>> commands) {
        AsyncCommand<byte[], byte[], T> command = new AsyncCommand<>(new Command<>(type, output, arguments));
        commands.add(command);
        return command;
    }

    /**
     * Fails the wait with a {@link StoreException} if its answer doesn't confirm the write.
     *
     * @param problem describes what is wrong with an answer, or returns an empty string if it is fine
     */
    private static <T> CompletableFuture<T> confirmed(CompletableFuture<T> wait, Function<T, String> problem) {
        return wait.handle((answer, error) -> {
            String what = error == null
                    ? problem.apply(answer)
                    : StoreErrors.of(error).getMessage();
            if (error != null || !"".equals(what)) {
                throw new CompletionException(new StoreException(String.valueOf(what), true));
            }
            return answer;
        });
    }
}
