package io.sinkron.transport.inmemory.combined;

import io.sinkron.Bytes;
import io.sinkron.common.MessageBytes;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The sends of a run. They follow each other, so the numbers of the jobs are the order of their sends. */
final class Senders {
    /** More than most bounds of bytes allow. */
    private static final int LARGE = 4_000;

    private final Shop shop;
    private final Draws draws;

    /** The first send of each queue and deduplication id. */
    private final Map<String, First> firsts = new HashMap<>();

    private record First(String id, Duration began, Duration ended) {}

    /** Whether an exchange may have brought a queue above its bound. */
    boolean hasRedriven;

    Senders(Shop shop) {
        this.shop = shop;
        this.draws = shop.draws;
    }

    private String nextValue() {
        return shop.jobs.size() + " ".repeat(draws.chance(0.03) ? LARGE : 0);
    }

    private Job add(String queue, Message<String> message, boolean isVersion, boolean isThrottled) {
        Job job = new Job(shop.jobs.size(), queue, message, isVersion, isThrottled);
        job.due = shop.now().plus(message.delay());
        job.mayBeGone = !message.timeToLive().isZero();
        shop.jobs.add(job);
        return job;
    }

    void send() {
        Job job = add(shop.anyWorkQueue(), draws.message(nextValue()), false, draws.chance(0.2));
        send(List.of(job), queue -> List.of(queue.send(job.message)));
    }

    /** Sends a few messages of one tenant together. */
    void sendAll() {
        String name = shop.anyWorkQueue();
        boolean isThrottled = draws.chance(0.4);
        List<Job> jobs = Stream.generate(() -> add(name, draws.message(nextValue()), false, isThrottled))
                .limit(2 + draws.below(4))
                .toList();
        send(jobs, queue -> queue.sendAll(jobs.stream().map(job -> job.message).toList()));
    }

    /** Sends more messages of a throttled tenant than a consumer can postpone at a time, and one of another tenant. */
    void sendBehindThrottled(String name) {
        for (int left = 30; left >= 0; left--) {
            Job job = add(name, Message.of(Integer.toString(shop.jobs.size())), false, left > 0);
            send(List.of(job), queue -> List.of(queue.send(job.message)));
        }
    }

    void sendLatest() {
        Message<String> version = Message.of(nextValue()).group(draws.key()).delay(draws.millis(0, 0, 300));
        sendLatest(add(shop.anyWorkQueue(), version, true, draws.chance(0.4)));
    }

    /** Sends the next version of a key that no other send uses, without a quiet time. */
    Job changeBusyKey(String name) {
        Job job = add(name, Message.of("%05d".formatted(shop.jobs.size())).group("busy"), true, false);
        sendLatest(job);
        return job;
    }

    private void sendLatest(Job job) {
        Message<String> version = job.message;
        List<Job> earlier = shop.jobs.stream()
                .filter(other -> other != job && other.isVersion && other.queue.equals(job.queue))
                .filter(other -> other.message.group().equals(version.group()))
                .toList();
        if (send(List.of(job), queue -> List.of(queue.sendLatest(version.group(), version.value(), version.delay())))) {
            for (Job replaced : earlier) {
                replaced.forbid(Rule.OLD_VERSIONS_ARE_REPLACED, shop.now());
                replaced.mayBeGone = true;
                replaced.successor = job;
            }
        }
    }

    /** Sends a plain message, and returns whether its queue has taken it. */
    boolean isAccepted(String name) {
        Job job = add(name, Message.of(Integer.toString(shop.jobs.size())), false, false);
        return send(List.of(job), queue -> List.of(queue.send(job.message)));
    }

    private boolean send(List<Job> jobs, Function<MessageQueue<String>, List<String>> call) {
        String name = jobs.get(0).queue;
        QueueSettings settings = shop.settings.get(name);
        Duration began = shop.now();
        List<String> ids;
        try {
            ids = shop.ask(name, call);
        } catch (QueueFullException full) {
            jobs.forEach(job -> job.mayBeGone = true);
            jobs.forEach(job -> job.forbid(Rule.BOUNDS_HOLD, Duration.ZERO));
            checkRefusal(jobs, settings, full);
            return false;
        }
        for (int i = 0; i < jobs.size(); i++) {
            stored(jobs.get(i), ids.get(i), began, settings);
        }
        if (settings.maxLength() > 0
                && !hasRedriven
                && jobs.stream().anyMatch(job -> !job.isVersion && !job.mayBeGone)) {
            QueueStats stats = shop.ask(name, MessageQueue::stats);
            shop.check(
                    Rule.BOUNDS_HOLD,
                    stats.ready() + stats.delayed() + stats.inFlight() + stats.leaving() <= settings.maxLength(),
                    () -> "after a send, " + name + " has " + stats);
        }
        return true;
    }

    private void stored(Job job, String id, Duration began, QueueSettings settings) {
        job.mayBeGone |= settings.retentionMillis() > 0;
        String key = job.queue + "/" + job.message.deduplicationId();
        First first = job.message.deduplicationId().isEmpty() ? null : firsts.get(key);
        boolean isDropped = shop.jobs.stream().anyMatch(other -> other.queue.equals(job.queue) && other.id.equals(id));
        if (first != null) {
            Duration window = Duration.ofMillis(settings.deduplicationWindowMillis());
            shop.check(
                    Rule.DUPLICATES_ARE_DROPPED,
                    isDropped
                            ? id.equals(first.id) && began.minus(first.ended).compareTo(window.plusMillis(100)) < 0
                            : shop.hasPassed(first.began, window.minusMillis(100)),
                    () -> job + " has the id " + id + " after " + first + ", with " + settings);
        }
        if (isDropped) {
            job.mayBeGone = true;
            job.forbid(Rule.DUPLICATES_ARE_DROPPED, Duration.ZERO);
        } else {
            job.id = id;
            firsts.put(key, new First(id, began, shop.now()));
        }
    }

    /** Forgets a queue's deduplication ids, because its window has changed or it was dropped. */
    void forgetIds(String queue) {
        firsts.keySet().removeIf(key -> key.startsWith(queue + "/"));
    }

    private void checkRefusal(List<Job> jobs, QueueSettings settings, QueueFullException full) {
        if (jobs.stream().anyMatch(job -> !job.message.deduplicationId().isEmpty())) {
            return;
        }
        long bytes = jobs.stream()
                .mapToLong(job -> MessageBytes.of(
                        Bytes.utf8(job.message.value()),
                        job.message.headers(),
                        Optional.of(job.message.group()).filter(group -> !group.isEmpty())))
                .sum();
        boolean canFit = (settings.maxLength() == 0 || jobs.size() <= settings.maxLength())
                && (settings.maxBytes() == 0 || bytes <= settings.maxBytes());
        shop.check(
                Rule.BOUNDS_HOLD,
                full.isRetryable() == canFit,
                () -> jobs.size() + " messages of " + bytes + " bytes are refused with '" + full.getMessage()
                        + "', retryable: " + full.isRetryable() + ", by " + settings);
    }
}
