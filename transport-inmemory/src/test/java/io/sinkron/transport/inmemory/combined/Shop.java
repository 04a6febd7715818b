package io.sinkron.transport.inmemory.combined;

import io.sinkron.Codec;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** What the parts of one run share: the cluster, the queues, and what is known of each message. Not thread-safe. */
final class Shop {
    /** The queues that get sends. The first one gets most of them. */
    static final List<String> WORK_QUEUES = List.of("jobs", "mails");

    /** Their dead-letter queue. */
    static final String FAILED = "failed";

    static final List<String> QUEUES = List.of("jobs", "mails", FAILED);

    /** How long a message may take from its queue to its handler, with a margin. */
    static final Duration ON_THE_WAY = Duration.ofMillis(500);

    final SimulatedNodes cluster;
    final Draws draws;
    final List<Job> jobs = new ArrayList<>();
    final Map<String, QueueSettings> settings = new HashMap<>();
    final Map<String, Duration> pausedSince = new HashMap<>();

    /** The first breach of each rule. */
    final Map<Rule, String> breaches = new EnumMap<>(Rule.class);

    /** Whether handlers fail for every message. */
    boolean isOutage;

    /** Whether handlers fail for some messages. */
    boolean isFlaky = true;

    /** Whether handlers postpone the messages of the throttled tenant. */
    boolean isThrottling;

    /** Whether handlers take long enough for a backlog to stay. */
    boolean isSlow;

    private final Coverage coverage;
    private final int client;
    private final boolean isExternal;

    /** @param client the index of the only client, which follows the members */
    Shop(SimulatedNodes cluster, Draws draws, Coverage coverage, int client, boolean isExternal) {
        this.cluster = cluster;
        this.draws = draws;
        this.coverage = coverage;
        this.client = client;
        this.isExternal = isExternal;
    }

    Duration now() {
        return cluster.now();
    }

    boolean hasPassed(Duration since, Duration time) {
        return now().minus(since).compareTo(time) > 0;
    }

    void check(Rule rule, boolean holds, Supplier<String> breach) {
        if (!holds) {
            breaches.computeIfAbsent(rule, first -> "at " + now() + ": " + breach.get());
        }
    }

    /** Returns the index of a member or of the client, each in half of the cases. */
    int anyNode() {
        return draws.chance(0.5) ? client : draws.below(client);
    }

    String anyWorkQueue() {
        return WORK_QUEUES.get(draws.chance(0.75) ? 0 : 1);
    }

    <T> T watched(Class<? super T> type, T service, int node) {
        return coverage.watched(type, service, node == client, isExternal);
    }

    MessageQueue<String> queue(int node, String name) {
        return watched(MessageQueue.class, cluster.node(node).queue(name, Codec.utf8()), node);
    }

    /** Makes a call of a queue at any node, and lets time pass until it has ended. */
    <T> T ask(String name, Function<MessageQueue<String>, T> call) {
        int node = anyNode();
        return cluster.call(node, () -> call.apply(queue(node, name)));
    }

    /** As {@link #ask}, for a call of the service. */
    <T> T administer(Function<QueueService, T> call) {
        int node = anyNode();
        return cluster.call(
                node,
                () -> call.apply(watched(QueueService.class, cluster.node(node).queues(), node)));
    }

    List<QueuedMessage<String>> peek(String name, MessageState state) {
        return ask(name, queue -> queue.peek(state, "", 1_000)).messages();
    }

    Job jobOf(QueuedMessage<String> message) {
        return jobs.get(Integer.parseInt(message.value().strip()));
    }

    /** Notes that the messages which may be in a queue may be gone. */
    void excuse(String queue) {
        jobs.stream().filter(job -> job.mayBeIn(queue)).forEach(job -> job.mayBeGone = true);
    }
}
