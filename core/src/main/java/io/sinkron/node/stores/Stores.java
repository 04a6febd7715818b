package io.sinkron.node.stores;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.View;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.cache.CacheAnswer.Listed;
import io.sinkron.machine.cache.MemoryTable.ForgetDead;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.AnswerBodies;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.node.Asker;
import io.sinkron.node.Call;
import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.Outputs;
import io.sinkron.node.StoreAnswer;
import io.sinkron.node.StoreRequest;
import io.sinkron.node.log.Applier;
import io.sinkron.node.log.ClusterClock;
import io.sinkron.node.log.Proposer;
import io.sinkron.node.log.Purpose;
import io.sinkron.node.log.Reads;
import io.sinkron.node.state.AnswerTable;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.ReplicatedState.StoreMove;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryUpkeep;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The one port to the queue store and the cache's main memory. Each is kept in the log or in an external store, or is
 * moving from one to the other; the place changes only with the view. Askers get the same answers from both places.
 *
 * <p>In the log, a request that changes nothing is answered from this node's own state, at an index that {@link Reads}
 * has confirmed. Every other request is a command:
 *
 * <pre>
 *   would it change this node's state now?  ──yes─────────────▶ log
 *          │ no                                                ▲
 *          ▼                                                   │
 *   read by index ──▶ would it change the state at the index? ─┘ yes
 *          │                  └──────no──▶ answer
 *          └──no index in time──▶ failed, surely without effect
 * </pre>
 *
 * <p>The first check only saves a round trip for requests that change something. The second one decides, on the state
 * at the index, so that no request is answered under a claim that a newer owner has replaced. Pure.
 */
@NullMarked
public final class Stores {
    /** How often an unanswered read is repeated before the asker is told; the asker then pauses. */
    private static final int MAX_RESENDS = 5;

    private static final long RETRY_MILLIS = 1_000;

    /** A cheap read, whose answer doesn't matter. */
    private static final LockCommand ANY_READ = new LockCommand.ReadSessions("none");

    private final NodeOptions options;
    private final long incarnation;
    private final Proposer proposer;
    private final Reads reads;
    private final Applier applier;
    private final ClusterClock clock;
    private final MemoryServers servers;
    private final Outputs outputs;
    private final Set<Setting> external = EnumSet.noneOf(Setting.class);
    private Optional<StoreMove> move = Optional.empty();
    private long viewEpoch;
    private long passedEpoch;

    public Stores(
            NodeOptions options,
            long incarnation,
            Proposer proposer,
            Reads reads,
            Applier applier,
            ClusterClock clock,
            MemoryServers servers,
            Outputs outputs) {
        this.options = options;
        this.incarnation = incarnation;
        this.proposer = proposer;
        this.reads = reads;
        this.applier = applier;
        this.clock = clock;
        this.servers = servers;
        this.outputs = outputs;
    }

    /** Returns this node's state, which may be behind. */
    public ReplicatedState state() {
        return applier.state();
    }

    /** Takes the places that come with a view. */
    public void viewChanged(View view) {
        viewEpoch = view.epoch();
        move = state().move();
        external.clear();
        for (Setting place : List.of(Setting.EXTERNAL_QUEUES, Setting.EXTERNAL_MEMORY)) {
            if (state().settings().is(place)) {
                external.add(place);
            }
        }
    }

    long viewEpoch() {
        return viewEpoch;
    }

    boolean isExternal(Setting place) {
        return external.contains(place);
    }

    /** Whether the place is about to change. Its service holds its operations back meanwhile. */
    boolean isMoving(Setting place) {
        return move.isPresent() && move.get().place() == place;
    }

    /** Whether this node was started with the external store. */
    boolean hasExternal(Setting place) {
        return place == Setting.EXTERNAL_QUEUES ? options.externalQueues() : options.externalMemory();
    }

    /** Whether the cluster uses an external store that this node doesn't have. */
    boolean isMissing(Setting place) {
        return isExternal(place) && !hasExternal(place);
    }

    /** Completes a client's call with the store's answer. */
    void askFor(Call call, StoreRequest request, long now) {
        ask(
                request,
                (answer, at) -> outputs.complete(
                        call.id(),
                        answer instanceof StoreAnswer.Failed failed
                                ? new Refusal.Unavailable(failed.reason(), RETRY_MILLIS)
                                : answer),
                now);
    }

    /** Asks the store at its present place. The asker may get its answer before this method returns. */
    public void ask(StoreRequest request, Asker asker, long now) {
        if (isMissing(request.place())) {
            asker.answered(
                    new StoreAnswer.Failed(false, "this node was started without the cluster's external store"), now);
        } else if (isExternal(request.place())) {
            askOutside(
                    request instanceof StoreRequest.Memory of
                            ? new StoreRequest.Memory(
                                    of.operations(),
                                    clock.estimate(now),
                                    !state().view().isActive(),
                                    state().level())
                            : request,
                    asker);
        } else {
            askLog(request, asker, now);
        }
    }

    /** Asks the external store, wherever the data is. */
    void askOutside(StoreRequest request, Asker asker) {
        outputs.add(new NodeEffect.CallStore(request, asker, incarnation));
    }

    /** Hands an external store's answer to its asker, unless the node was renumbered meanwhile. */
    public void answered(Input.Stored stored, long now) {
        if (stored.call().incarnation() != incarnation) {
            return;
        }
        Asker asker = stored.call().asker();
        if (stored.answer() instanceof StoreAnswer.FromServer from) {
            servers.answered(from.server(), state().view());
            asker.answered(new MemoryCommand.Executed(from.answers()), now);
            servers.next(state().view(), now).ifPresent(command -> proposer.housekeeping(command, false, now));
        } else {
            asker.answered(stored.answer(), now);
        }
    }

    /** Whether these answers of the external main memory can't be used yet: see {@link MemoryServers}. */
    boolean isTooEarly(List<MemoryAnswer> answers) {
        return servers.isTooEarly(answers, state().view());
    }

    /** Whether the external main memory may lack writes of this view: see {@link MemoryServers}. */
    boolean mustRenew() {
        return servers.mustRenew();
    }

    /**
     * Raises the view's epoch if the external store knows a higher one from an earlier cluster, because the store
     * refuses all epochs up to that. A slow node may merely be behind its own cluster, and would then answer each new
     * view with another one. So a linearizable read must bring it up to date first.
     */
    void passEpoch(long stored, long now) {
        if (stored > viewEpoch && stored > passedEpoch) {
            passedEpoch = stored;
            Asker caughtUp = (answer, at) -> {
                if (!(answer instanceof LockAnswer)) {
                    passedEpoch = 0;
                } else if (stored > viewEpoch) {
                    proposer.housekeeping(new ClusterCommand.PassEpoch(stored), false, at);
                }
            };
            reads.submit(
                            ANY_READ,
                            caughtUp,
                            now + MAX_RESENDS * options.limits().resendNanos(),
                            now)
                    .ifPresent(refusal -> caughtUp.answered(refusal, now));
        }
    }

    /** Asks the store in the log, wherever the data is. */
    void askLog(StoreRequest request, Asker asker, long now) {
        if (request instanceof StoreRequest.Queue of) {
            boolean isRead = state().queues().canRead(of.queue(), of.epoch(), of.operations(), clock.estimate(now));
            execute(new QueueCommand.Execute(of.queue(), of.epoch(), of.operations()), isRead, asker, now);
        } else if (request instanceof StoreRequest.Memory of) {
            boolean isRead = of.operations().get(0) instanceof MemoryOp.GetFenced;
            execute(new MemoryCommand(of.operations()), isRead, asker, now);
        } else if (request instanceof StoreRequest.QueueSizes of) {
            reads.submit(new QueueCommand.ListQueues(of.after(), of.limit()), asker, of.deadlineNanos(), now)
                    .ifPresent(refusal -> asker.answered(refusal, now));
        } else if (request instanceof StoreRequest.MemoryKeys of) {
            asker.answered(new Listed(namedKeys(of)), now);
        } else if (request instanceof StoreRequest.Upkeep of) {
            upkeep(of.step(), asker, now);
        } else {
            throw new InvariantViolation("no rule for " + request);
        }
    }

    /** Only a horizon needs the log. The survey is of this node's own state, which may be behind. */
    private void upkeep(MemoryUpkeep step, Asker asker, long now) {
        Asker survey = (answer, at) -> asker.answered(state().survey(step), at);
        if (step.horizon() == 0) {
            asker.answered(state().survey(step), now);
        } else {
            proposer.submit(new ForgetDead(step), new Purpose.StoreCall(survey), 0, now)
                    .ifPresent(refusal -> asker.answered(refusal, now));
        }
    }

    /** Proposes a command of this node's broker. The asker gets the log's answer, or a refusal. */
    void askLog(QueueCommand.Direct command, Asker asker, long now) {
        Asker restoring = (answer, at) -> asker.answered(AnswerBodies.restore(answer, command, state().queues()), at);
        proposer.submit(command, new Purpose.StoreCall(restoring), 0, now)
                .ifPresent(refusal -> asker.answered(refusal, now));
    }

    private void execute(CommandBody command, boolean isRead, Asker asker, long now) {
        if (!isRead) {
            propose(command, asker, now);
            return;
        }
        Asker reader = (answer, at) -> {
            if (answer instanceof Reads.FailedRead) {
                propose(command, asker, at);
            } else {
                asker.answered(fromLog(answer), at);
            }
        };
        // If clients' reads have used up the limit, the read goes through the log, which limits the askers itself.
        if (reads.submit(command, reader, now + MAX_RESENDS * options.limits().resendNanos(), now)
                .isPresent()) {
            propose(command, asker, now);
        }
    }

    /** A command that is too long is refused for good. Any other refusal is a failure, which the asker repeats. */
    private void propose(CommandBody command, Asker asker, long now) {
        Purpose purpose = new Purpose.StoreCall((answer, at) -> asker.answered(fromLog(answer), at));
        proposer.submit(command, purpose, 0, now)
                .ifPresent(refusal -> asker.answered(
                        refusal instanceof Refusal.BadRequest
                                ? refusal
                                : new StoreAnswer.Failed(false, refusal.detail()),
                        now));
    }

    /** Only a command whose answer the log has not kept may have had an effect without being executed here. */
    private Answer fromLog(Answer logged) {
        Answer answer = AnswerBodies.restore(logged, state().queues());
        return answer instanceof QueueReply.Executed || answer instanceof MemoryCommand.Executed
                ? answer
                : new StoreAnswer.Failed(answer.equals(AnswerTable.NOT_KEPT), answer.toString());
    }

    /** Returns a page of the keys in this node's own state; the last page ends those of named caches. */
    private MemoryStore.Page namedKeys(StoreRequest.MemoryKeys request) {
        MemoryStore.Page page = state().memory().keys(request.cursor(), request.limit());
        // The keys are in order, the cursor is the last of them, and those of named caches begin with a zero.
        return page.cursor().startsWith("\0") ? page : new MemoryStore.Page(page.keys(), "");
    }
}
