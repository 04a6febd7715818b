package io.sinkron.service.lock;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.common.Arguments;
import io.sinkron.lock.JobAdministration;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.NoSuchJobException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockCommand.JobAction;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.Request;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Lets operators read and change the cluster's job records. Thread-safe. */
@NullMarked
final class JobControls implements JobAdministration {
    private final Calls calls;

    JobControls(Calls calls) {
        this.calls = calls;
    }

    @Override
    public CompletableFuture<JobPage> listAsync(
            String prefix, String after, int limit, boolean isStale, CallOptions options) {
        return Calls.checked(() -> {
            LockReports.checkPage(prefix, after, limit);
            LockCommand read = new LockCommand.ReadJobs(
                    prefix, after, limit, calls.platform().wallMillis());
            return new LockReports(calls).read(read, isStale, options, answer -> {
                LockAnswer.Jobs page = Refusals.expect(answer, LockAnswer.Jobs.class);
                return new JobPage(page.jobs(), page.next());
            });
        });
    }

    @Override
    public CompletableFuture<JobStatus> statusAsync(String name, CallOptions options) {
        return Calls.checked(() -> calls.call(read(name), options, answer -> statusIn(answer, name)));
    }

    @Override
    public CompletableFuture<JobStatus> pauseAsync(String name, CallOptions options) {
        return control(name, JobAction.PAUSE, options);
    }

    @Override
    public CompletableFuture<JobStatus> resumeAsync(String name, CallOptions options) {
        return control(name, JobAction.RESUME, options);
    }

    @Override
    public CompletableFuture<JobStatus> runAsync(String name, CallOptions options) {
        return control(name, JobAction.RUN, options);
    }

    @Override
    public CompletableFuture<JobStatus> forgetAsync(String name, CallOptions options) {
        return control(name, JobAction.FORGET, options);
    }

    private CompletableFuture<JobStatus> control(String name, JobAction action, CallOptions options) {
        return Calls.checked(() -> {
            Arguments.name("name", name);
            LockCommand command =
                    new LockCommand.ControlJob(name, action, calls.platform().wallMillis());
            Operation<JobStatus> control = calls.begin(options);
            control.endWith(Request.replicate(command), answer -> statusIn(answer, name));
            return calls.multiStepWrites().add(control).future();
        });
    }

    private Request read(String name) {
        Arguments.name("name", name);
        return Request.replicate(new LockCommand.ReadJob(name, calls.platform().wallMillis()));
    }

    private static JobStatus statusIn(Answer answer, String name) {
        return Refusals.expect(answer, LockAnswer.JobView.class)
                .status()
                .orElseThrow(() -> new NoSuchJobException(new NoSuchJob(name)));
    }

    private record NoSuchJob(String name) implements Refusal {
        @Override
        public String code() {
            return "no-such-job";
        }

        @Override
        public String detail() {
            return "The cluster has no record of a job '" + name + "'. A job's name includes its namespace";
        }
    }

    @Override
    public JobPage list(String prefix, String after, int limit) {
        return Blocking.join(() -> listAsync(prefix, after, limit, false, CallOptions.DEFAULT));
    }

    @Override
    public JobStatus status(String name) {
        return Blocking.join(() -> statusAsync(name, CallOptions.DEFAULT));
    }

    @Override
    public JobStatus pause(String name) {
        return Blocking.join(() -> pauseAsync(name, CallOptions.DEFAULT));
    }

    @Override
    public JobStatus resume(String name) {
        return Blocking.join(() -> resumeAsync(name, CallOptions.DEFAULT));
    }

    @Override
    public JobStatus run(String name) {
        return Blocking.join(() -> runAsync(name, CallOptions.DEFAULT));
    }

    @Override
    public JobStatus forget(String name) {
        return Blocking.join(() -> forgetAsync(name, CallOptions.DEFAULT));
    }
}
