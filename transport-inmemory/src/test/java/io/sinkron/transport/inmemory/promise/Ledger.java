package io.sinkron.transport.inmemory.promise;

import io.sinkron.queue.Delivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The messages of one queue and of its dead-letter queue, as senders, handlers and administrators know them. */
final class Ledger {
    /** A prefetched message is begun within about 100 ms, and a command reaches its node in a few more. */
    private static final Duration PAUSE_NOTICE = Duration.ofSeconds(1);

    private static final long NEVER = Long.MAX_VALUE;

    final String queue;
    final String deadLetters;
    private final Run run;
    private final Map<String, Sent> messages = new LinkedHashMap<>();
    /** The purges and drops that are under way, or may still happen. */
    private int removals;

    /** The redrives that are under way, or may still happen. */
    private int redrives;

    private boolean hasLostSettings;
    private long pausedNanos = NEVER;
    private long resumedNanos;

    /** A message that an application has tried to send. Its content is its name and some padding. */
    static final class Sent {
        final String name;
        final List<Sent> batch;
        /** The acknowledged message before it in its group; null if there is none. */
        Sent predecessor;

        long sentNanos;
        Duration delay = Duration.ZERO;

        String id;
        boolean isAcknowledged;
        boolean isRefused;
        /** Whether it may vanish: by its time to live, or by an administrator. */
        boolean mayVanish;
        /** Whether it may have gone through the dead-letter queue, which gives it a new id and new counts. */
        boolean mayHaveMoved;
        /** Whether it was sent again after a full cluster may have forgotten its key. */
        boolean mayBeDoubled;
        /** Whether a handler has finished it, or it was found after the run. */
        boolean isHandled;
        /** The calls of {@code ack} that may have removed it. */
        int acks;

        boolean isRemoved;
        int deliveries;
        int failures;

        Sent(String name, List<Sent> batch) {
            this.name = name;
            this.batch = batch;
        }

        /** Returns whether its id and its counts are those of one stored message. */
        boolean isPlain() {
            return !mayVanish && !mayHaveMoved && !mayBeDoubled;
        }

        @Override
        public String toString() {
            return name + " (" + deliveries + " deliveries seen, " + failures + " failed)";
        }
    }

    Ledger(Run run, String queue) {
        this.run = run;
        this.queue = queue;
        this.deadLetters = queue + "-dead";
    }

    /** Records a batch that is about to be sent. */
    List<Sent> sending(int size) {
        List<Sent> batch = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            Sent message = new Sent(run.newName("m"), batch);
            message.mayVanish = removals > 0;
            message.mayHaveMoved = redrives > 0 && !run.isOrderly();
            batch.add(message);
            messages.put(message.name, message);
        }
        return batch;
    }

    /** Records the ends of all attempts to send a batch. */
    void sent(List<Sent> batch, List<Ending<List<String>>> attempts) {
        Ending<List<String>> outcome = Caller.outcome(attempts);
        for (int i = 0; i < batch.size(); i++) {
            Sent message = batch.get(i);
            message.isAcknowledged = outcome.isDone();
            message.isRefused = outcome.isRefused();
            checkNotRefused(message, outcome.failure());
            for (Ending<List<String>> attempt : attempts) {
                if (attempt.isDone()) {
                    checkId(message, attempt.value().get(i));
                }
            }
        }
    }

    private void checkNotRefused(Sent message, Object refusal) {
        run.check(
                Promise.REFUSAL_HAS_NO_EFFECT,
                !message.isRefused || message.deliveries == 0,
                () -> message + " is delivered, but its send ended with " + refusal);
    }

    private void checkId(Sent message, String id) {
        if (message.isPlain()) {
            run.check(
                    Promise.SEND_ONCE,
                    message.id == null || message.id.equals(id),
                    () -> message + " is stored as " + message.id + " and as " + id);
            message.id = id;
        }
    }

    /** Returns the record of a delivered message. */
    Sent of(Delivery<String> delivery) {
        return messages.get(delivery.value().strip());
    }

    /** Records that the application begins to work on a message of the queue. */
    Sent delivered(Delivery<String> delivery) {
        Sent message = of(delivery);
        message.deliveries++;
        checkNotRefused(message, "a refusal");
        checkId(message, delivery.id());
        if (!message.isPlain() || !run.isOrderly()) {
            return message;
        }
        run.check(
                Promise.DURATIONS,
                run.hasLasted(message.sentNanos, message.delay),
                () -> message + " comes before its delay of " + message.delay);
        run.check(
                Promise.UNBEGUN_IS_FREE,
                delivery.attempt() <= message.deliveries && delivery.failures() <= message.failures,
                () -> message + " comes as attempt " + delivery.attempt() + " with " + delivery.failures()
                        + " failures");
        Sent before = message.predecessor;
        if (before != null && !before.mayVanish) {
            run.check(Promise.DELIVERY_ORDER, before.deliveries > 0, () -> message + " overtakes " + before);
        }
        return message;
    }

    /** Checks a message that a handler begins, or that a receive returns which began after its {@code ack}. */
    void checkNotRemoved(Sent message) {
        run.check(
                Promise.ACK_IS_FINAL,
                !message.isRemoved || message.mayVanish || message.mayBeDoubled,
                () -> message + " is delivered after its ack");
    }

    /** Checks that the queue has not been paused for long, when a handler begins. */
    void checkNotPaused(Sent message) {
        run.check(
                Promise.NO_HOARDING,
                !run.isOrderly() || pausedNanos == NEVER || !run.hasPassed(pausedNanos, PAUSE_NOTICE),
                () -> "a handler begins " + message + " over " + PAUSE_NOTICE + " after the queue was paused");
    }

    /** Records that a delivery may count as failed. */
    void failed(Sent message) {
        message.failures++;
        message.mayVanish |= hasLostSettings;
        message.mayHaveMoved |= redrives > 0;
    }

    // Administrators

    /** Records the start of a purge or drop. A dropped queue comes back without its dead-letter queue. */
    void removing(boolean isDrop) {
        removals++;
        hasLostSettings |= isDrop;
        pausedNanos = NEVER;
        messages.values().forEach(message -> message.mayVanish = true);
    }

    void removed(Ending<?> ending) {
        removals -= ending.isUnknown() ? 0 : 1;
    }

    /** Records the start of a redrive, which may move any message that has failed by its end. */
    void redriving() {
        redrives++;
        markMovable();
    }

    void redriven(Ending<?> ending) {
        markMovable();
        redrives -= ending.isUnknown() ? 0 : 1;
    }

    private void markMovable() {
        messages.values().forEach(message -> message.mayHaveMoved |= message.failures > 0 || !run.isOrderly());
    }

    void pausing() {
        resumedNanos = NEVER;
    }

    void paused() {
        pausedNanos = removals == 0 ? run.now() : NEVER;
    }

    void resuming() {
        pausedNanos = NEVER;
    }

    void resumed() {
        resumedNanos = run.now();
    }

    /** Returns whether deliveries have been possible since this time. */
    boolean hasFlowedSince(long nanos) {
        return resumedNanos <= nanos;
    }

    // The end

    /** Records a message that is left after the run. */
    void found(Delivery<String> delivery) {
        Sent message = of(delivery);
        checkNotRemoved(message);
        message.isHandled = true;
        message.deliveries++;
        checkNotRefused(message, "a refusal");
    }

    /** Checks that each stored message was handled or found. */
    void checkComplete() {
        for (Sent message : messages.values()) {
            boolean isAccountedFor = message.isHandled || message.acks > 0 || message.mayVanish;
            if (message.isAcknowledged) {
                run.check(Promise.DELIVERED, isAccountedFor, () -> message + " of '" + queue + "' is lost");
            } else if (message.batch.stream().anyMatch(other -> other.deliveries > 0)) {
                run.check(Promise.WHOLE_BATCH, isAccountedFor, () -> message + " is missing from " + message.batch);
            }
        }
    }
}
