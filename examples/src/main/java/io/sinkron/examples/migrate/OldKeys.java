package io.sinkron.examples.migrate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Copies the old cluster's keys in Redis to a new prefix, without changing the originals. Not thread-safe.
 *
 * <p>The key {@code PREFIX:cluster} names the cluster that owns the new prefix, and also records the progress of the
 * copy. While its value ends in {@code unfinished}, nodes refuse to use the keys. When it ends in {@code migrated}, the
 * copy is complete, and the first node that uses the copy replaces that word. In both states no node has written a key
 * yet, so a repeated migration may delete the copy and start again.
 */
@NullMarked
final class OldKeys implements AutoCloseable {
    /**
     * The timeout of a Redis command. It is long because a single {@code COPY} copies all message bodies of a queue.
     */
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    private static final int PAGE = 1_000;
    private static final Pattern DATA_KEY = Pattern.compile("\\{.*|mem:.*|queues|memory", Pattern.DOTALL);
    private static final String FORMAT = " 3 ";
    private static final String UNFINISHED = "unfinished";
    private static final String MIGRATED = "migrated";
    private static final String COMPARE_AND_SET = "if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end"
            + " redis.call('DEL', KEYS[1]) redis.call('SET', KEYS[1], ARGV[2]) return 1";

    private final RedisClient client = RedisClient.create();
    private final StatefulRedisConnection<String, String> connection;
    private final RedisCommands<String, String> redis;
    private final String from;
    private final String to;

    OldKeys(MigrationPlan.Redis keys) {
        from = keys.oldPrefix() + ":";
        to = keys.newPrefix() + ":";
        try {
            RedisURI uri = parse(keys.uri());
            uri.setTimeout(PATIENCE);
            // Don't reconnect: after a failover, the new primary may lack parts of the copy, so the migration must
            // fail.
            client.setOptions(ClientOptions.builder().autoReconnect(false).build());
            connection = client.connect(new StringCodec(ISO_8859_1), uri);
        } catch (RuntimeException e) {
            client.shutdown();
            throw e;
        }
        redis = connection.sync();
    }

    /** Parses the URI. The parser's own error message is not passed on, because it may contain the password. */
    private static RedisURI parse(String uri) {
        try {
            return RedisURI.create(uri);
        } catch (IllegalArgumentException e) {
            throw new MigrationException("--redis is not a valid Redis URI: give the URI that the old nodes ran with");
        }
    }

    /** Whether any old queue or cache key exists. */
    boolean exist() {
        return !queues().isEmpty() || sum(from, "mem:*", List::size) > 0;
    }

    /** Whether the copy for this cluster is complete. */
    boolean isCopiedFor(long cluster) {
        String owner = owner();
        return owner.startsWith(Long.toHexString(cluster) + FORMAT) && !owner.endsWith(UNFINISHED);
    }

    /**
     * Copies the keys of the queues and the cache, and records the new cluster as the owner of the copy.
     *
     * @param epoch the number of the old cluster's newest view of its members, according to its log
     */
    Counts copy(long cluster, long epoch) {
        SortedMap<String, Map<String, String>> queues = queues();
        queues.forEach((name, meta) -> check(name, meta, epoch));
        String before = owner();
        boolean isRepeated = before.endsWith(FORMAT + UNFINISHED) || before.endsWith(FORMAT + MIGRATED);
        if (!isRepeated && (!before.isEmpty() || sum(to, "*", List::size) > 0)) {
            throw new MigrationException(
                    "the keys '" + to + "…' in Redis are in use already: give another --redis-prefix");
        }
        String unfinished = Long.toHexString(cluster) + FORMAT + UNFINISHED;
        setOwner(before, unfinished);
        eachPage(to, "*", keys -> redis.del(keys.toArray(String[]::new)));
        checkRoom();
        Counts counts = Counts.NONE;
        for (Map.Entry<String, Map<String, String>> queue : queues.entrySet()) {
            String keys = "{" + queue.getKey() + "}:";
            long itsEpoch = Math.min(epoch, epoch(queue.getValue()));
            counts = counts.plusQueue(new QueueCopy(redis, from + keys, to + keys, queue.getValue()).run(itsEpoch));
            redis.zadd(to + "queues", (double) itsEpoch, queue.getKey());
        }
        counts = counts.plus(new Counts(0, 0, copyMemory(epoch)));
        if (!queues.equals(queues())) {
            throw new MigrationException("the old keys in Redis have changed meanwhile: stop all old nodes, copy their"
                    + " directories again, and repeat the command");
        }
        setOwner(unfinished, Long.toHexString(cluster) + FORMAT + MIGRATED);
        return counts;
    }

    /** Returns the settings and counters of the old queues that exist, by their names. */
    private SortedMap<String, Map<String, String>> queues() {
        SortedMap<String, Map<String, String>> queues = new TreeMap<>();
        eachPage(from, "{*}:meta", keys -> {
            for (String key : keys) {
                Map<String, String> meta = redis.hgetall(key);
                if ("1".equals(meta.get("exists"))) {
                    queues.put(key.substring(from.length() + 1, key.lastIndexOf('}')), meta);
                }
            }
        });
        return queues;
    }

    /**
     * Checks that release 0.1.0 hasn't written messages to a queue, and that the queue's epoch is not newer than the
     * old log's (unless that release has read the queue). If release 0.1.0 was started on the old keys, it treated them
     * as its own: it wrote the field {@code caller} when it read a queue, and {@code settings} when it sent a message.
     */
    private void check(String name, Map<String, String> meta, long epoch) {
        String key = "'" + from + "{" + new String(name.getBytes(ISO_8859_1), UTF_8) + "}:meta'";
        if (meta.containsKey("settings")) {
            throw new MigrationException("release 0.1.0 has written into the queue of " + key + " and may have"
                    + " overwritten messages: restore Redis from a backup, or rename that key to leave the queue out");
        }
        if (epoch(meta) > epoch && !meta.containsKey("caller")) {
            throw new MigrationException(key + " in Redis has the epoch " + epoch(meta) + ", and the logs end at epoch "
                    + epoch + ": the directories are earlier copies, or another cluster's."
                    + " Give the directories that the old nodes last used with this Redis");
        }
    }

    private static long epoch(Map<String, String> meta) {
        return Long.parseLong(meta.getOrDefault("epoch", "0"));
    }

    /** Checks that the copy fits into Redis. At its memory limit, Redis might evict keys, including the old ones. */
    private void checkRoom() {
        Map<String, String> info = new TreeMap<>();
        redis.info("memory")
                .lines()
                .map(line -> line.split(":", 2))
                .forEach(pair -> info.put(pair[0], pair[pair.length - 1]));
        long limit = Long.parseLong(info.getOrDefault("maxmemory", "0"));
        if (limit > 0) {
            long free = limit - Long.parseLong(info.getOrDefault("used_memory", "0"));
            long size = sum(
                    from,
                    "*",
                    keys -> keys.stream()
                            .mapToLong(key -> Objects.requireNonNullElse(redis.memoryUsage(key), 0L))
                            .sum());
            // Add a quarter as a margin, because MEMORY USAGE only estimates from samples.
            long needed = size + size / 4;
            if (needed > free) {
                throw new MigrationException("a copy of the old keys needs about " + needed + " bytes, and Redis has "
                        + free + " left: raise its maxmemory");
            }
        }
    }

    /**
     * Copies the cache's keys, and returns their number. The old format has a fence (the oldest view of the members
     * under which a node may still write) in each key, and the new one has a single fence for all. A key that had only
     * a fence disappears when that field is deleted.
     */
    private long copyMemory(long epoch) {
        eachPage(from, "mem:*", keys -> {
            List<String> copies =
                    keys.stream().map(key -> to + key.substring(from.length())).toList();
            RedisFuture<?>[] replies = new RedisFuture<?>[2 * keys.size()];
            for (int i = 0; i < keys.size(); i++) {
                replies[2 * i] = connection.async().copy(keys.get(i), copies.get(i));
                replies[2 * i + 1] = connection.async().hdel(copies.get(i), "fence");
            }
            if (!LettuceFutures.awaitAll(PATIENCE, replies)) {
                throw new MigrationException("Redis hasn't answered within " + PATIENCE + ": repeat the command");
            }
        });
        redis.hset(to + "memory", "fence", Long.toString(epoch));
        return sum(to, "mem:*", List::size);
    }

    private String owner() {
        return Objects.requireNonNullElse(redis.get(to + "cluster"), "");
    }

    private void setOwner(String expected, String next) {
        boolean isSet = redis.<Boolean>eval(
                COMPARE_AND_SET, ScriptOutputType.BOOLEAN, new String[] {to + "cluster"}, expected, next);
        if (!isSet) {
            throw new MigrationException("a node or another migration has taken the keys '" + to
                    + "…' meanwhile: give another --redis-prefix");
        }
    }

    private long sum(String prefix, String pattern, ToLongFunction<List<String>> ofPage) {
        LongAdder sum = new LongAdder();
        eachPage(prefix, pattern, keys -> sum.add(ofPage.applyAsLong(keys)));
        return sum.sum();
    }

    /**
     * Scans the queue and cache keys that match a pattern, and passes each non-empty page to {@code use}. The keys of a
     * nested prefix, such as {@code shop:test:} within {@code shop:}, are skipped.
     */
    private void eachPage(String prefix, String pattern, Consumer<List<String>> use) {
        ScanArgs matching = ScanArgs.Builder.matches(prefix + pattern).limit(PAGE);
        for (ScanCursor cursor = ScanCursor.INITIAL; !cursor.isFinished(); ) {
            KeyScanCursor<String> page = redis.scan(cursor, matching);
            List<String> keys = page.getKeys().stream()
                    .filter(key ->
                            DATA_KEY.matcher(key.substring(prefix.length())).matches())
                    .toList();
            if (!keys.isEmpty()) {
                use.accept(keys);
            }
            cursor = page;
        }
    }

    @Override
    public void close() {
        connection.close();
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }
}
