package io.sinkron.redis;

import io.sinkron.runtime.Waits;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The list of queues: a sorted set of names under a key of its own, as a queue's own keys may be in another slot and so can't be changed in one
 * step with it. The score is the epoch of the owner that listed the queue last, and behind the point a number that grows with each listing and removal: a
 * removal that was under way for long takes off nothing that was listed since.
 *
 * <p>It names at least every queue that exists; a reader passes over those that don't. That holds because a name is listed before the first operation
 * that may create the queue in an epoch, and taken off only after a drop that was done, in the same or a lower epoch, with nothing listed since. On a new
 * connection it is listed anew: the primary may be another one, which lacks the last writes. A name that stays behind, because its owner died in between, is
 * taken off by {@link #names} once the fence is above the epoch that listed it.
 *
 * <p>Thread-safe.
 */
final class QueueIndex {
    private static final int MAX_KNOWN = 65_536;
    private static final int PAGE = 500;

    /** The number of distinct listings in one epoch; a score has room for them beside epochs up to 2^37. */
    private static final long LISTINGS = 1 << 16;

    /** The cursor of a scan that begins, and of one that has ended. */
    private static final String START = "0";

    private static final class Listing {
        long epoch;

        /** On which connection it was listed; null for none. */
        Object connection;

        /** Changes with everything that is done here, so that an answer that comes late has no effect. */
        int version;
    }

    private final RedisRoutes routes;
    private final String prefix;
    private final byte[] key;

    /** The names that this store has listed already. A forgotten name is listed again. */
    private final Map<String, Listing> entries = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Listing> eldest) {
            return size() > MAX_KNOWN;
        }
    };

    private long listings;

    QueueIndex(RedisRoutes routes, String prefix) {
        this.routes = routes;
        this.prefix = prefix;
        this.key = QueueKeys.index(prefix);
    }

    /** To be done before an operation that may create the queue is sent. */
    CompletionStage<?> creating(String queue, long epoch) {
        RedisChannel channel = routes.of(key).channel();
        Object connection = channel.connection();
        Listing entry;
        int version;
        String score;
        synchronized (entries) {
            entry = entries.computeIfAbsent(queue, name -> new Listing());
            if (entry.epoch == epoch && entry.connection != null && entry.connection == connection) {
                return CompletableFuture.completedFuture(null);
            }
            entry.epoch = epoch;
            entry.connection = null;
            version = ++entry.version;
            listings++;
            score = score(epoch);
        }
        return channel.run(new RedisChannel.Call(Script.LIST, List.of(key), List.of(utf8(queue), utf8(score)), false))
                .thenRun(() -> {
                    synchronized (entries) {
                        entry.connection = entry.version == version ? connection : entry.connection;
                    }
                });
    }

    /** To be called before a claim is sent: another owner may have taken the queue off the list. */
    void claiming(String queue) {
        synchronized (entries) {
            if (entries.containsKey(queue)) {
                forgetting(queue);
            }
        }
    }

    /**
     * To be called before a drop is sent.
     *
     * @return to be given to {@link #dropped}
     */
    int forgetting(String queue) {
        synchronized (entries) {
            Listing entry = entries.computeIfAbsent(queue, name -> new Listing());
            entry.connection = null;
            return ++entry.version;
        }
    }

    /**
     * To be called when a drop was done, or the queue is known not to exist.
     *
     * @param version what {@link #forgetting} said before it was sent
     */
    void dropped(String queue, long epoch, int version) {
        String score;
        synchronized (entries) {
            Listing entry = entries.get(queue);
            if (entry == null || entry.version != version) {
                return;
            }
            entries.remove(queue);
            score = score(epoch);
        }
        unlist(queue, score);
    }

    private void unlist(String queue, String score) {
        routes.of(key)
                .channel()
                .run(new RedisChannel.Call(Script.UNLIST, List.of(key), List.of(utf8(queue), utf8(score))));
    }

    /** An owner that has listed the name below the fence must claim the queue and list it again before it creates it. */
    private void unlistIfFenced(String queue) {
        byte[] meta = QueueKeys.meta(prefix, queue);
        List<byte[]> keys = List.of(meta, QueueKeys.fence(prefix, meta, routes.isCluster()));
        routes.of(meta)
                .channel()
                .run(new RedisChannel.Call(Script.FENCE, keys, List.of(), false))
                .thenAccept(reply -> {
                    if (!reply.isEmpty() && reply.get(0) instanceof byte[] fence) {
                        long epoch = Long.parseLong(new String(fence, StandardCharsets.US_ASCII));
                        unlist(queue, Double.toString(Math.nextDown((double) epoch)));
                    }
                });
    }

    private String score(long epoch) {
        return Double.toString(epoch + (double) (listings % LISTINGS) / LISTINGS);
    }

    /** The names of all queues that exist, sorted. */
    CompletionStage<List<String>> names() {
        return listed(START, new TreeSet<>())
                .thenCompose(listed -> existing(List.copyOf(listed), 0, new ArrayList<>()));
    }

    /** Returns the counters of up to {@code limit} queues after a name, in the order of their names. */
    CompletionStage<List<QueueInfo>> count(String clock, String after, int limit) {
        return listed(START, new TreeSet<>()).thenCompose(listed -> {
            List<String> behind = List.copyOf(listed.tailSet(after, false));
            return count(clock, behind, limit, new ArrayList<>());
        });
    }

    /** Page by page: a scan misses no name that is there all the time, and may show one twice. */
    private CompletionStage<TreeSet<String>> listed(String cursor, TreeSet<String> found) {
        return routes.of(key).channel().scan(key, cursor, PAGE).thenCompose(reply -> {
            List<?> members = (List<?>) reply.get(1);
            for (int i = 0; i < members.size(); i += 2) {
                found.add(new String((byte[]) members.get(i), StandardCharsets.UTF_8));
            }
            String next = new String((byte[]) reply.get(0), StandardCharsets.US_ASCII);
            return next.equals(START) ? CompletableFuture.completedFuture(found) : listed(next, found);
        });
    }

    private CompletionStage<List<QueueInfo>> count(String clock, List<String> names, int limit, List<QueueInfo> found) {
        int size = Math.min(Math.min(PAGE, names.size()), limit - found.size());
        if (size <= 0) {
            return CompletableFuture.completedFuture(List.copyOf(found));
        }
        List<String> page = names.subList(0, size);
        List<byte[]> arguments = List.of(clock.getBytes(StandardCharsets.US_ASCII));
        List<CompletableFuture<List<Object>>> replies = page.stream()
                .map(name -> routes.of(QueueKeys.meta(prefix, name))
                        .channel()
                        .run(new RedisChannel.Call(Script.COUNT, QueueKeys.counted(prefix, name), arguments))
                        .toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .thenCompose(all -> {
                    try {
                        for (int i = 0; i < size; i++) {
                            QueueReplies.info(page.get(i), Waits.join(replies.get(i)))
                                    .ifPresent(found::add);
                        }
                    } catch (MalformedMessageException e) {
                        return CompletableFuture.failedFuture(new StoreException(e.getMessage(), false));
                    }
                    return count(clock, names.subList(size, names.size()), limit, found);
                });
    }

    private CompletionStage<List<String>> existing(List<String> listed, int from, List<String> found) {
        if (from >= listed.size()) {
            return CompletableFuture.completedFuture(List.copyOf(found));
        }
        List<String> page = listed.subList(from, Math.min(from + PAGE, listed.size()));
        List<CompletableFuture<Boolean>> exist = page.stream()
                .map(name -> QueueKeys.meta(prefix, name))
                .map(meta ->
                        routes.of(meta).channel().hasField(meta, "settings").toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(exist.toArray(CompletableFuture[]::new)).thenCompose(all -> {
            for (int i = 0; i < page.size(); i++) {
                if (Waits.join(exist.get(i))) {
                    found.add(page.get(i));
                } else {
                    unlistIfFenced(page.get(i));
                }
            }
            return existing(listed, from + PAGE, found);
        });
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
