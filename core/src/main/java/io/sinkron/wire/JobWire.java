package io.sinkron.wire;

import io.sinkron.common.JobPlan;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobStatus;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockRecord;
import io.sinkron.spi.MalformedMessageException;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes and decodes the commands, answers and snapshot records of scheduled jobs, which exist from feature level 6
 * on. The caller handles the type byte that precedes each of them.
 */
@NullMarked
final class JobWire {
    private JobWire() {}

    static void report(WireWriter out, LockCommand.ReportJob report) {
        plan(out.text(report.name()), report.plan()).signed(report.plannedMillis());
        run(out, report.run());
    }

    static LockCommand.ReportJob report(WireReader in) throws MalformedMessageException {
        return new LockCommand.ReportJob(in.text(), plan(in), in.signed(), run(in));
    }

    static void view(WireWriter out, LockAnswer.JobView view) {
        out.bool(view.status().isPresent());
        view.status().ifPresent(status -> status(out, status));
        plan(out, view.plan()).signed(view.requestStamp());
    }

    static LockAnswer.JobView view(WireReader in) throws MalformedMessageException {
        return new LockAnswer.JobView(in.bool() ? Optional.of(status(in)) : Optional.empty(), plan(in), in.signed());
    }

    static void status(WireWriter out, JobStatus job) {
        out.text(job.name()).bool(job.isPaused()).bool(job.isFailing()).bool(job.isOverdue());
        millis(out, job.nextDueMillis());
        millis(out, job.runRequestedMillis());
        run(out, job.lastRun());
        run(out, job.lastSuccess());
        run(out, job.lastFailure());
    }

    static JobStatus status(WireReader in) throws MalformedMessageException {
        return new JobStatus(
                in.text(), in.bool(), in.bool(), in.bool(), millis(in), millis(in), run(in), run(in), run(in));
    }

    static void image(WireWriter out, LockRecord.OfJob job) {
        plan(out.text(job.name()), job.plan());
        out.signed(job.missedTick()).signed(job.excusedMillis()).bool(job.isPaused());
        out.signed(job.changeStamp()).signed(job.runStamp());
        out.signed(job.requestStamp()).bool(job.isRequestOpen());
        run(out, job.last());
        run(out, job.success());
        run(out, job.failure());
    }

    static LockRecord.OfJob image(WireReader in) throws MalformedMessageException {
        return new LockRecord.OfJob(
                in.text(),
                plan(in),
                in.signed(),
                in.signed(),
                in.bool(),
                in.signed(),
                in.signed(),
                in.signed(),
                in.bool(),
                run(in),
                run(in),
                run(in));
    }

    @SuppressWarnings("EnumOrdinal") // the golden files freeze the order
    static WireWriter constant(WireWriter out, Enum<?> constant) {
        return out.varint(constant.ordinal());
    }

    static <E extends Enum<E>> E constant(WireReader in, String name, E[] all) throws MalformedMessageException {
        return all[(int) in.varint(name, 0, all.length - 1)];
    }

    private static WireWriter plan(WireWriter out, JobPlan plan) {
        return out.varint(plan.nextMillis()).varint(plan.periodMillis());
    }

    private static JobPlan plan(WireReader in) throws MalformedMessageException {
        return new JobPlan(in.varint("next", 0, JobPlan.MAX_MILLIS), in.varint("period", 0, JobPlan.MAX_MILLIS));
    }

    private static void run(WireWriter out, Optional<JobRun> optional) {
        out.bool(optional.isPresent());
        optional.ifPresent(run -> {
            out.signed(run.tick()).signed(run.fencingToken()).text(run.node()).text(run.host());
            millis(out.signed(run.beganMillis()), run.durationMillis());
            constant(out, run.outcome()).text(run.error());
        });
    }

    private static Optional<JobRun> run(WireReader in) throws MalformedMessageException {
        if (!in.bool()) {
            return Optional.empty();
        }
        return Optional.of(new JobRun(
                in.signed(),
                in.signed(),
                in.text(),
                in.text(),
                in.signed(),
                millis(in),
                constant(in, "outcome", JobRun.Outcome.values()),
                in.text()));
    }

    private static void millis(WireWriter out, OptionalLong millis) {
        out.bool(millis.isPresent());
        millis.ifPresent(out::signed);
    }

    private static OptionalLong millis(WireReader in) throws MalformedMessageException {
        return in.bool() ? OptionalLong.of(in.signed()) : OptionalLong.empty();
    }
}
