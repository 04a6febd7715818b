package io.sinkron.examples.api;

import io.sinkron.CallOptions;
import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.http.Router;
import io.sinkron.examples.json.JsonObject;
import io.sinkron.examples.json.JsonWriter;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.ClientSessions.LockGrant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** {@code /locks}, {@code /locks-graph} and {@code /ticks}. */
final class LockRoutes {
    private static final Map<String, LockMode> MODES =
            new TreeMap<>(Map.of("exclusive", LockMode.EXCLUSIVE, "shared", LockMode.SHARED));
    private static final Map<String, DeadlockPolicy> POLICIES =
            new TreeMap<>(Map.of("reject", DeadlockPolicy.REJECT, "wait", DeadlockPolicy.WAIT));
    private static final long MAX_TOKEN = Limits.MAX_VERSION - 1;

    private final ClientSessions locks;
    private final LockAdministration administration;

    LockRoutes(ClientSessions locks, LockAdministration administration) {
        this.locks = locks;
        this.administration = administration;
    }

    void addTo(Router.Builder router) {
        router.route("POST", "/locks/{name}/acquire", this::acquire)
                .route("POST", "/locks/acquire-all", this::acquireAll)
                .route("POST", "/locks/{name}/upgrade", this::upgrade)
                .route("POST", "/locks/{name}/downgrade", this::downgrade)
                .route("POST", "/locks/{name}/release", this::release)
                .route("GET", "/locks/{name}", this::show)
                .route("DELETE", "/locks/{name}", this::forceRelease)
                .route("POST", "/locks/{name}/force-release", this::revoke)
                .route("GET", "/locks", this::list)
                .route("GET", "/locks-graph", this::graph)
                .route("GET", "/ticks", this::ticks)
                .route("DELETE", "/ticks/{name}", this::forgetTick);
    }

    private Pending<Response> acquire(Request request) {
        String name = Input.name(request, "name");
        JsonObject body = request.json();
        String session = Input.session(body);
        long waitMillis = body.integer("wait_ms", 0, LockRequest.MAX_WAIT.toMillis(), 0);
        Input.Wait wait = Input.Wait.of(request, waitMillis);
        LockRequest wanted = common(LockRequest.of(name, body.choice("mode", MODES)), body, wait);
        body.end();
        CompletableFuture<LockGrant> call =
                locks.acquireAsync(session, wanted, Input.idempotent(request, wait.options()));
        return Pending.of(call).map(granted -> granted(granted).orElse(() -> locks.giveBack(call)));
    }

    private static LockRequest common(LockRequest request, JsonObject body, Input.Wait wait) {
        return request.owner(owner(body))
                .maxWait(wait.length())
                .label(body.optionalText("label", 1, Limits.MAX_LABEL_BYTES).orElse(""))
                .onDeadlock(body.choice("on_deadlock", POLICIES, DeadlockPolicy.REJECT));
    }

    private Pending<Response> acquireAll(Request request) {
        JsonObject body = request.json();
        String session = Input.session(body);
        Input.Wait wait = Input.Wait.of(request, body.integer("wait_ms", 0, LockRequest.MAX_WAIT.toMillis(), 0));
        List<LockRequest> wanted = new ArrayList<>();
        for (JsonObject lock : body.objects("locks", 1, Limits.MAX_LOCKS_AT_ONCE)) {
            LockRequest one = LockRequest.of(lock.text("name", 1, Limits.MAX_NAME_BYTES), lock.choice("mode", MODES));
            lock.end();
            wanted.add(wanted.isEmpty() ? common(one, body, wait) : one);
        }
        body.end();
        CompletableFuture<List<LockGrant>> call =
                locks.acquireAllAsync(session, wanted, Input.idempotent(request, wait.options()));
        return Pending.of(call)
                .map(all -> Response.ok(w -> w.objects("locks", all, LockRoutes::locked))
                        .orElse(() -> locks.giveBack(call)));
    }

    private static void locked(JsonWriter w, LockGrant granted) {
        w.text("lock", granted.lock())
                .text("mode", LockJson.mode(granted.mode()))
                .integer("token", granted.token());
    }

    private Pending<Response> upgrade(Request request) {
        String name = Input.name(request, "name");
        JsonObject body = request.json();
        String session = Input.session(body);
        String owner = owner(body);
        long token = body.integer("token", 1, MAX_TOKEN);
        Input.Wait wait = Input.Wait.of(request, body.integer("wait_ms", 0, LockRequest.MAX_WAIT.toMillis(), 0));
        body.end();
        CompletableFuture<LockGrant> call = locks.upgradeAsync(
                session, owner, name, token, wait.length(), Input.idempotent(request, wait.options()));
        return Pending.of(call).map(granted -> granted(granted).orElse(() -> locks.giveBack(call)));
    }

    private Pending<Response> downgrade(Request request) {
        String name = Input.name(request, "name");
        JsonObject body = request.json();
        String session = Input.session(body);
        String owner = owner(body);
        long token = body.integer("token", 0, MAX_TOKEN);
        body.end();
        return Pending.of(locks.downgradeAsync(session, owner, name, token, Input.idempotent(request)))
                .map(LockRoutes::granted);
    }

    private static Response granted(LockGrant granted) {
        return Response.ok(w -> {
            w.text("lock", granted.lock()).text("mode", LockJson.mode(granted.mode()));
            LockJson.owner(w, granted.owner());
            w.integer("token", granted.token()).integer("holds", granted.holds());
        });
    }

    private Pending<Response> release(Request request) {
        String name = Input.name(request, "name");
        JsonObject body = request.json();
        String session = Input.session(body);
        String owner = owner(body);
        long token = body.integer("token", 0, MAX_TOKEN);
        body.end();
        return Pending.of(locks.releaseAsync(session, owner, name, token, Input.idempotent(request)))
                .map(left -> Response.ok(w -> w.text("lock", name).integer("holds", left)));
    }

    private static String owner(JsonObject body) {
        return body.optionalText("owner", 1, Limits.MAX_LABEL_BYTES).orElse(LockRequest.DEFAULT_OWNER);
    }

    private Pending<Response> show(Request request) {
        String name = Input.name(request, "name");
        return Pending.of(administration.statusAsync(name, Input.flag(request, "stale"), Input.options(request)))
                .map(status -> Response.ok(w -> LockJson.lock(w, status)));
    }

    private Pending<Response> forceRelease(Request request) {
        String name = Input.name(request, "name");
        return Pending.of(administration.forceReleaseAsync(name, Input.options(request)))
                .map(owners -> released(name, owners));
    }

    /** A route of its own, because a server of release 1.1.0 would ignore a parameter and release every hold. */
    private Pending<Response> revoke(Request request) {
        String name = Input.name(request, "name");
        JsonObject body = request.json();
        LockOwner owner = new LockOwner(Input.session(body), owner(body));
        long token = body.integer("token", 1, MAX_TOKEN);
        body.end();
        return Pending.of(administration.forceReleaseAsync(name, owner, token, Input.options(request)))
                .map(done -> released(name, List.of(owner)));
    }

    private static Response released(String name, List<LockOwner> owners) {
        return Response.ok(w -> w.text("lock", name).objects("released", owners, LockJson::owner));
    }

    private Pending<Response> list(Request request) {
        return page(
                        request,
                        administration::locksAsync,
                        page -> page.locks().stream().map(lock -> lock.lock()))
                .map(page -> {
                    int count = Input.fitting(
                            page.locks(),
                            lock -> 1 + lock.holders().size() + lock.waiters().size());
                    String next = count < page.locks().size()
                            ? page.locks().get(count - 1).lock()
                            : page.next();
                    return Response.ok(w ->
                            QueueJson.next(w.objects("locks", page.locks().subList(0, count), LockJson::lock), next));
                });
    }

    private Pending<Response> ticks(Request request) {
        return page(
                        request,
                        administration::ticksAsync,
                        page -> page.ticks().stream().map(tick -> tick.name()))
                .map(page -> Response.ok(
                        w -> QueueJson.next(w.objects("ticks", page.ticks(), LockJson::tick), page.next())));
    }

    /** A list of names in order. */
    interface Listing<P> {
        CompletableFuture<P> page(String prefix, String after, int limit, CallOptions options);
    }

    /** Reads the page that {@code prefix}, {@code after} and {@code limit} name. */
    static <P> Pending<P> page(Request request, Listing<P> list, Function<P, Stream<String>> names) {
        QueryName prefixes = QueryName.of(request, "prefix");
        QueryName afters = QueryName.of(request, "after");
        int limit = Input.limit(request);
        Budget budget = new Budget(Input.options(request));
        Function<String, Pending<List<String>>> first = prefix -> Pending.of(list.page(prefix, "", 1, budget.left()))
                .map(page -> names.apply(page).toList());
        return prefixes.resolve(prefix -> first.apply(prefix).map(found -> !found.isEmpty()))
                .then(prefix -> {
                    // The last name of the page before may be gone, but the prefix tells how this caller writes a plus.
                    Pending<String> start = prefix.equals(prefixes.withSpaces())
                            ? afters.resolve(after -> first.apply(after).map(found -> found.contains(after)))
                            : Pending.of(afters.withPluses());
                    return start.then(after -> Pending.of(list.page(prefix, after, limit, budget.left())));
                });
    }

    private Pending<Response> forgetTick(Request request) {
        String name = Input.name(request, "name");
        return Pending.of(administration.forgetTickAsync(name, Input.options(request)))
                .map(tick -> Response.ok(w -> w.text("name", name).flag("deleted", tick.isPresent())));
    }

    private Pending<Response> graph(Request request) {
        return Pending.of(administration.graphAsync(Input.flag(request, "stale"), Input.options(request)))
                .map(graph -> Response.ok(w -> w.objects("edges", graph.edges(), LockJson::edge)
                        .objects("deadlocks", graph.deadlocks(), LockJson::refusedCycle)));
    }
}
