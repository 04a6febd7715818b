package io.sinkron.transport.inmemory.combined;

import io.sinkron.BadRequestException;
import io.sinkron.CallOptions;
import io.sinkron.common.DeadLetters;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The administrative calls of a run. */
final class Operator {
    private final Shop shop;
    private final Draws draws;
    private final Senders senders;
    private final Workers workers;

    /** Whether a queue has had settings under which a moved or a dead message may be removed. */
    private boolean mayLoseMoved;

    /** The queues that have had a retention. */
    private final Set<String> expiring = new HashSet<>();

    /** The targets of the redrives out of each queue. */
    private final Map<String, Set<String>> targets = new HashMap<>();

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
        mayLoseMoved |= settings.retentionMillis() > 0;
        return settings;
    }

    void configure(String name) {
        QueueSettings settings = drawSettings(name);
        shop.ask(name, queue -> {
            queue.configure(settings);
            return settings;
        });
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
        String fallback = DeadLetters.queueOf(name);
        shop.settings.put(name, settings.deadLetterQueue(settings.deadLetter().orElse(fallback)));
        if (settings.retentionMillis() > 0) {
            expiring.addAll(List.of(name, fallback));
        }
        senders.forgetIds(name);
        settings.deadLetter().filter(other -> !other.equals(fallback)).ifPresent(other -> {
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
            withdrawn(job);
        }
    }

    /** Without its successor, a version that a consumer still has is the last one of its key, and stays. */
    private void withdrawn(Job version) {
        for (Job earlier : shop.jobs) {
            if (version.equals(earlier.successor)
                    && earlier.forbiddenBy == Rule.OLD_VERSIONS_ARE_REPLACED
                    && earlier.forbiddenSince != null
                    && !shop.hasPassed(earlier.forbiddenSince, Shop.ON_THE_WAY)) {
                earlier.forbiddenSince = null;
            }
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

    /** Frees a queue of its redriven messages. */
    void discardRedriven(String name) {
        shop.peek(name, MessageState.DELAYED).forEach(waiting -> shop.jobOf(waiting).mayBeGone = true);
        shop.excuse(name);
        workers.emptied(name);
        shop.administer(queues -> queues.purge(name, PurgeOptions.defaults().discardRedriven(true)));
        emptied(name);
    }

    void drop(String name) {
        List<Job> expected = shop.jobs.stream().filter(job -> !job.mayBeGone).toList();
        long leaving = shop.ask(name, MessageQueue::stats).leaving();
        shop.excuse(name);
        Duration paused = shop.pausedSince.remove(name);
        try {
            shop.administer(queues -> {
                queues.drop(name);
                return name;
            });
        } catch (BadRequestException refused) {
            expected.forEach(job -> job.mayBeGone = false);
            shop.pausedSince.compute(name, (queue, none) -> paused);
            boolean namesTarget = Stream.concat(
                            targets.getOrDefault(name, Set.of()).stream(), Stream.of(DeadLetters.queueOf(name)))
                    .anyMatch(to -> refused.getMessage().contains("'" + to + "'"));
            shop.check(Rule.DROPS_ARE_REFUSED_WITH_REASON, leaving > 0 && namesTarget, refused::getMessage);
            return;
        }
        emptied(name);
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
        String to = otherThan(from);
        List<String> ids = shop.peek(from, MessageState.READY).stream()
                .filter(message -> draws.chance(0.5))
                .map(QueuedMessage::id)
                .toList();
        if (ids.isEmpty() || draws.chance(0.5)) {
            redrive(from, to, draws.below(3));
        } else {
            redrive(
                    from,
                    to,
                    queues -> queues.redriveAsync(from, to, ids, CallOptions.DEFAULT)
                            .join());
        }
    }

    void redrive(String from, String to, int max) {
        redrive(from, to, queues -> queues.redrive(from, to, max));
    }

    /** Sends messages on, and removes the rest at once, while their target may have no room for them. */
    void redriveAndCleanUp() {
        String from = jobsIn(Shop.FAILED, MessageState.READY).isEmpty() ? shop.anyWorkQueue() : Shop.FAILED;
        String to = otherThan(from);
        if (draws.chance(0.6)) {
            configured(to, shop.ask(to, queue -> queue.reconfigure(old -> old.maxLength(2))));
        }
        redrive(from, to, draws.pick(List.of(0, 0, 3)));
        switch (draws.below(5)) {
            case 0 -> discardRedriven(from);
            case 1, 2 -> drop(from);
            default -> purge(from);
        }
    }

    private String otherThan(String queue) {
        return draws.pick(
                Shop.QUEUES.stream().filter(name -> !name.equals(queue)).toList());
    }

    /** Makes a redrive, and notes the messages that have left their queue without a handler. */
    private void redrive(String from, String to, Function<QueueService, Long> call) {
        senders.hasRedriven = true;
        targets.computeIfAbsent(from, first -> new HashSet<>()).add(to);
        shop.jobs.stream().filter(job -> job.mayBeIn(from)).forEach(job -> {
            job.mayHaveMoved = true;
            job.redrivenTo = "";
        });
        List<Integer> begins = shop.jobs.stream().map(job -> job.begins).toList();
        List<Job> left = new ArrayList<>(jobsIn(from, MessageState.READY));
        long count = shop.administer(call);
        // A consumer may reserve a message or give it back between two looks.
        Stream.of(MessageState.READY, MessageState.IN_FLIGHT, MessageState.READY)
                .forEach(state -> left.removeAll(jobsIn(from, state)));
        if (count > 0) {
            left.forEach(this::withdrawn);
        }
        left.removeIf(job -> job.begins != begins.get(job.number));
        if (count > 0 && !expiring.contains(from)) {
            left.forEach(job -> job.redrivenTo = to);
        }
    }

    private List<Job> jobsIn(String name, MessageState state) {
        return shop.peek(name, state).stream().map(shop::jobOf).toList();
    }

    boolean hasRedrivenFrom(String name) {
        return targets.containsKey(name);
    }

    /** Whether the settings of a queue may have let a message expire that has failed or moved. */
    boolean mayHaveExpired(Job job) {
        return job.redrivenTo.isEmpty() ? job.mayHaveMoved && mayLoseMoved : expiring.contains(job.redrivenTo);
    }
}
