package io.sinkron.service.queue;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.common.DeadLetters;
import io.sinkron.common.Limits;
import io.sinkron.common.Rights;
import io.sinkron.common.Utf8;
import io.sinkron.machine.queue.QueueReply.Description;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.node.Call;
import io.sinkron.queue.RedriveResult;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.queue.DeadLetterScan.Letter;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * One call that returns dead letters to their origins, the queues in which they died. It takes a batch of the oldest
 * messages, checks each origin, redrives that origin's messages by their ids, and continues with the next batch. Each
 * step starts the next one, so no two threads use this object at once.
 */
@NullMarked
final class RedriveToOrigins {
    private static final int MAX_REASONS = 32;

    /** No step begins in the last fifth of the timeout, so that the caller gets a count instead of an unknown outcome. */
    private static final int RESERVE_DIVISOR = 5;

    private final Operation<RedriveResult> call;
    private final String queue;
    private final Optional<Rights> rights;

    /** The ids that remain of the present batch, by their origins. */
    private final Map<String, List<String>> batch = new LinkedHashMap<>();

    /** Why the messages of an origin stay. */
    private final Map<String, String> reasons = new LinkedHashMap<>();

    private final DeadLetterScan scan;

    /** How many more messages may be asked for. An answer can't tell, since a repeated step counts none of its own. */
    private long allowance;

    private long redriven;
    private long skipped;

    private RedriveToOrigins(
            Operation<RedriveResult> call, String queue, DeadLetterScan scan, int max, Optional<Rights> rights) {
        this.call = call;
        this.queue = queue;
        this.scan = scan;
        this.rights = rights;
        this.allowance = max == 0 ? Long.MAX_VALUE : max;
    }

    /**
     * Starts a call. It looks at no more messages than are ready now, oldest first, so those that die again stay.
     *
     * @param ids empty for all messages
     * @param max 0 for no limit
     * @param rights the caller's rights, if they are narrower than the node's
     */
    static void start(Operation<RedriveResult> call, String queue, List<String> ids, int max, Optional<Rights> rights) {
        call.send((id, deadline) -> new Call.Queue(id, deadline, queue, new QueueRequest.Describe()), answer -> {
            long ready = Refusals.expect(answer, Description.class).counted().ready();
            DeadLetterScan scan = DeadLetterScan.of(ids, ready);
            new RedriveToOrigins(call, queue, scan, max, rights).advance();
        });
    }

    private void advance() {
        if (batch.isEmpty()) {
            fillBatch();
        }
        Optional<QueueOp.Peek> read = allowance > 0 ? scan.nextRead() : Optional.empty();
        if (batch.isEmpty() && read.isEmpty()) {
            end(true);
        } else if (call.leftNanos() < call.timeoutNanos() / RESERVE_DIVISOR) {
            end(false);
        } else if (batch.isEmpty()) {
            operate(read.orElseThrow(), QueueAnswer.Peeked.class, page -> {
                scan.add(page);
                advance();
            });
        } else {
            String origin = batch.keySet().iterator().next();
            send(origin, new QueueRequest.Describe(), answer -> described(origin, answer));
        }
    }

    private void fillBatch() {
        long room = Math.min(allowance, QueueOp.Redrive.MAX_STEP);
        while (room > 0) {
            Letter letter = scan.poll().orElse(null);
            if (letter == null) {
                return;
            }
            Optional<String> obstacle = knownObstacle(letter.origin());
            if (obstacle.isPresent()) {
                skip(letter.origin(), 1, obstacle.get());
            } else {
                batch.computeIfAbsent(letter.origin(), origin -> new ArrayList<>())
                        .add(letter.id());
                room--;
            }
        }
    }

    private Optional<String> knownObstacle(String origin) {
        if (reasons.containsKey(origin)) {
            return Optional.of(reasons.get(origin));
        } else if (origin.isEmpty() || origin.equals(queue)) {
            return Optional.of("The header " + QueueTable.DEAD_QUEUE
                    + (origin.isEmpty() ? " is missing" : " names this queue itself"));
        }
        return rights.flatMap(own -> own.denySend(origin));
    }

    private void described(String origin, Answer answer) {
        String named = "The queue '" + Utf8.truncate(origin, Limits.MAX_NAME_BYTES) + "'";
        if (answer instanceof QueueAnswer.NoSuchQueue) {
            skipBatchOf(origin, named + " does not exist");
        } else if (answer instanceof Refusal.BadRequest bad) {
            skipBatchOf(origin, bad.field().equals(Rights.FIELD) ? bad.detail() : named + " has an invalid name");
        } else if (!(answer instanceof Description description)) {
            stop(answer);
        } else if (!takesDeadLettersOf(description)) {
            skipBatchOf(origin, named + " has another dead-letter queue");
        } else {
            move(origin);
        }
    }

    /** Any sender can set the header, and must not reach an unrelated queue with the rights of the redrive's caller. */
    private boolean takesDeadLettersOf(Description origin) {
        return queue.equals(DeadLetters.queueOf(origin.queue()))
                || origin.counted().settings().deadLetter().equals(Optional.of(queue));
    }

    private void move(String origin) {
        List<String> ids = takeBatchOf(origin);
        allowance -= ids.size();
        operate(new QueueOp.Redrive(origin, ids), QueueAnswer.Redriven.class, done -> {
            redriven += done.count();
            advance();
        });
    }

    private List<String> takeBatchOf(String origin) {
        return Objects.requireNonNull(batch.remove(origin));
    }

    private void skipBatchOf(String origin, String reason) {
        skip(origin, takeBatchOf(origin).size(), reason);
        advance();
    }

    private void skip(String origin, int count, String reason) {
        skipped += count;
        if (reasons.size() < MAX_REASONS) {
            reasons.put(origin, reason);
        }
    }

    private <T> void operate(QueueOp operation, Class<T> type, Consumer<T> then) {
        send(queue, new QueueRequest.Operate(operation), answer -> {
            if (answer instanceof Refusal) {
                stop(answer);
            } else {
                then.accept(Refusals.expect(answer, type));
            }
        });
    }

    private void send(String to, QueueRequest request, Consumer<Answer> then) {
        call.send((id, deadline) -> new Call.Queue(id, deadline, to, request), then);
    }

    /** Ends the call after a refused step. A refusal says that nothing was done, so it must not hide earlier moves. */
    private void stop(Answer answer) {
        Refusal refusal = (Refusal) answer;
        if (redriven == 0 || refusal.effect() == Refusal.Effect.UNKNOWN) {
            call.fail(Refusals.exception(refusal));
        } else {
            end(false);
        }
    }

    private void end(boolean isComplete) {
        call.complete(new RedriveResult(redriven, skipped, List.copyOf(reasons.values()), isComplete));
    }
}
