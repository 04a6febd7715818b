package io.sinkron.redis;

import io.sinkron.Finding;
import io.sinkron.machine.queue.DroppedMessages;
import io.sinkron.machine.queue.DroppedMessages.Cause;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the messages that the queues' Lua script has discarded because their queue has no dead-letter queue, and
 * reports them as findings. Thread-safe.
 */
@NullMarked
final class RedisDrops {
    private static final Pattern COUNTS = Pattern.compile("#([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9})");

    private final DroppedMessages dropped = new DroppedMessages();
    private final LongSupplier nanos;

    RedisDrops(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * If a queue's last reply holds counts of discarded messages, records the counts and returns the other replies.
     * Otherwise returns all replies.
     */
    List<?> take(String queue, List<?> replies) {
        if (replies.isEmpty()
                || !(replies.get(replies.size() - 1) instanceof byte[] last && last.length > 0 && last[0] == '#')) {
            return replies;
        }
        Matcher text = COUNTS.matcher(new String(last, StandardCharsets.US_ASCII));
        if (!text.matches()) {
            return replies; // the caller reports the malformed reply
        }
        Map<Cause, Long> counts = new EnumMap<>(Cause.class);
        int group = 1;
        for (Cause cause : Cause.values()) {
            counts.put(cause, Long.parseLong(text.group(group++)));
        }
        counts.values().removeIf(count -> count == 0);
        synchronized (this) {
            dropped.add(queue, counts, millis());
        }
        return replies.subList(0, replies.size() - 1);
    }

    synchronized List<Finding> findings() {
        return dropped.findings(millis());
    }

    private long millis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong());
    }
}
