package io.sinkron.examples.api;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Metrics;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Problem;
import io.sinkron.examples.http.ProblemException;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.http.Router;
import io.sinkron.examples.json.JsonObject;
import io.sinkron.examples.json.JsonWriter;
import io.sinkron.machine.cache.LineState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.CacheLine;
import io.sinkron.service.LineStates;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** {@code /cache} and {@code /cache-states}. */
final class CacheRoutes {
    private static final long MAX_VERSION = Limits.MAX_VERSION - 1;
    private static final long ANY_VERSION = Preconditions.ANY_VERSION;
    private static final Map<String, Durability> DURABILITIES = new TreeMap<>(Map.of(
            "backed_up", Durability.BACKED_UP,
            "write_through", Durability.WRITE_THROUGH,
            "write_back", Durability.WRITE_BACK));

    /** Stands before a value that was sent as base64 although it is a text. No text begins so. */
    private static final byte[] BASE64_MARK = {(byte) 0xFF, 'b', '6', '4'};

    /** Stands before a line's id in hexadecimal. No id begins so. */
    private static final String HEX_CURSOR = "\0\0#";

    private static final int MAX_CURSOR_BYTES =
            HEX_CURSOR.length() + 2 * (CacheKeys.MAX_PREFIX_BYTES + CacheKeys.MAX_KEY_BYTES);

    private final Sinkron node;
    private final CoherentCache<Bytes, Bytes> cache;
    private final ClusterService cluster;

    CacheRoutes(Sinkron node) {
        this.node = node;
        this.cache = node.cache();
        this.cluster = node.cluster();
    }

    void addTo(Router.Builder router) {
        router.route("GET", "/cache", this::lines)
                .route("GET", "/cache/{key}", this::get)
                .route("POST", "/cache/{key}", this::put)
                .route("DELETE", "/cache/{key}", this::delete)
                .route("GET", "/cache-states/{key}", this::states);
    }

    private static Bytes key(Request request) {
        return Bytes.utf8(Input.name(request, "key"));
    }

    private Pending<Response> get(Request request) {
        Bytes key = key(request);
        Preconditions conditions = Preconditions.of(request, ANY_VERSION);
        Optional<CacheEntry<Bytes>> local = cache.getIfLocal(key);
        return Pending.of(
                        local.isPresent()
                                ? CompletableFuture.completedFuture(local)
                                : cache.getAsync(key, Input.options(request)))
                .map(found -> found.map(entry ->
                                conditions.answerRead(entry.version(), () -> value(key, entry, local.isPresent())))
                        .orElseThrow(() -> new ProblemException(Problem.of(
                                404,
                                "no-such-key",
                                "There is no such key",
                                "The key '" + key.asUtf8() + "' is absent"))));
    }

    private Response value(Bytes key, CacheEntry<Bytes> entry, boolean isHit) {
        // Another node's write may have ended this node's copy since the read, which a shared copy allows.
        LineState now = node.internals().lineState(cache, key);
        LineState state = now == LineState.I ? LineState.S : now;
        return Response.ok(w -> value(w.text("key", key.asUtf8()), entry.value().array())
                .integer("version", entry.version())
                .text("state", state.name())
                .flag("hit", isHit));
    }

    /** Returns a value in the form in which it was sent: text or base64. */
    private static JsonWriter value(JsonWriter out, byte[] stored) {
        return startsWithMark(stored)
                ? out.base64("value", Arrays.copyOfRange(stored, BASE64_MARK.length, stored.length))
                : out.bytes("value", stored);
    }

    private static boolean startsWithMark(byte[] value) {
        return value.length >= BASE64_MARK.length
                && Arrays.equals(value, 0, BASE64_MARK.length, BASE64_MARK, 0, BASE64_MARK.length);
    }

    private static Bytes toStore(JsonObject body) {
        byte[] value = body.bytes("value");
        boolean isMarked = body.has("value_base64") && (JsonWriter.isText(value) || startsWithMark(value));
        if (!isMarked) {
            return Bytes.wrap(value);
        }
        byte[] marked = Arrays.copyOf(BASE64_MARK, BASE64_MARK.length + value.length);
        System.arraycopy(value, 0, marked, BASE64_MARK.length, value.length);
        return Bytes.wrap(marked);
    }

    private Pending<Response> put(Request request) {
        Bytes key = key(request);
        JsonObject body = request.json();
        Bytes value = toStore(body);
        long ifVersion = body.integer("if_version", 0, MAX_VERSION, ANY_VERSION);
        Duration ttl = Duration.ofMillis(body.integer("ttl_ms", 1, QueueSettings.MAX_DELAY_MILLIS, 0));
        Durability durability = body.choice("durability", DURABILITIES, Durability.BACKED_UP);
        body.end();
        PutOptions how = PutOptions.DEFAULT.timeToLive(ttl).durable(durability);
        Preconditions conditions = Preconditions.of(request, ifVersion);
        CallOptions options = Input.idempotent(request);
        return Pending.of(put(key, value, how, conditions, options))
                .map(version -> Response.ok(w -> w.text("key", key.asUtf8())
                                .integer("version", version)
                                .text("state", LineState.M.name()))
                        .withHeaders(Preconditions.entityTag(version)));
    }

    private CompletableFuture<Long> put(
            Bytes key, Bytes value, PutOptions how, Preconditions conditions, CallOptions options) {
        if (conditions.isPresenceOnly()) {
            return cache.replaceAsync(key, value, how, options)
                    .thenApply(version -> version.orElseThrow(() -> Preconditions.failed(0)));
        }
        return conditional(
                key,
                conditions,
                options,
                version -> cache.putAsync(key, value, version == ANY_VERSION ? how : how.ifVersion(version), options));
    }

    /**
     * Makes a write with the one version that the conditions allow. If they allow several, the key's present version
     * is checked and then required, so a write in between fails the request and is never overwritten.
     */
    private <T> CompletableFuture<T> conditional(
            Bytes key, Preconditions conditions, CallOptions options, LongFunction<CompletableFuture<T>> write) {
        OptionalLong required = conditions.requiredVersion();
        if (required.isPresent()) {
            return write.apply(required.getAsLong());
        }
        conditions.refuseIdempotencyKey();
        return cache.getAsync(key, options)
                .thenCompose(present -> write.apply(
                        conditions.require(present.map(CacheEntry::version).orElse(0L))));
    }

    private Pending<Response> delete(Request request) {
        Bytes key = key(request);
        long ifVersion = request.queryInteger("if_version", 0, MAX_VERSION).orElse(ANY_VERSION);
        CallOptions options = Input.idempotent(request);
        Preconditions conditions = Preconditions.of(request, ifVersion);
        CompletableFuture<Boolean> removal = conditions.isPresenceOnly()
                ? cache.removeAsync(key, options).thenApply(CacheRoutes::wasPresent)
                : conditional(key, conditions, options, version -> delete(key, version, options));
        return Pending.of(removal)
                .map(isDeleted -> Response.ok(w -> w.text("key", key.asUtf8()).flag("deleted", isDeleted)));
    }

    private CompletableFuture<Boolean> delete(Bytes key, long ifVersion, CallOptions options) {
        if (ifVersion == ANY_VERSION) {
            return cache.removeAsync(key, options);
        }
        CompletableFuture<Boolean> removal = ifVersion == 0
                ? CompletableFuture.completedFuture(false)
                : cache.removeIfVersionAsync(key, ifVersion, options);
        return removal.thenCompose(isDeleted -> isDeleted
                ? CompletableFuture.completedFuture(true)
                : cache.getAsync(key, options).thenApply(present -> notDeleted(present, ifVersion)));
    }

    private static boolean wasPresent(boolean isDeleted) {
        if (!isDeleted) {
            throw Preconditions.failed(0);
        }
        return true;
    }

    /** The version 0 stands for an absent key, of which there is nothing to delete. */
    private static boolean notDeleted(Optional<CacheEntry<Bytes>> present, long ifVersion) {
        long version = present.map(CacheEntry::version).orElse(0L);
        if (version != ifVersion) {
            throw new ProblemException(Failures.versionMismatch(
                    "The key has the version " + version + " (0 means absent), not " + ifVersion, version));
        }
        return false;
    }

    private Pending<Response> states(Request request) {
        Bytes key = key(request);
        return Pending.of(node.internals().lineStatesAsync(cache, key, Input.options(request)))
                .map(states -> Response.ok(w -> w.text("key", key.asUtf8())
                        .text("home", states.home().value())
                        .flag(
                                "absent",
                                ownLine(CacheKeys.unnamed(key))
                                        .filter(CacheLine::isAbsent)
                                        .isPresent())
                        .object(
                                "states",
                                out -> everyNode(states)
                                        .forEach((node, state) -> out.text(node.value(), state.name())))));
    }

    /** A node that didn't answer has no line that counts: without a lease it reads nothing from its cache. */
    private Map<NodeId, LineState> everyNode(LineStates states) {
        Map<NodeId, LineState> all = new TreeMap<>();
        for (ClusterMember member : cluster.members()) {
            all.put(member.id(), LineState.I);
        }
        all.putAll(states.states());
        return all;
    }

    /** Lines are listed after an id, so this begins after the greatest text that is less than the id. */
    private Optional<CacheLine> ownLine(Bytes id) {
        byte[] bytes = id.array();
        int last = bytes.length - 1;
        byte[] before = Arrays.copyOf(bytes, bytes[last] == 0 ? last : last + 2);
        if (bytes[last] != 0) {
            before[last]--;
            before[last + 1] = (byte) 0xFF;
        }
        return node.internals().cacheLines(Bytes.wrap(before), 1).stream()
                .filter(line -> line.id().equals(id))
                .findFirst();
    }

    /** Returns a line's id as the text for {@code after}. Other bytes than UTF-8 would not come back as they are. */
    private static String cursor(Bytes id) {
        return id.at(0) != 0 && JsonWriter.isText(id.array()) ? id.asUtf8() : hexCursor(id);
    }

    private static String hexCursor(Bytes id) {
        return HEX_CURSOR + HexFormat.of().formatHex(id.array());
    }

    private Bytes after(Request request) {
        String given = request.query("after", MAX_CURSOR_BYTES).orElse("");
        if (given.matches(HEX_CURSOR + "(?:[0-9a-f]{2})++")) {
            return Bytes.wrap(HexFormat.of().parseHex(given.substring(HEX_CURSOR.length())));
        }
        return Bytes.utf8(QueryName.of(request, "after")
                .resolve(id -> Pending.of(ownLine(Bytes.utf8(id)).isPresent()))
                .join());
    }

    private Pending<Response> lines(Request request) {
        int limit = Input.limit(request);
        List<CacheLine> found = node.internals().cacheLines(after(request), limit + 1);
        List<CacheLine> lines = found.subList(0, Math.min(limit, found.size()));
        Metrics.Cache stats = node.metrics().cache();
        return Pending.of(Response.ok(w -> {
            w.objects("lines", lines, CacheRoutes::line)
                    .integer("capacity", stats.capacity())
                    .integer("size", stats.size())
                    .object(
                            "stats",
                            out -> out.integer("hits", stats.hits())
                                    .integer("misses", stats.misses())
                                    .integer("invalidations", stats.invalidations())
                                    .integer("write_backs", stats.writeBacks())
                                    .integer("evictions", stats.evictions()));
            if (found.size() > limit) {
                w.text("next", cursor(lines.get(limit - 1).id()));
            }
        }));
    }

    private static void line(JsonWriter out, CacheLine line) {
        out.text("key", line.key().asUtf8());
        if (!line.cache().isEmpty()) {
            out.text("cache", line.cache());
            if (!NamedCacheRoutes.isReadable(line.key())) {
                out.base64("key", line.key().array());
            }
        }
        out.text("state", line.state().name())
                .integer("version", line.version())
                .flag("dirty", line.isDirty())
                .flag("absent", line.isAbsent())
                .text("cursor", hexCursor(line.id()));
    }
}
