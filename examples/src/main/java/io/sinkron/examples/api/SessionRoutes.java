package io.sinkron.examples.api;

import io.sinkron.CallOptions;
import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.http.Router;
import io.sinkron.examples.json.JsonObject;
import io.sinkron.examples.json.JsonWriter;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.SessionStatus;
import io.sinkron.logging.Log;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.ClientSessions.ClientSession;
import java.time.Duration;
import java.util.List;

/** {@code /sessions}. */
final class SessionRoutes {
    private static final Log LOG = Log.of(SessionRoutes.class);

    private static final long DEFAULT_TTL_MILLIS = 30_000;
    private static final int MAX_SESSIONS = 10_000;

    private final ClientSessions sessions;
    private final LockAdministration administration;

    SessionRoutes(ClientSessions sessions, LockAdministration administration) {
        this.sessions = sessions;
        this.administration = administration;
    }

    void addTo(Router.Builder router) {
        router.route("POST", "/sessions", this::open)
                .route("GET", "/sessions", this::list)
                .route("GET", "/sessions/{session}", this::show)
                .route("DELETE", "/sessions/{session}", this::close)
                .route("POST", "/sessions/{session}/keepalive", this::keepAlive);
    }

    private Pending<Response> open(Request request) {
        JsonObject body = request.jsonOrEmpty();
        long ttl = body.integer("ttl_ms", Limits.MIN_SESSION_MILLIS, Limits.MAX_SESSION_MILLIS, DEFAULT_TTL_MILLIS);
        String label = body.optionalText("label", 1, Limits.MAX_LABEL_BYTES).orElse("");
        body.end();
        Duration length = Duration.ofMillis(ttl);
        CallOptions options = Input.options(request);
        return Pending.of(request.newSessionId()
                        .map(id -> sessions.openAsync(id, length, label, options))
                        .orElseGet(() -> sessions.openAsync(length, label, options)))
                .map(opened -> Response.json(201, w -> opened(w, opened)).orElse(() -> giveBack(opened.id())));
    }

    private void giveBack(String session) {
        sessions.closeAsync(session, CallOptions.DEFAULT).whenComplete((closed, failure) -> {
            if (failure != null) {
                LOG.info(
                        "Could not close the session of a disconnected client; it ends after its time to live",
                        failure);
            }
        });
    }

    private Pending<Response> list(Request request) {
        QueryName afters = QueryName.of(request, "after");
        int limit = Input.limit(request, MAX_SESSIONS, MAX_SESSIONS);
        CallOptions options = Input.options(request);
        return afters.resolve(id -> Pending.of(administration.sessionsAsync(options))
                        .map(all -> all.stream().anyMatch(each -> each.session().equals(id))))
                .then(after -> Pending.of(administration.sessionsAsync(after, limit + 1, options)))
                .map(behind -> page(behind, limit));
    }

    /** @param behind more sessions than fit the page, unless it is the last one */
    private static Response page(List<SessionStatus> behind, int limit) {
        int count = Math.min(
                limit,
                Input.fitting(
                        behind,
                        session -> 2 + session.holds().size() + session.waits().size()));
        return Response.ok(w -> QueueJson.next(
                w.objects("sessions", behind.subList(0, count), LockJson::session),
                count < behind.size() ? behind.get(count - 1).session() : ""));
    }

    private Pending<Response> show(Request request) {
        return Pending.of(administration.sessionAsync(Input.name(request, "session"), Input.options(request)))
                .map(one -> Response.ok(w -> LockJson.session(w, one)));
    }

    private Pending<Response> close(Request request) {
        return Pending.of(sessions.closeAsync(Input.name(request, "session"), Input.options(request)))
                .map(done -> Response.noContent());
    }

    private Pending<Response> keepAlive(Request request) {
        String session = Input.name(request, "session");
        request.jsonOrEmpty().end();
        return Pending.of(sessions.keepAliveAsync(session, Input.options(request)))
                .map(kept -> Response.ok(w -> opened(w, kept)));
    }

    private static void opened(JsonWriter out, ClientSession session) {
        out.text("session", session.id()).integer("ttl_ms", session.timeToLive().toMillis());
    }
}
