package io.sinkron.service.queue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.ServiceKind;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.Durability;
import io.sinkron.logging.Log;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.node.Call;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.VersionTicket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * One call of {@code sendLatest}, which replaces the waiting message that has the same key. A <em>ticket</em> is a
 * number that orders the calls for one key. Normally the queue's store replaces the message itself
 * ({@link #asVersion}). If it can't, {@link #withLine} emulates that with a cache entry, the <em>line</em>, which holds
 * the id of the key's last message:
 *
 * <ol>
 * <li>The call writes the line. The version of that write is its ticket.
 * <li>It sends its message with a delay.
 * <li>It records the message's id in the line, unless the line has a message with a higher ticket.
 * <li>It cancels the message with the lower ticket, which may be its own.
 * </ol>
 *
 * <p>A message is therefore cancelled only in favour of a stored message with a higher ticket. Without tickets, a
 * sender that is paused between steps 2 and 3 could cancel a message that was sent later than its own. If any step
 * other than the send fails, both messages may be delivered.
 */
@NullMarked
final class LatestSend {
    /**
     * How much longer the line (the cache entry) lives than the message's delay. The margin covers calls that are still
     * in progress, and messages that are due but not yet consumed.
     */
    private static final long LINGER_MILLIS = 10_000;

    private static final long NO_TICKET = 0;
    private static final Log LOG = Log.of(LatestSend.class);

    private final Calls calls;
    private final String queue;
    private final NewMessage message;
    private final Operation<String> call;
    private final Bytes line;
    private final long ttlMillis;

    /**
     * The value of the line, which is the cache entry that tracks the key's last message.
     *
     * @param id the id of the last message; empty for none
     * @param outdated the id of the superseded message, which the writer of this value must cancel; empty for none
     */
    private record Last(long ticket, String id, String outdated) {
        private static final Last NONE = new Last(NO_TICKET, "", "");
        private static final Pattern FORM = Pattern.compile("(\\d{1,18}) (\\S*) (\\S*)");

        /** Parses the line's value. A malformed one counts as absent, because users can overwrite the cache entry. */
        static Last of(Optional<Bytes> value) {
            return value.map(bytes -> FORM.matcher(bytes.asUtf8()))
                    .filter(Matcher::matches)
                    .map(parts -> new Last(Long.parseLong(parts.group(1)), parts.group(2), parts.group(3)))
                    .orElse(NONE);
        }

        Last with(long newTicket, String newId) {
            if (newId.equals(id)) {
                return new Last(ticket, id, "");
            }
            // planted: stall-02
            return newTicket > ticket ? new Last(newTicket, newId, id) : new Last(ticket, id, newId);
        }

        Bytes encoded() {
            return Bytes.utf8(ticket + " " + id + " " + outdated);
        }
    }

    /**
     * @param message the message to send. Its group is the {@code sendLatest} key, and its delay gives later calls time
     *     to replace it
     */
    LatestSend(Calls calls, String queue, NewMessage message, Operation<String> call) {
        this.calls = calls;
        this.queue = queue;
        this.message = message;
        this.call = call;
        this.line = OwnNames.latest(queue, message.group().orElseThrow());
        this.ttlMillis = Math.min(message.delayMillis() + LINGER_MILLIS, CacheConfig.MAX_TTL_MILLIS);
    }

    /**
     * Gets a ticket from the member that serves the queue, and sends the message so that the store replaces the key's
     * earlier one. The future completes with the answer to the last request, even if that is a refusal.
     */
    CompletableFuture<Answer> asVersion(TicketOrder order) {
        return call.holding(ServiceKind.QUEUES, message.sizeBytes(), () -> drawAndSend(order));
    }

    private CompletableFuture<Answer> drawAndSend(TicketOrder order) {
        CompletableFuture<VersionTicket> own = new CompletableFuture<>();
        // A call that has ended sends nothing, so later calls needn't wait for its ticket.
        var unused = call.end().whenComplete((id, failure) -> own.complete(VersionTicket.NONE));
        // Register with the TicketOrder before requesting the ticket. Otherwise an earlier call could get a higher
        // ticket, and leave the TicketOrder before this call registers. This call's ticket would then not be raised
        // above it, and the older message would win.
        CompletableFuture<VersionTicket> ordered =
                order.next(queue, message.group().orElseThrow(), own);
        return ask(new QueueRequest.DrawTicket()).thenCompose(answer -> {
            if (!(answer instanceof QueueReply.Drawn drawn)) {
                own.complete(VersionTicket.NONE);
                return CompletableFuture.completedFuture(answer);
            }
            own.complete(drawn.ticket());
            return call.inTime(ordered, Operation::tooLate)
                    .thenCompose(ticket -> enqueue(QueueOp.Enqueue.Kind.LATEST, ticket));
        });
    }

    private CompletableFuture<Answer> enqueue(QueueOp.Enqueue.Kind kind, VersionTicket ticket) {
        return ask(new QueueOp.Enqueue(
                List.of(message), Optional.of(QueueOp.Remember.BY_NONCE), Sends.nonce(calls), kind, ticket));
    }

    /** Returns this message's item in the answer to an enqueue. Throws if the answer is a refusal. */
    QueueAnswer.Enqueued.Item itemOf(Answer answer) {
        return Sends.stored(answer, List.of(message)).get(0);
    }

    /** Sends the message in the four steps that the class comment lists. The future completes with the message's id. */
    CompletableFuture<String> withLine() {
        // Use at most half of the remaining time, so that the message can still be sent if the cache is unavailable.
        CompletableFuture<Updated> ticket = update(NO_TICKET, "", call.leftNanos() / 2);
        return ticket.handle((written, failure) -> true).thenCompose(ended -> send(ticket));
    }

    /**
     * Cancels the message that an earlier, emulated call has recorded in the line, if that message was stored before
     * the message {@code id}. The future completes with {@code id}, even if the cancellation fails.
     */
    CompletableFuture<String> cancelEarlier(String id) {
        return call.ask(
                        (number, deadline) -> new Call.Cache(number, deadline, new CacheRequest.Get(line)),
                        call.leftNanos() / 2,
                        answer -> answer instanceof CacheAnswer.NoSuchKey
                                ? Last.NONE
                                : Last.of(Optional.of(Refusals.expect(answer, CacheAnswer.Value.class)
                                        .value())))
                .thenCompose(
                        last -> cancel(QueueTable.sequenceOf(last.id()) < QueueTable.sequenceOf(id) ? last.id() : ""))
                .thenApply(done -> id)
                .exceptionally(failure -> warned(failure, id));
    }

    /** @param ticket the completed write of the line, whose version is the ticket; it may have failed */
    private CompletableFuture<String> send(CompletableFuture<Updated> ticket) {
        return enqueue(QueueOp.Enqueue.Kind.PLAIN, VersionTicket.NONE).thenCompose(answer -> {
            String id = itemOf(answer).id();
            return ticket.thenCompose(written -> replace(written.version(), id))
                    .thenApply(done -> id)
                    .exceptionally(failure -> warned(failure, id));
        });
    }

    private CompletableFuture<Boolean> replace(long ticket, String id) {
        return update(ticket, id, Long.MAX_VALUE)
                .thenCompose(updated -> cancel(Last.of(updated.value()).outdated()));
    }

    /** @param id the message to cancel; if it is empty, nothing is cancelled */
    private CompletableFuture<Boolean> cancel(String id) {
        return id.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : ask(new QueueOp.Reschedule(id, QueueOp.Reschedule.CANCEL))
                        .thenApply(answer -> Refusals.expect(answer, QueueAnswer.Purged.class)
                                        .count()
                                > 0);
    }

    private CompletableFuture<Answer> ask(QueueOp operation) {
        return ask(new QueueRequest.Operate(operation));
    }

    private CompletableFuture<Answer> ask(QueueRequest request) {
        return call.ask(
                (number, deadline) -> new Call.Queue(number, deadline, queue, request),
                Long.MAX_VALUE,
                answer -> answer);
    }

    private CompletableFuture<Updated> update(long ticket, String id, long longestNanos) {
        Updater updater = (present, clusterMillis) -> new Change.Replace(
                Last.of(present.map(Present::value)).with(ticket, id).encoded(),
                Math.max(ttlMillis, present.map(Present::ttlMillis).orElse(0L)));
        CacheRequest update =
                new CacheRequest.Update(line, updater, Integer.MAX_VALUE, Durability.BACKED_UP, Optional.empty());
        return call.ask(
                (number, deadline) -> new Call.Cache(number, deadline, update),
                longestNanos,
                answer -> Refusals.expect(answer, Updated.class));
    }

    private String warned(Throwable failure, String id) {
        if (!call.end().isCancelled()) {
            LOG.warn(
                    "sendLatest at queue '{}' could not replace the key's earlier message, so both may be delivered: {}",
                    queue,
                    Failures.cause(failure).getMessage());
        }
        return id;
    }
}
