package io.sinkron.transport.inmemory.combined;

import io.sinkron.CallOptions;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import java.time.Duration;
import java.util.List;

/** The administrative calls of a run. */
final class Operator {
    private final Shop shop;
    private final Draws draws;
    private final Senders senders;
    private final Workers workers;

    /** Whether a queue has had settings under which a moved or a dead message may be removed. */
    boolean mayLoseMoved;

    Operator(Shop shop, Senders senders, Workers workers) {
        this.shop = shop;
        this.draws = shop.draws;
        this.senders = senders;
        this.workers = workers;
    }

    /** Creates all queues. The dead-letter queue comes last, so that it must exist before its own settings do. */
    void createQueues() {
        Shop.QUEUES.forEach(this::configure);
    }

    private QueueSettings drawSettings(String name) {
        // Rarely the dead-letter queues form a circle.
        String other = !name.equals(Shop.FAILED) ? Shop.FAILED : draws.chance(0.1) ? shop.anyWorkQueue() : "";
        QueueSettings settings = draws.settings(other);
        mayLoseMoved |= settings.retentionMillis() > 0
                || (!name.equals(Shop.FAILED) && settings.deadLetter().isEmpty());
        return settings;
    }

    @SuppressWarnings("deprecation") // the server still makes this call
    void configure(String name) {
        QueueSettings settings = drawSettings(name);
        shop.administer(queues -> queues.configure(name, settings));
        configured(name, settings);
    }

    void reconfigure() {
        String name = draws.pick(Shop.QUEUES);
        QueueSettings other = drawSettings(name);
        QueueSettings changed =
                shop.settings.get(name).maxLength(other.maxLength()).maxBytes(other.maxBytes());
        shop.ask(
                name,
                queue -> queue.reconfigure(
                        old -> old.maxLength(other.maxLength()).maxBytes(other.maxBytes())));
        configured(name, changed);
    }

    private void configured(String name, QueueSettings settings) {
        shop.settings.put(name, settings);
        senders.forgetIds(name);
        settings.deadLetter().ifPresent(other -> {
            try {
                shop.ask(other, MessageQueue::stats);
            } catch (NoSuchQueueException absent) {
                shop.check(Rule.DEAD_LETTER_QUEUES_EXIST, false, () -> name + " names " + other);
            }
        });
    }

    /** Reads the settings of a queue in each of the three ways. */
    void look() {
        String name = draws.pick(Shop.QUEUES);
        QueueService.QueueStatus listed = shop.administer(queues -> queues.queues("", 10)).queues().stream()
                .filter(status -> status.queue().equals(name))
                .findFirst()
                .orElseThrow();
        List<QueueSettings> seen = List.of(
                listed.stats().settings(),
                shop.administer(queues -> queues.status(name)).stats().settings(),
                shop.ask(name, MessageQueue::stats).settings());
        shop.check(
                Rule.SETTINGS_HOLD,
                seen.stream().allMatch(shop.settings.get(name)::equals),
                () -> name + " has " + seen + " in place of " + shop.settings.get(name));
    }

    void pause() {
        String name = shop.anyWorkQueue();
        shop.administer(queues -> {
            queues.pause(name);
            return name;
        });
        shop.pausedSince.putIfAbsent(name, shop.now());
    }

    void resume(String name) {
        shop.pausedSince.remove(name);
        shop.administer(queues -> {
            queues.resume(name);
            return name;
        });
    }

    /** Returns one of the last jobs, which may still wait. */
    private Job recent() {
        return shop.jobs.get(shop.jobs.size() - 1 - draws.below(Math.min(5, shop.jobs.size())));
    }

    void cancel() {
        Job job = recent();
        if (!job.id.isEmpty() && shop.ask(job.queue, queue -> queue.cancel(job.id))) {
            job.mayBeGone = true;
            job.forbid(Rule.NOTHING_BEGINS_WRONGLY, shop.now());
        }
    }

    void reschedule() {
        Job job = recent();
        Duration delay = draws.millis(0, 200, 1_000);
        Duration began = shop.now();
        Duration before = job.due;
        job.due = Duration.ZERO;
        boolean isChanged = !job.id.isEmpty() && shop.ask(job.queue, queue -> queue.reschedule(job.id, delay));
        job.due = isChanged ? began.plus(delay) : before;
    }

    void purge(String name) {
        shop.excuse(name);
        workers.emptied(name);
        shop.administer(queues -> queues.purge(name));
        emptied(name);
    }

    void drop() {
        String name = draws.pick(Shop.QUEUES);
        shop.excuse(name);
        shop.pausedSince.remove(name);
        shop.administer(queues -> {
            queues.drop(name);
            return name;
        });
        emptied(name);
        // A move may create the queue again, with the default settings.
        mayLoseMoved = true;
        configure(name);
    }

    private void emptied(String name) {
        shop.excuse(name);
        workers.emptied(name);
        shop.jobs.stream()
                .filter(job -> job.queue.equals(name))
                .forEach(job -> job.forbid(Rule.NOTHING_BEGINS_WRONGLY, shop.now()));
    }

    /** Redrives some messages between any two queues. Mostly they are dead letters. */
    void redriveSome() {
        String from = draws.chance(0.7) ? Shop.FAILED : shop.anyWorkQueue();
        String to = draws.pick(
                Shop.QUEUES.stream().filter(name -> !name.equals(from)).toList());
        List<String> ids = shop.peek(from, MessageState.READY).stream()
                .filter(message -> draws.chance(0.5))
                .map(QueuedMessage::id)
                .toList();
        if (ids.isEmpty() || draws.chance(0.5)) {
            redrive(from, to, draws.below(3));
        } else {
            moving(from);
            shop.administer(queues ->
                    queues.redriveAsync(from, to, ids, CallOptions.DEFAULT).join());
        }
    }

    void redrive(String from, String to, int max) {
        moving(from);
        shop.administer(queues -> queues.redrive(from, to, max));
    }

    private void moving(String from) {
        senders.hasRedriven = true;
        shop.jobs.stream().filter(job -> job.queue.equals(from)).forEach(job -> job.mayHaveMoved = true);
    }
}
