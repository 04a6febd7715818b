package io.sinkron.examples.api;

import io.sinkron.CallOptions;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.http.Router;
import io.sinkron.examples.json.JsonWriter;
import io.sinkron.lock.JobAdministration;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobStatus;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/** Serves the {@code /jobs} routes, which show, pause, resume and rerun scheduled jobs, and delete their records. */
@NullMarked
final class JobRoutes {
    private final JobAdministration jobs;

    JobRoutes(JobAdministration jobs) {
        this.jobs = jobs;
    }

    void addTo(Router.Builder router) {
        router.route("GET", "/jobs", this::list)
                .route("GET", "/jobs/{name}", request -> one(request, jobs::statusAsync))
                .route("DELETE", "/jobs/{name}", request -> one(request, jobs::forgetAsync))
                .route("POST", "/jobs/{name}/pause", request -> one(request, jobs::pauseAsync))
                .route("POST", "/jobs/{name}/resume", request -> one(request, jobs::resumeAsync))
                .route("POST", "/jobs/{name}/run", request -> one(request, jobs::runAsync));
    }

    private Pending<Response> list(Request request) {
        LockRoutes.Listing<JobAdministration.JobPage> listing =
                (prefix, after, limit, options) -> jobs.listAsync(prefix, after, limit, false, options);
        return LockRoutes.page(request, listing, page -> page.jobs().stream().map(JobStatus::name))
                .map(page ->
                        Response.ok(w -> QueueJson.next(w.objects("jobs", page.jobs(), JobRoutes::job), page.next())));
    }

    private static Pending<Response> one(
            Request request, BiFunction<String, CallOptions, CompletableFuture<JobStatus>> call) {
        String name = Input.name(request, "name");
        if (request.method().equals("POST")) {
            request.jsonOrEmpty().end();
        }
        return Pending.of(call.apply(name, Input.options(request))).map(job -> Response.ok(w -> job(w, job)));
    }

    private static void job(JsonWriter out, JobStatus job) {
        out.text("name", job.name()).flag("paused", job.isPaused());
        out.flag("failing", job.isFailing()).flag("overdue", job.isOverdue());
        job.nextDueMillis().ifPresent(millis -> out.integer("next_due_ms", millis));
        job.runRequestedMillis().ifPresent(millis -> out.integer("run_requested_at_ms", millis));
        job.lastRun().ifPresent(run -> out.object("last_run", w -> run(w, run)));
        job.lastSuccess().ifPresent(run -> out.object("last_success", w -> run(w, run)));
        job.lastFailure().ifPresent(run -> out.object("last_failure", w -> run(w, run)));
    }

    private static void run(JsonWriter out, JobRun run) {
        out.integer("tick", run.tick()).integer("token", run.fencingToken()).text("node", run.node());
        if (!run.host().isEmpty()) {
            out.text("host", run.host());
        }
        out.integer("began_at_ms", run.beganMillis());
        run.durationMillis().ifPresent(millis -> out.integer("duration_ms", millis));
        out.text("outcome", run.outcome().name().toLowerCase(Locale.ROOT));
        if (!run.error().isEmpty()) {
            out.text("error", run.error());
        }
    }
}
