package io.sinkron.service.job;

import io.sinkron.IndeterminateException;
import io.sinkron.SinkronException;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The rules for scheduled jobs that the node's timers share with Sinkron's Spring Boot starter. A <em>tick</em>
 * identifies one run of a job by its scheduled time. The cluster records each job's last tick, and refuses that tick
 * and all earlier ones.
 */
@NullMarked
public final class JobRules {
    /** How far a tick may be ahead of the members' wall clocks. */
    public static final Duration MAX_LEAD = Duration.ofMinutes(5);

    private JobRules() {}

    /**
     * Returns whether a request for a tick has failed for a possibly temporary reason, and should be retried. Without
     * the retry, the tick might never run: the cluster may have granted it to this process although the call failed,
     * which makes the other processes skip it.
     */
    public static boolean mayPass(RuntimeException failure) {
        return (failure instanceof SinkronException refused && refused.isRetryable())
                || failure instanceof IndeterminateException
                || failure instanceof SessionExpiredException
                || failure instanceof NotHolderException;
    }

    /**
     * Checks a tick against the members' wall clocks. A tick that is too far ahead must not run, because no process
     * could run the job again until that time has come.
     *
     * @param ownMillis the wall clock of this process
     * @return the members' time if the tick is more than {@link #MAX_LEAD} ahead of it; otherwise empty
     */
    public static Optional<Instant> membersTimeIfBehind(Instant tick, NodeStatus status, long ownMillis) {
        return membersTime(status, ownMillis).filter(time -> tick.isAfter(time.plus(MAX_LEAD)));
    }

    /**
     * Returns the median of the members' wall clocks (with an even number of members, the later of the two middle
     * values), or empty if a clock is unknown. Cluster time is no substitute, because it may lag behind all wall
     * clocks.
     */
    private static Optional<Instant> membersTime(NodeStatus status, long ownMillis) {
        List<Member> members = status.view().members();
        if (members.stream().anyMatch(member -> member.clockGapMillis().isEmpty())) {
            return Optional.empty();
        }
        return members.stream()
                .map(member -> member.id().equals(status.self())
                        ? ownMillis
                        : status.clusterTimeMillis() + member.clockGapMillis().orElseThrow())
                .sorted()
                .skip(members.size() / 2)
                .findFirst()
                .map(Instant::ofEpochMilli);
    }
}
