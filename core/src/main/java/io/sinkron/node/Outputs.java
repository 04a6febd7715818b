package io.sinkron.node;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.spi.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the effects of a turn, and the messages of the node to itself. */
public final class Outputs {
    /** The caller did not cancel this wait. It ended because this node is stopping or was excluded from the view. */
    private static final Refusal WAIT_CANCELLED = new Refusal.Unavailable(
            "this node is stopping, or the cluster has declared it down: acquire the lock at another node", 100);

    private final NodeId self;
    private final List<NodeEffect> effects = new ArrayList<>();
    private final ArrayDeque<Message> toSelf = new ArrayDeque<>();
    private Optional<Clients> clients = Optional.empty();
    private Optional<Progress> progress = Optional.empty();
    private int openCalls;

    /** Takes what concerns the client processes of a member. The calls that it makes for them have negative ids. */
    public interface Clients {
        void completed(long call, Answer answer);

        void published(NodeEvent event);
    }

    /** Learns when the cluster has finished its work for a call. */
    public interface Progress {
        void ended(long call, Answer answer);

        /** The call stays open, but waits for a lock's holder. */
        void waits(long call);

        /** The call waits for a function of the application, and then continues. */
        void computes(long call);
    }

    public Outputs(NodeId self) {
        this.self = self;
    }

    public void serve(Clients served) {
        clients = Optional.of(served);
    }

    public void watch(Progress watcher) {
        progress = Optional.of(watcher);
    }

    /** See {@link Progress#waits}. */
    public void waits(long call) {
        progress.ifPresent(watcher -> watcher.waits(call));
    }

    private void ended(long call, Answer answer) {
        openCalls--;
        progress.ifPresent(watcher -> watcher.ended(call, answer));
    }

    /** Sends a message. A message to this node itself is delivered within the turn. */
    public void send(NodeId to, Message message) {
        if (to.equals(self)) {
            toSelf.add(message);
        } else {
            effects.add(new NodeEffect.Send(to, message));
        }
    }

    /** Counts a client's call as open. */
    public void called() {
        openCalls++;
    }

    /** Returns the number of open client calls. */
    public int openCalls() {
        return openCalls;
    }

    public void complete(long call, Answer answer) {
        ended(call, answer);
        if (call < 0 && clients.isPresent()) {
            clients.get().completed(call, answer);
        } else {
            effects.add(new NodeEffect.Complete(call, answer, Optional.empty()));
        }
    }

    /** Completes the call of a command with the state's answer. */
    public void applied(long call, Answer answer, CommandId command) {
        if (answer instanceof LockAnswer.Granted || answer instanceof LockAnswer.GrantedAll) {
            ended(call, answer);
            effects.add(new NodeEffect.Complete(call, answer, Optional.of(command)));
        } else {
            complete(call, answer instanceof LockAnswer.WaitCancelled ? WAIT_CANCELLED : answer);
        }
    }

    /** Performs an effect that the caches of members and clients have in common. */
    public void perform(CacheEffect effect) {
        switch (effect) {
            case CacheEffect.Complete done -> complete(done.call(), done.answer());
            case CacheEffect.Compute compute -> {
                progress.ifPresent(watcher -> watcher.computes(compute.call()));
                add(new NodeEffect.Compute(
                        compute.call(), compute.run(), compute.function(), compute.present(), compute.clusterMillis()));
            }
            case CacheEffect.Report report -> happened(report.finding());
            case CacheEffect.Invalidated line -> publish(new NodeEvent.LineInvalidated(line.key()));
            case CacheEffect.Changed change ->
                publish(new NodeEvent.KeyChanged(change.key(), change.version(), change.kind(), change.evicted()));
            case CacheEffect.Send _,
                    CacheEffect.Memory _,
                    CacheEffect.ToClient _,
                    CacheEffect.ToMember _,
                    CacheEffect.Installed _,
                    CacheEffect.AuditFinding _,
                    CacheEffect.SettledAt _ ->
                throw new InvariantViolation("no rule for " + effect.getClass().getName());
        }
    }

    public void publish(NodeEvent event) {
        effects.add(new NodeEffect.Publish(event));
        clients.ifPresent(served -> served.published(event));
    }

    /** Lists a finding until it is {@linkplain #resolve resolved}, in place of one with the same code and subject. */
    public void report(Finding finding) {
        effects.add(new NodeEffect.Report(finding, false));
    }

    /** Lists a finding about a past event. It ends by itself, some minutes after the last such event. */
    public void happened(Finding finding) {
        effects.add(new NodeEffect.Report(finding, true));
    }

    /** Ends a finding, if it is listed. */
    public void resolve(FindingCode code, String subject) {
        effects.add(new NodeEffect.Resolve(code, subject));
    }

    public void add(NodeEffect effect) {
        effects.add(effect);
    }

    /** Puts effects before all others of this turn. */
    public void addFirst(List<NodeEffect> first) {
        effects.addAll(0, first);
    }

    /** Takes the next message to this node itself, or null. */
    public Message pollToSelf() {
        return toSelf.poll();
    }

    /** Takes all effects, in order. */
    public List<NodeEffect> take() {
        List<NodeEffect> taken = List.copyOf(effects);
        effects.clear();
        return taken;
    }
}
