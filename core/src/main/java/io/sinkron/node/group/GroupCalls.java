package io.sinkron.node.group;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Server;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.cluster.ClusterMessage.ChangeMembers;
import io.sinkron.machine.cluster.ClusterMessage.Decision;
import io.sinkron.machine.cluster.ClusterMessage.HandOver;
import io.sinkron.machine.raft.Raft;
import io.sinkron.node.Call;
import io.sinkron.node.Outputs;
import io.sinkron.node.log.LeaderRequests;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Carries out the calls made at this node that change the cluster's members (the Raft <em>group</em>) or transfer the
 * leadership. Each call is sent to the leader as a request, and is resent after a change of leader or when no answer
 * comes, until the requested state is reached. Resending is harmless, because a change that is already in force does
 * nothing.
 *
 * <p>A membership change succeeds when the leader has accepted it and this node's committed configuration contains it.
 * A transfer succeeds when this node learns of the new leader. A call is refused if the leader refuses it and none of
 * its earlier requests can have had an effect. At its deadline, a call fails as unavailable if none of its requests can
 * have had an effect, and otherwise with an unknown outcome. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class GroupCalls {
    /** The maximum number of open calls. It is small because only administrators make these calls. */
    static final int MAX_OPEN = 64;

    private static final long AGAIN_AFTER_NO_NANOS = Duration.ofMillis(100).toNanos();
    private static final long AGAIN_AFTER_SILENCE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long AGAIN_AFTER_YES_NANOS = Duration.ofSeconds(1).toNanos();

    private final NodeId self;
    private final Raft raft;
    private final Outputs outputs;
    private final LeaderRequests<Open> open = new LeaderRequests<>();
    private final Map<Long, Open> attempts = new TreeMap<>();
    private long nextAttempt;

    /**
     * @param firstAttempt the number of the first request. It is chosen at random each time the node starts, so that
     *     late answers to requests from before a restart are not mistaken for answers to new ones
     */
    public GroupCalls(NodeId self, Raft raft, Outputs outputs, long firstAttempt) {
        this.nextAttempt = firstAttempt;
        this.self = self;
        this.raft = raft;
        this.outputs = outputs;
    }

    /** Starts a call that changes the cluster's members. */
    public void call(Call.Reconfigure call, long now) {
        if (call.change().isEmpty()) {
            outputs.complete(
                    call.id(), new Refusal.BadRequest("", "the membership change names no node to add or remove"));
        } else {
            Open opened = new Open(call, Optional.of(call.change()), Optional.empty());
            opened.unanswered = call.isRepeated() ? 1 : 0;
            begin(opened, now);
        }
    }

    /** Starts a call that transfers the leadership. */
    public void call(Call.TransferLeadership call, long now) {
        begin(new Open(call, Optional.empty(), call.to()), now);
    }

    private void begin(Open call, long now) {
        if (open.size() >= MAX_OPEN) {
            outputs.complete(call.call.id(), new Refusal.Overloaded("groupCalls", MAX_OPEN));
            return;
        }
        open.open(call, call.call.deadlineNanos());
        ask(call, now);
    }

    private void ask(Open call, long now) {
        if (raft.leader().isEmpty()) {
            open.retryAt(call, now + AGAIN_AFTER_NO_NANOS);
            return;
        }
        long term = raft.term();
        long attempt = nextAttempt++;
        NodeId leader = raft.leader().orElseThrow();
        if (call.leaderBefore.isEmpty()) {
            call.leaderBefore = raft.leader();
            call.termBefore = term;
        }
        ClusterMessage ask = call.change
                .<ClusterMessage>map(change ->
                        new ChangeMembers(term, attempt, change.voters(), change.learners(), change.removed()))
                .orElseGet(() -> new HandOver(term, attempt, call.to));
        attempts.put(attempt, call);
        call.askedTerm = term;
        call.unanswered++;
        open.retryAt(call, now + AGAIN_AFTER_SILENCE_NANOS);
        outputs.send(leader, ask);
    }

    /** Processes the leader's answer to one request: ends the call, or schedules its next request. */
    public void decided(Decision decision, long now) {
        Open call = attempts.remove(decision.attempt());
        if (call == null) {
            return;
        }
        call.unanswered--;
        switch (decision.verdict()) {
            case UNDERWAY -> taken(call, decision, AGAIN_AFTER_YES_NANOS, now);
            case DONE -> {
                taken(call, decision, AGAIN_AFTER_YES_NANOS, now);
                endUnobservable(call, decision);
            }
            case DRAINING, NOT_NOW -> {
                call.detail = decision.detail();
                open.retryAt(call, now + AGAIN_AFTER_NO_NANOS);
            }
            case OTHER_CHANGE, NO_SUCH_MEMBER, BAD_REQUEST -> {
                if (call.mayHaveEffect()) {
                    // The refusal may be caused by an earlier request of this same call, which is still in progress or
                    // has already removed the node. So treat the call as accepted.
                    taken(call, decision, AGAIN_AFTER_SILENCE_NANOS, now);
                } else {
                    end(call, refusal(call, decision));
                }
            }
        }
        settle();
    }

    private void taken(Open call, Decision decision, long pauseNanos, long now) {
        call.isTaken = true;
        call.index = Math.max(call.index, decision.index());
        open.retryAt(call, now + pauseNanos);
    }

    /**
     * Completes a call that the leader reports as done, in the two cases that {@link #settle} may never detect: the
     * requested node was already the leader, or this node was removed and so receives no further commits.
     */
    private void endUnobservable(Open call, Decision decision) {
        if (call.change.isEmpty()) {
            call.to.ifPresent(leader -> end(call, new ClusterAnswer.LeaderIs(leader, call.askedTerm)));
        } else if (call.change.get().removed().contains(self)) {
            end(call, new ClusterAnswer.MembersChanged(decision.index()));
        }
    }

    private static Answer refusal(Open call, Decision decision) {
        return switch (decision.verdict()) {
            case OTHER_CHANGE -> new ClusterAnswer.ChangeInProgress(decision.detail());
            case NO_SUCH_MEMBER ->
                call.change.isPresent()
                        ? new ClusterAnswer.NoSuchMember(decision.detail())
                        : new Refusal.BadRequest("to", decision.detail());
            default -> new Refusal.BadRequest("", decision.detail());
        };
    }

    /** Completes the calls whose requested change has taken effect. Call this whenever Raft's state has changed. */
    void settle() {
        for (Open call : open.all()) {
            if (call.change.isPresent()) {
                Configuration group = raft.committedConfiguration();
                if (call.isTaken && raft.commitIndex() >= call.index && isInForce(group, call.change.get())) {
                    end(call, new ClusterAnswer.MembersChanged(raft.commitIndex()));
                }
            } else if (hasMoved(call)) {
                end(call, new ClusterAnswer.LeaderIs(raft.leader().orElseThrow(), raft.term()));
            }
        }
    }

    private static boolean isInForce(Configuration group, MembershipChange change) {
        if (!group.isSettled()) {
            return false;
        }
        Map<NodeId, String> addresses = group.memberAddresses();
        boolean hasVoters = change.voters().entrySet().stream()
                .allMatch(item -> group.isVoter(item.getKey()) && isAt(addresses, item));
        boolean hasLearners = change.learners().entrySet().stream()
                .allMatch(item ->
                        addresses.containsKey(item.getKey()) && !group.isVoter(item.getKey()) && isAt(addresses, item));
        return hasVoters && hasLearners && change.removed().stream().noneMatch(group::contains);
    }

    private static boolean isAt(Map<NodeId, String> addresses, Map.Entry<NodeId, String> wanted) {
        return wanted.getValue().isEmpty() || wanted.getValue().equals(addresses.get(wanted.getKey()));
    }

    private boolean hasMoved(Open call) {
        Optional<NodeId> leader = raft.leader();
        if (leader.isEmpty() || call.leaderBefore.isEmpty() || raft.term() <= call.termBefore) {
            return false;
        }
        return call.to.isPresent() ? leader.equals(call.to) : !leader.equals(call.leaderBefore);
    }

    /** Sends requests that are due, and ends calls whose deadline has passed. */
    public void tick(long now) {
        open.expire(now, call -> end(call, atDeadline(call)));
        for (Open call : open.all()) {
            if (call.askedTerm != raft.term()) {
                ask(call, now);
            }
        }
        open.retry(now, call -> ask(call, now));
    }

    /** Ends every call as if its deadline had passed. */
    void endAll() {
        open.all().forEach(call -> end(call, atDeadline(call)));
    }

    private Refusal atDeadline(Open call) {
        if (call.mayHaveEffect()) {
            return new Refusal.OutcomeUnknown(
                    call.change.isPresent()
                            ? "The change was sent to the leader but not confirmed before the deadline; check the"
                                    + " list of members"
                                    + missing()
                            : "Leadership transfer not confirmed before the deadline; check the cluster's status");
        }
        return new Refusal.Unavailable(call.detail.isEmpty() ? "no leader" : call.detail, 500);
    }

    /**
     * Returns a sentence for the timeout message that names the new voters that have not caught up yet, or an empty
     * string if there are none.
     */
    private String missing() {
        Configuration group = raft.configuration();
        TreeMap<NodeId, String> missing = new TreeMap<>();
        for (Server server : group.target()) {
            if (!group.isVoter(server.id())) {
                missing.put(server.id(), group.addresses().getOrDefault(server.id(), ""));
            }
        }
        return missing.isEmpty()
                ? ""
                : ". The cluster waits for " + missing
                        + " to catch up: check that it runs at this address, and its log";
    }

    /** Returns when {@link #tick} is next needed; {@code far} if never. */
    public long deadline(long far) {
        return open.deadline(far);
    }

    private void end(Open call, Answer answer) {
        open.close(call);
        attempts.values().removeIf(other -> other == call);
        outputs.complete(call.call.id(), answer);
    }

    /** A call that has no answer yet. */
    private static final class Open {
        final Call call;
        final Optional<MembershipChange> change;
        final Optional<NodeId> to;
        Optional<NodeId> leaderBefore = Optional.empty();
        long termBefore;
        long askedTerm = -1;
        long index;
        int unanswered;
        boolean isTaken;
        String detail = "";

        Open(Call call, Optional<MembershipChange> change, Optional<NodeId> to) {
            this.call = call;
            this.change = change;
            this.to = to;
        }

        /** Whether a leader has accepted, or may have accepted, one of this call's requests. */
        boolean mayHaveEffect() {
            return isTaken || unanswered > 0;
        }
    }
}
