package io.sinkron.examples.migrate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lettuce.core.MapScanCursor;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.api.sync.RedisCommands;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Copies one old queue in Redis to keys in the format of release 0.1.0, which that release's Lua scripts define. Binary
 * keys and values are handled as ISO-8859-1 strings, with one character per byte. Not thread-safe.
 */
@NullMarked
final class QueueCopy {
    /** The suffixes of the queue's keys that have the same format in both releases. */
    private static final List<String> SAME = List.of(
            "body",
            "ready",
            "held",
            "delayed",
            "flight",
            "expiry",
            "members",
            "groups",
            "consumers",
            "buckets",
            "bucket-order",
            "dedups",
            "dedup-ages");

    /** The padding that the new format has at the end of the settings, and of each delivery and request record. */
    private static final String PADDING = " ".repeat(24);

    /**
     * The last fields of a queue's state, all zero. They describe messages that are stored outside the sorted sets, of
     * which a copied queue has none.
     */
    private static final String NO_PLAIN_MESSAGES = "\0".repeat(23);

    private static final int BUCKET = 256;
    private static final int PAGE = 100;

    private final RedisCommands<String, String> redis;
    private final String from;
    private final String to;
    private final Map<String, String> meta;

    /** The target of the dead letters that still wait in this queue: a plus sign and a queue's name, or empty. */
    private String graveyard;

    /**
     * Prepares the copy.
     *
     * @param from the prefix of the queue's old keys, including the colon after the queue's name
     * @param to the same for the new keys
     * @param meta the old settings and counters; a field with its default value may be missing
     */
    QueueCopy(RedisCommands<String, String> redis, String from, String to, Map<String, String> meta) {
        this.redis = redis;
        this.from = from;
        this.to = to;
        this.meta = meta;
        this.graveyard = meta.getOrDefault("deadLetter", "");
    }

    /**
     * Copies the queue, and returns the number of its messages.
     *
     * @param epoch the number of the cluster's view in which a member last took ownership of the queue
     */
    long run(long epoch) {
        SAME.forEach(suffix -> redis.copy(from + suffix, to + suffix));
        eachPage("deliveries", this::deliveries);
        eachPage("moves", this::moves);
        eachPage("requests", page -> {
            page.replaceAll((key, request) -> request + PADDING);
            redis.hset(to + "requests", page);
        });
        String settings = (char) number("paused", 0)
                + i8(number("dead", 0))
                + i8(number("visibility", 30_000))
                + i8(number("maxDeliveries", 16))
                + i8(number("maxLength", 0))
                + i8(number("retention", 0))
                + counted(meta.getOrDefault("deadLetter", ""))
                + counted(graveyard)
                + counted("")
                + PADDING;
        // The third field, the number of acknowledgements, is 0 because the old release didn't count them.
        String state =
                i8(number("mark", 0)) + i8(number("sequence", 0)) + i8(0) + i4(takeNewestBucket()) + NO_PLAIN_MESSAGES;
        redis.hset(to + "meta", Map.of("epoch", Long.toString(epoch), "state", state, "settings", settings));
        return redis.hlen(to + "body") + redis.hlen(to + "moves");
    }

    /**
     * Removes the newest bucket (a range of sequence numbers) from the copied bucket counts, and returns its number of
     * messages. The new format keeps that number in the queue's state.
     */
    private int takeNewestBucket() {
        String bucket = String.format(Locale.ROOT, "%010x", number("sequence", 0) / BUCKET);
        String size = redis.hget(to + "buckets", bucket);
        redis.hdel(to + "buckets", bucket);
        redis.zrem(to + "bucket-order", bucket);
        return size == null ? 0 : Integer.parseInt(size);
    }

    /**
     * Copies delivery records, and adds the number of failures to each. In the old release, every delivery that ended
     * without an ack counted as a failure.
     */
    private void deliveries(Map<String, String> page) {
        String[] keys = page.keySet().toArray(String[]::new);
        List<Double> inFlightUntil = redis.zmscore(from + "flight", keys);
        Map<String, String> records = new HashMap<>();
        int at = 0;
        for (Map.Entry<String, String> old : page.entrySet()) {
            int deliveries = i4(old.getValue(), 0);
            int failures = inFlightUntil.get(at++) == null ? deliveries : deliveries - 1;
            records.put(
                    old.getKey(), i4(deliveries) + i4(failures) + old.getValue().substring(Integer.BYTES) + PADDING);
        }
        redis.hset(to + "deliveries", records);
    }

    /**
     * Copies the messages that are waiting to move to another queue. An old record consists of a dead-letter flag, the
     * target, the reason and the message. In the new format, a dead letter has an empty target, and goes to
     * {@link #graveyard}.
     */
    private void moves(Map<String, String> page) {
        page.forEach((key, old) -> {
            boolean isDead = old.charAt(0) == 1;
            int afterTarget = 1 + Integer.BYTES + i4(old, 1);
            String target = old.substring(1 + Integer.BYTES, afterTarget);
            if (isDead && graveyard.isEmpty()) {
                graveyard = "+" + target;
            }
            redis.hset(to + "moves", key, counted(isDead ? "" : target) + old.substring(afterTarget));
            redis.zadd(to + "move-order", (double) Long.parseLong(key, 16), key);
            redis.zadd(to + "move-lanes", 0.0, (isDead ? i4(-1) : counted(target)) + key);
        });
    }

    private void eachPage(String suffix, Consumer<Map<String, String>> use) {
        for (ScanCursor cursor = ScanCursor.INITIAL; !cursor.isFinished(); ) {
            MapScanCursor<String, String> page = redis.hscan(from + suffix, cursor, ScanArgs.Builder.limit(PAGE));
            if (!page.getMap().isEmpty()) {
                use.accept(page.getMap());
            }
            cursor = page;
        }
    }

    private long number(String field, long otherwise) {
        String value = meta.get(field);
        return value == null ? otherwise : Long.parseLong(value);
    }

    private static String counted(String text) {
        return i4(text.length()) + text;
    }

    private static String i4(int value) {
        return i8(value).substring(Integer.BYTES);
    }

    private static int i4(String text, int at) {
        return ByteBuffer.wrap(text.substring(at, at + Integer.BYTES).getBytes(ISO_8859_1))
                .getInt();
    }

    private static String i8(long value) {
        return new String(ByteBuffer.allocate(Long.BYTES).putLong(value).array(), ISO_8859_1);
    }
}
