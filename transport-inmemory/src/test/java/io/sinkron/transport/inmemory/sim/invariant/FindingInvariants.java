package io.sinkron.transport.inmemory.sim.invariant;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.node.Call;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares the findings with what callers meet. If the calls of a node for one queue, one key or one kind of lock
 * command have failed or stood still for ten seconds, a finding must have told a cause meanwhile. A call that stands
 * still is seen when it fails at its deadline.
 */
public final class FindingInvariants implements WorldObserver {
    private static final long PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long LOOK_NANOS = Duration.ofMillis(250).toNanos();

    /** Two failures belong together if the second call began this soon after the first one's end. */
    private static final long GAP_NANOS = Duration.ofSeconds(1).toNanos();

    /** The most that one call counts for, because a call may also wait on purpose. */
    private static final long CALL_NANOS = Duration.ofSeconds(5).toNanos();

    /** The codes that explain a failing call, beside all critical ones. */
    private static final Set<String> CAUSES = Set.of(
            "member-unreachable",
            "member-slow",
            "disk-slow",
            "disk-full",
            "state-filling",
            "state-full",
            "overloaded",
            "takeover-delayed");

    /** The codes that tell of a past event, and stay for up to 15 minutes after it, or until an operator acts. */
    private static final Set<String> OF_THE_PAST = Set.of(
            "dead-letters",
            "ids-forgotten",
            "queue-lost-writes",
            "cache-lost-writes",
            "cache-too-small",
            "lock-limit",
            "overloaded",
            "run-once-refused",
            "job-failed",
            "job-lost-lock");

    /** A cause of failures: the trouble of a service, or a limit of the lock table. */
    private record Cause(SimulatedHost host, Object what) {}

    private record Target(SimulatedHost host, int start, Object what) {}

    private record Failures(long sinceNanos, long untilNanos) {}

    private final Scheduler scheduler;
    private final boolean acceptsSymptoms;
    private final Map<Cause, Long> lastTold = new HashMap<>();
    private final Map<Target, Failures> failing = new HashMap<>();
    private List<? extends SimulatedHost> hosts = List.of();

    /**
     * @param acceptsSymptoms whether {@code calls-failing} counts, which only repeats what the calls were told. No more
     *     can be known of faults that merely delay messages, or of many short faults in a row
     */
    public FindingInvariants(Scheduler scheduler, boolean acceptsSymptoms) {
        this.acceptsSymptoms = acceptsSymptoms;
        this.scheduler = scheduler;
    }

    /** Begins to read the findings of these members and clients. */
    public void watch(List<? extends SimulatedHost> all) {
        hosts = all;
        look();
    }

    private void look() {
        hosts.stream()
                .filter(SimulatedHost::isUp)
                .forEach(host -> host.findings().forEach(found -> told(host, found)));
        scheduler.after(LOOK_NANOS, this::look);
    }

    private void told(SimulatedHost host, Finding finding) {
        if (finding.code().equals("lock-limit")) {
            lastTold.put(new Cause(host, finding.subject()), scheduler.nowNanos());
        } else if (finding.severity() == Finding.Severity.CRITICAL
                || CAUSES.contains(finding.code())
                || (acceptsSymptoms && FindingCode.CALLS_FAILING.matches(finding))) {
            // All nodes share the store, but only the owners of queues and keys call it.
            for (SimulatedHost at : finding.code().equals("store-unavailable") ? hosts : List.of(host)) {
                finding.services().forEach(service -> lastTold.put(new Cause(at, service), scheduler.nowNanos()));
            }
            // It explains why locks can't be taken, although the node stays ready for their keepalives.
            if (FindingCode.DISK_HANGS.matches(finding)) {
                lastTold.put(new Cause(host, ServiceKind.LOCKS), scheduler.nowNanos());
            }
        }
    }

    @Override
    public void ended(SimulatedHost host, Call call, long takenNanos, Answer answer) {
        Object what;
        if (call instanceof Call.Queue of) {
            what = "queue " + of.queue();
        } else if (call instanceof Call.Cache of) {
            what = of.request().key();
        } else if (call instanceof Call.Replicate of) {
            what = of.command().getClass();
        } else {
            return;
        }
        Target target = new Target(host, host.starts(), what);
        if (!isFailure(answer) || !host.isUp()) {
            failing.remove(target);
            return;
        }
        long now = scheduler.nowNanos();
        long began = Math.max(takenNanos, now - CALL_NANOS);
        Failures before = failing.get(target);
        long since = before != null && began - before.untilNanos <= GAP_NANOS ? before.sinceNanos : began;
        failing.put(target, new Failures(since, now));
        Cause cause = new Cause(host, answer instanceof LockAnswer.TooMany limit ? limit.limit() : call.service());
        host.findings().forEach(found -> told(host, found));
        if (now - since >= PATIENCE_NANOS && lastTold.getOrDefault(cause, Long.MIN_VALUE) < now - PATIENCE_NANOS) {
            throw new Violation(
                    "H1 a finding says why calls fail",
                    "at " + host.id() + " the calls for " + what + " have failed for " + (now - since) / 1_000_000
                            + " ms, the last with " + answer + ", and the findings are " + host.findings());
        }
    }

    private static boolean isFailure(Answer answer) {
        return answer instanceof Refusal refusal
                && (refusal.code().equals("unavailable") || refusal.code().equals("outcome-unknown"));
    }

    /**
     * Returns a finding that a healed cluster must not have; empty if there is none. Healing neither frees the state
     * nor sets a wall clock, so the findings about those stay while their cause is there.
     */
    public Optional<String> falseAlarm() {
        return hosts.stream()
                .filter(SimulatedHost::isUp)
                .flatMap(host -> host.findings().stream()
                        .filter(finding -> !OF_THE_PAST.contains(finding.code()) && !hasCause(host, finding))
                        .map(finding -> host.id() + " finds " + finding))
                .findFirst();
    }

    private boolean hasTinyBudget() {
        return hosts.stream()
                .anyMatch(host -> host instanceof SimulatedNode member
                        && member.options().limits().stateBudgetBytes() < 1 << 20);
    }

    private boolean hasCause(SimulatedHost host, Finding finding) {
        var status = host.status();
        return switch (finding.code()) {
            // The builder allows no budget below 1 MiB, so a node takes such a budget for a full disk.
            case "state-filling", "state-full" -> status.state().percent() >= 75 || hasTinyBudget();
            case "clock-off" -> Math.abs(host.wallMillis() - status.clusterTimeMillis()) > 45_000;
            case "no-failure-tolerated" -> status.group().votingNodes().size() == 2;
            case "releases-differ" ->
                status.view().members().stream()
                                .map(member -> member.level())
                                .distinct()
                                .count()
                        > 1;
            default -> false;
        };
    }
}
