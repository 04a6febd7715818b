package io.sinkron.service.queue;

import io.sinkron.queue.ConsumerOptions.Rate;
import io.sinkron.service.Calls;
import io.sinkron.service.lock.KeptSession;
import io.sinkron.service.lock.Turn;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Receives for a subscription with a rate. Each message needs a permit. A {@link Turn} at the queue's lock brings some
 * permits, and lasts as long as the rate needs to earn them. Locks serve this better than a counter in a cache: their
 * waiters are woken in order, and a full cluster has a reserve for them, so that its backlog can be drained.
 *
 * <p>A consumer that expects messages waits in line for a turn, and then receives without waiting. An idle one waits for
 * messages, and then tries for a turn; without one it gives them back and joins the line. So no message waits for a
 * permit. Permits are valid only briefly, because those that consumers had saved up would add to one burst.
 *
 * <p>Makes one receive at a time; the futures order the accesses to its fields.
 */
@NullMarked
final class Pacer {
    /** A turn brings the permits of this time, so that a high rate costs few commands. Permits are valid as long. */
    private static final long BATCH_MILLIS = 100;

    /** How much longer than expected a consumer waits in line before it looks for a dead holder. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private final Calls calls;
    private final Queues queues;
    private final String queue;
    private final String lock;
    private final Rate rate;

    /** The most permits of a turn. Those of two turns may be used together, so this is half of the burst at most. */
    private final int batch;

    private final long validNanos;
    private int permits;
    private long permitsUntilNanos;

    /** How long the last receive after a turn took. Permits outlast a slow link, or its consumer would never begin. */
    private long roundTripNanos;

    private boolean expectsMessages;
    private Duration busyFor = Duration.ZERO;

    Pacer(Calls calls, Queues queues, String queue, Rate rate) {
        this.calls = calls;
        this.queues = queues;
        this.queue = queue;
        this.lock = OwnNames.lock("rate", queue);
        this.rate = rate;
        long periodMillis = rate.period().toMillis();
        this.batch = (int) Math.max(1, Math.min(rate.messages() / 2, rate.messages() * BATCH_MILLIS / periodMillis));
        this.validNanos = Math.min(
                TimeUnit.MILLISECONDS.toNanos(BATCH_MILLIS), rate.period().toNanos() / 2);
    }

    /** As {@link Queues#reserve}, for as many messages as the rate permits. */
    Reservation reserve(KeptSession session, int max, Duration wait) {
        Reservation whole = new Reservation();
        int left = permitsLeft();
        int wanted = Math.min(max, left > 0 ? left : batch);
        return whole.endWith(
                left == 0 && expectsMessages
                        ? afterTurn(whole, session, wanted)
                        : receive(whole, session, wanted, wait).thenCompose(got -> permit(whole, session, got)));
    }

    private CompletableFuture<Reservation.Result> receive(Reservation whole, KeptSession in, int max, Duration wait) {
        Reservation step = queues.reserve(queue, max, wait, HeldMessage.VISIBILITY, in.id());
        whole.onWithdrawal(step::withdraw);
        return step.result();
    }

    private CompletableFuture<Reservation.Result> afterTurn(Reservation whole, KeptSession session, int count) {
        Duration length = lengthFor(count);
        Turn turn =
                new Turn(calls, session, lock, length, PATIENCE.plus(busyFor).plus(length.multipliedBy(2)));
        whole.onWithdrawal(turn::giveUp);
        return turn.answer().thenCompose(isGranted -> {
            busyFor = turn.busyFor();
            if (!isGranted) {
                return CompletableFuture.completedFuture(new Reservation.Result(List.of(), now(), true));
            }
            whole.onWithdrawal(() -> {});
            // Giving a short turn back isn't worth that the next one waits for this receive.
            boolean isShort = length.toMillis() <= BATCH_MILLIS;
            if (isShort) {
                turn.use();
            }
            long granted = now();
            return receive(whole, session, count, Duration.ZERO)
                    .whenComplete((got, error) -> {
                        boolean isUsed = gain(
                                count,
                                granted,
                                error == null && !got.deliveries().isEmpty());
                        if (!isShort && isUsed) {
                            turn.use();
                        } else if (!isShort) {
                            turn.giveUp();
                        }
                    })
                    .thenCompose(got -> permit(whole, session, got));
        });
    }

    /** Takes the permits of a turn if its receive has brought messages in time. Returns whether it has. */
    private boolean gain(int count, long grantedNanos, boolean hasMessages) {
        long now = now();
        boolean isUsed = hasMessages && now - grantedNanos <= Math.max(validNanos, 2 * roundTripNanos);
        roundTripNanos = hasMessages ? now - grantedNanos : 0;
        permits = isUsed ? count : 0;
        permitsUntilNanos = now + validNanos;
        return isUsed;
    }

    /** Spends permits on the messages that have come, or marks them to be given back. */
    private CompletableFuture<Reservation.Result> permit(
            Reservation whole, KeptSession session, Reservation.Result got) {
        int count = got.deliveries().size();
        expectsMessages = count > 0;
        if (count <= permitsLeft()) {
            permits -= count;
            return CompletableFuture.completedFuture(got);
        }
        Turn turn = new Turn(calls, session, lock, lengthFor(count), Duration.ZERO);
        whole.onWithdrawal(turn::giveUp);
        return turn.answer().handle((isGranted, error) -> {
            whole.onWithdrawal(() -> {});
            busyFor = turn.busyFor();
            boolean isPermitted = error == null && isGranted;
            if (isPermitted) {
                turn.use();
            }
            return new Reservation.Result(got.deliveries(), got.askedNanos(), isPermitted);
        });
    }

    private int permitsLeft() {
        return permitsUntilNanos - now() > 0 ? permits : 0;
    }

    /** Returns the time in which the rate earns so many permits, rounded up. */
    private Duration lengthFor(int count) {
        return Duration.ofMillis((count * rate.period().toMillis() + rate.messages() - 1) / rate.messages());
    }

    private long now() {
        return calls.platform().nanos();
    }
}
