package io.sinkron.transport.inmemory.combined;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.common.DeadLetters;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueStats;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One seed of the property, in four phases. First senders and an operator make calls while handlers fail and postpone.
 * Then only the throttled tenant's messages are postponed, and all others must begin. Then every handler succeeds, the
 * operator redrives the dead letters, and all queues must become empty. At last one key keeps changing behind a steady
 * backlog, and must be delivered.
 */
final class CombinedRun {
    /** Covers the longest delay, retry and pause of a move that a run draws or causes. */
    private static final Duration SLACK = Duration.ofSeconds(6);

    /** How long the queues may stay as they are while they drain. A finding needs less time. */
    private static final Duration STANDSTILL = Duration.ofSeconds(12);

    private static final Duration LONGEST_DRAIN = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(500);

    /** How many messages stand before a busy key, if its queue takes so many. */
    private static final int BACKLOG = 12;

    private final Shop shop;
    private final Draws draws;
    private final Senders senders;
    private final Workers workers;
    private final Operator operator;

    private CombinedRun(Shop shop) {
        this.shop = shop;
        this.draws = shop.draws;
        this.senders = new Senders(shop);
        this.workers = new Workers(shop);
        this.operator = new Operator(shop, senders, workers);
    }

    /** Runs a seed, and returns the first breach of each rule. Odd seeds use an external store with the rules of this level. */
    static Map<Rule, String> breaches(long seed, int level, Coverage coverage) {
        Draws draws = new Draws(seed);
        boolean isExternal = seed % 2 != 0;
        try (SimulatedNodes cluster = new SimulatedNodes(
                draws.chance(0.3) ? 3 : 1,
                seed,
                options -> isExternal ? SimulatedNodes.withExternalQueues(options) : options)) {
            cluster.store()
                    .queueRulesOf(
                            level, level < FeatureLevel.V4 ? CombinedRun::belowLevelFour : UnaryOperator.identity());
            Shop shop = new Shop(cluster, draws, coverage, cluster.addClient(), isExternal);
            CombinedRun run = new CombinedRun(shop);
            run.work();
            run.checkProgress();
            run.drain();
            if (!shop.breaches.containsKey(Rule.EVERYTHING_DRAINS)) {
                run.checkBusyKey();
                run.drain();
            }
            if (level >= FeatureLevel.V9) {
                run.checkTopic();
            }
            return shop.breaches;
        }
    }

    /** Below level 4, a store takes versions and exchanges for plain sends, and fails to create a dead-letter queue. */
    private static QueueOp belowLevelFour(QueueOp operation) {
        return switch (operation) {
            case QueueOp.Enqueue send -> new QueueOp.Enqueue(send.messages(), send.remember(), send.nonce());
            case QueueOp.Configure configure when configure.isOnlyIfAbsent() -> new QueueOp.ForgetMoves(List.of());
            default -> operation;
        };
    }

    /** Checks only the progress of a message behind a throttled tenant's backlog, which few seeds build up. */
    static Map<Rule, String> breachesBehindThrottled(long seed, int level) {
        try (SimulatedNodes cluster = new SimulatedNodes(1, seed, SimulatedNodes::withExternalQueues)) {
            cluster.store().queueRulesOf(level, UnaryOperator.identity());
            Shop shop = new Shop(cluster, new Draws(seed), new Coverage(), cluster.addClient(), true);
            CombinedRun run = new CombinedRun(shop);
            shop.isThrottling = true;
            run.operator.createQueues();
            Shop.WORK_QUEUES.forEach(run.senders::sendBehindThrottled);
            Shop.WORK_QUEUES.forEach(run.workers::subscribe);
            run.checkProgress();
            return shop.breaches;
        }
    }

    private void work() {
        operator.createQueues();
        shop.isOutage = draws.chance(0.5);
        shop.isThrottling = draws.chance(0.6);
        Shop.WORK_QUEUES.forEach(workers::subscribe);
        if (draws.chance(0.4)) {
            workers.subscribe(shop.anyWorkQueue());
        }
        senders.sendAll();
        for (List<Runnable> calls = calls(); !calls.isEmpty(); ) {
            calls.remove(draws.below(calls.size())).run();
            shop.cluster.pass(draws.millis(0, 0, 0, 20, 20, 300));
        }
        if (draws.chance(0.5)) {
            operator.redriveAndCleanUp();
        }
    }

    /** Most calls come in each run. Those that empty a queue are rare, because they hide what went wrong before. */
    private List<Runnable> calls() {
        List<Runnable> calls = new ArrayList<>();
        add(calls, 8, senders::send);
        add(calls, 5, senders::sendAll);
        add(calls, 7, senders::sendLatest);
        add(calls, 2, workers::receive);
        add(calls, 1, workers::redeploy);
        add(calls, 1, operator::look);
        add(calls, 1, operator::cancel);
        add(calls, 1, operator::reschedule);
        add(calls, 1, operator::pause);
        add(calls, 2, () -> operator.resume(shop.anyWorkQueue()));
        add(calls, draws.below(3), operator::redriveSome);
        add(calls, draws.below(2), operator::reconfigure);
        add(calls, draws.below(2), () -> operator.configure(draws.pick(Shop.QUEUES)));
        add(calls, draws.below(2), () -> shop.isOutage = !shop.isOutage);
        add(calls, draws.chance(0.3) ? 1 : 0, () -> operator.purge(draws.pick(Shop.QUEUES)));
        add(calls, draws.chance(0.25) ? 1 : 0, () -> operator.drop(draws.pick(Shop.QUEUES)));
        return calls;
    }

    private static void add(List<Runnable> calls, int times, Runnable call) {
        calls.addAll(Collections.nCopies(times, call));
    }

    private void checkTopic() {
        List<String> bound = new ArrayList<>(List.of("billing", "shipping"));
        bound.forEach(queue -> shop.administer(queues -> {
            queues.bind("news", queue);
            return queue;
        }));
        while (!bound.isEmpty()) {
            Map<String, List<String>> listed = shop.administer(QueueService::bindings);
            shop.check(Rule.BOUND_QUEUES_GET_COPIES, listed.equals(Map.of("news", bound)), listed::toString);
            String value = "for " + bound;
            shop.ask("news", topic -> topic.send(value));
            for (String queue : List.of("billing", "shipping")) {
                List<String> copies = shop.ask(queue, each -> each.receive(9, Shop.ON_THE_WAY)).stream()
                        .map(Delivery::value)
                        .toList();
                shop.check(
                        Rule.BOUND_QUEUES_GET_COPIES,
                        copies.equals(bound.contains(queue) ? List.of(value) : List.of()),
                        () -> queue + " got " + copies + " of the message " + value);
            }
            String leaving = bound.remove(draws.below(bound.size()));
            shop.administer(queues -> queues.unbind("news", leaving));
        }
    }

    private void checkProgress() {
        shop.isOutage = false;
        shop.isFlaky = false;
        Shop.WORK_QUEUES.forEach(operator::resume);
        workers.forgetBegun();
        for (String queue : Shop.WORK_QUEUES) {
            List<QueuedMessage<String>> waiting = new ArrayList<>(shop.peek(queue, MessageState.READY));
            Duration bound = SLACK.plus(Draws.SLOWEST_MESSAGE.multipliedBy(size(stats(queue))));
            Duration began = shop.now();
            while (!waiting.isEmpty() && !shop.hasPassed(began, bound)) {
                shop.cluster.pass(LOOK);
                List<QueuedMessage<String>> ready = shop.peek(queue, MessageState.READY);
                List<QueuedMessage<String>> all = Stream.of(
                                ready, shop.peek(queue, MessageState.IN_FLIGHT), shop.peek(queue, MessageState.DELAYED))
                        .flatMap(List::stream)
                        .toList();
                waiting.removeIf(message -> workers.hasBegun(queue, message.id())
                        || ready.stream().noneMatch(other -> other.id().equals(message.id()))
                        || all.stream().anyMatch(other -> holdsBack(other, message)));
            }
            shop.check(
                    Rule.READY_MESSAGES_BEGIN,
                    waiting.isEmpty(),
                    () -> shop.jobOf(waiting.get(0)) + " has been ready in " + queue + " for " + bound);
        }
    }

    /** Only a message that keeps being postponed can hold another one back for longer than the bound. */
    private boolean holdsBack(QueuedMessage<String> other, QueuedMessage<String> message) {
        boolean isAheadInGroup = message.group().isPresent()
                && message.group().equals(other.group())
                && !other.id().equals(message.id())
                && !other.sentAt().isAfter(message.sentAt());
        return shop.isThrottling
                && shop.jobOf(other).isThrottled
                && (isAheadInGroup || other.priority() > lowestPriority(message));
    }

    /** A group has the priority of its first message, so a message may wait with that of an earlier one. */
    private int lowestPriority(QueuedMessage<String> message) {
        return shop.jobs.stream()
                .filter(job -> !job.isDone && message.group().equals(Optional.of(job.message.group())))
                .mapToInt(job -> job.message.priority())
                .reduce(message.priority(), Math::min);
    }

    private void checkBusyKey() {
        String queue = shop.anyWorkQueue();
        Duration bound = SLACK.plus(Draws.SLOWEST_MESSAGE.multipliedBy(BACKLOG));
        Duration began = shop.now();
        List<Job> versions = new ArrayList<>();
        shop.isSlow = true;
        fillBacklog(queue);
        while (versions.stream().noneMatch(job -> job.isDone) && !shop.hasPassed(began, bound)) {
            Job version = senders.changeBusyKey(queue);
            versions.add(version);
            // A full queue has refused the version, so the next free room is left to the key.
            if (!version.id.isEmpty()) {
                fillBacklog(queue);
            }
            shop.cluster.pass(draws.millis(20, 50));
        }
        shop.isSlow = false;
        shop.check(
                Rule.BUSY_KEYS_ARE_DELIVERED,
                versions.stream().anyMatch(job -> job.isDone),
                () -> "none of " + versions.size() + " versions has been handled in " + queue + " for " + bound);
    }

    private void fillBacklog(String queue) {
        long missing = BACKLOG - size(stats(queue));
        while (missing > 0 && senders.isAccepted(queue)) {
            missing--;
        }
    }

    private void drain() {
        shop.isThrottling = false;
        Duration began = shop.now();
        Duration changed = began;
        List<Long> before = List.of();
        for (List<QueueStats> all = allStats(); all.stream().anyMatch(stats -> size(stats) > 0); all = allStats()) {
            List<Long> numbers = all.stream()
                    .flatMap(stats -> Stream.of(size(stats), stats.enqueued()))
                    .toList();
            changed = numbers.equals(before) ? changed : shop.now();
            before = numbers;
            boolean isStuck = shop.hasPassed(changed, STANDSTILL);
            if (shop.hasPassed(began, LONGEST_DRAIN) || (isStuck && !purgeWhatCanNeverMove())) {
                shop.check(Rule.EVERYTHING_DRAINS, false, () -> "the queues stay at " + allStats());
                return;
            }
            changed = isStuck ? shop.now() : changed;
            for (String queue : allQueues()) {
                if (!Shop.WORK_QUEUES.contains(queue) && stats(queue).ready() > 0) {
                    operator.redrive(queue, Shop.WORK_QUEUES.get(0), 0);
                }
            }
            shop.cluster.pass(LOOK);
        }
        for (Job job : shop.jobs) {
            shop.check(
                    Rule.NOTHING_IS_LOST,
                    job.isDone || job.mayBeGone || operator.mayHaveExpired(job),
                    () -> job + " was never handled");
        }
        for (String queue : Shop.WORK_QUEUES) {
            shop.check(Rule.EVERYTHING_DRAINS, senders.isAccepted(queue), () -> "the empty " + queue + " is full");
        }
    }

    /**
     * Purges a queue whose messages are too large for their target, or whose dead-letter queues form a circle. Returns
     * false if there is none, so that the queues have no reason to stand still.
     */
    private boolean purgeWhatCanNeverMove() {
        List<Finding> findings = IntStream.range(0, shop.cluster.machines().size())
                .mapToObj(member -> shop.cluster.node(member).cluster().findings())
                .flatMap(List::stream)
                .filter(FindingCode.MESSAGES_STUCK::matches)
                .toList();
        for (String queue : allQueues()) {
            shop.check(
                    Rule.STUCK_MESSAGES_ARE_REPORTED,
                    (stats(queue).leaving() > 0)
                            == findings.stream().anyMatch(each -> each.subject().equals(queue)),
                    () -> queue + " has " + stats(queue) + ", and the findings are " + findings);
        }
        Optional<String> hopeless = findings.stream()
                .filter(finding -> finding.message().matches(".*(larger than its maxBytes.*|form a circle)"))
                .map(Finding::subject)
                .findFirst();
        hopeless.ifPresent(queue -> {
            operator.purge(queue);
            boolean hasDefault = stats(queue)
                    .settings()
                    .deadLetter()
                    .filter(DeadLetters::isDefaultQueue)
                    .isPresent();
            if ((hasDefault || operator.hasRedrivenFrom(queue)) && stats(queue).leaving() > 0) {
                operator.discardRedriven(queue);
            }
            shop.check(
                    Rule.STUCK_MESSAGES_CAN_BE_PURGED,
                    stats(queue).leaving() == 0,
                    () -> queue + " has " + stats(queue) + " after a purge");
        });
        return hopeless.isPresent();
    }

    /** Returns the shop's queues, and the default dead-letter queues that have come into being. */
    private List<String> allQueues() {
        return shop.administer(queues -> queues.queues("", 10)).queues().stream()
                .map(status -> status.queue())
                .toList();
    }

    private QueueStats stats(String queue) {
        return shop.ask(queue, MessageQueue::stats);
    }

    /** A message that moves between two looks could be missed, so the queues count as empty only in two rounds. */
    private List<QueueStats> allStats() {
        List<QueueStats> first = allQueues().stream().map(this::stats).toList();
        return first.stream().anyMatch(stats -> size(stats) > 0)
                ? first
                : allQueues().stream().map(this::stats).toList();
    }

    private static long size(QueueStats stats) {
        return stats.ready() + stats.delayed() + stats.inFlight() + stats.leaving();
    }
}
