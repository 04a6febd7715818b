package io.sinkron.machine.raft;

import io.sinkron.NodeId;
import io.sinkron.machine.raft.RaftEffects.ReadDone;
import io.sinkron.machine.raft.RaftMessage.ReadRequest;
import io.sinkron.machine.raft.RaftMessage.ReadResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Linearizable reads without a log entry (ReadIndex: Ongaro 2014, section 6.4). A read may be served once this node has
 * applied an index that was committed when the read began. Only a leader knows such an index; a follower asks it.
 */
final class ReadIndex {
    private ReadIndex() {}

    /**
     * Reads at the leader (ReadIndex: Ongaro 2014, section 6.4). A read may be served at an index that was committed
     * when it came, once a majority has answered a message that was sent after that. Then no other node led at that
     * time or had committed more.
     *
     * <ol>
     * <li>No read is answered before an entry of the leader's own term is committed, because until then the leader
     *   doesn't know what is committed (etcd 7331).
     * <li>All reads that wait at the end of a turn share one round, whose number is never reused; an answer to an
     *   earlier round confirms nothing (etcd 20418).
     * <li>An answer to a later round confirms as well, so a lost message only costs time.
     * </ol>
     *
     * <p>Bounded; exists during one leadership. Single-threaded.
     */
    static final class LeaderReads {
        private final RaftState state;
        private final Replication replication;
        private final List<ReadDone> done;
        private final List<ReadOrigin> waiting = new ArrayList<>();
        private final ArrayDeque<Round> asked = new ArrayDeque<>();
        private int pending;

        /** The node that reads: a follower, by its request, or this node. */
        private record ReadOrigin(Optional<NodeId> node, long start, long id) {}

        private record Round(long round, long index, List<ReadOrigin> askers) {}

        LeaderReads(RaftState state, Replication replication, List<ReadDone> done) {
            this.state = state;
            this.replication = replication;
            this.done = done;
        }

        /** Takes a read of this node. */
        void read(long id) {
            add(new ReadOrigin(Optional.empty(), 0, id));
        }

        /** Takes a read of a follower. */
        void requested(NodeId from, long start, long id) {
            add(new ReadOrigin(Optional.of(from), start, id));
        }

        private void add(ReadOrigin asker) {
            if (pending >= state.options().maxPendingReads()) {
                answer(asker, RaftEffects.REFUSED);
                return;
            }
            pending++;
            waiting.add(asker);
            replication.requestFill();
        }

        /**
         * Call before the turn's messages are formed. These messages will confirm the waiting reads; with a trusted
         * lease, the reads are answered at once.
         */
        void beginRound(long round, boolean isLeaseTrusted) {
            // planted: raft-14a
            if (waiting.isEmpty() || state.commitIndex() < replication.firstIndex()) {
                return;
            }
            Round all = new Round(isLeaseTrusted ? Long.MIN_VALUE : round, state.commitIndex(), List.copyOf(waiting));
            waiting.forEach(asker -> asker.node.ifPresent(node -> replication.awaitedBy(node, all.index)));
            waiting.clear();
            if (isLeaseTrusted) {
                finish(all);
                return;
            }
            asked.add(all);
            replication.requestAnswers();
        }

        /** Answers the reads that the received answers confirm. */
        void confirm() {
            // planted: own-17
            while (!asked.isEmpty() && replication.isConfirmed(asked.getFirst().round)) {
                finish(asked.poll());
            }
        }

        private void finish(Round round) {
            pending -= round.askers.size();
            round.askers.forEach(asker -> answer(asker, round.index));
        }

        /** Refuses all waiting reads, because the leadership is over; their origins must ask the next leader. */
        void refuseAll() {
            for (Round round : asked) {
                round.askers.forEach(asker -> answer(asker, RaftEffects.REFUSED));
            }
            waiting.forEach(asker -> answer(asker, RaftEffects.REFUSED));
            asked.clear();
            waiting.clear();
            pending = 0;
        }

        private void answer(ReadOrigin asker, long index) {
            if (asker.node.isEmpty()) {
                done.add(new ReadDone(asker.id, index));
            } else {
                state.send(asker.node.get(), new ReadResponse(state.term(), asker.start, asker.id, index));
            }
        }
    }

    /**
     * Reads at a node that doesn't lead. It asks the leader for the index, with one question for all reads of a turn,
     * and serves the reads itself. A question is given up after the longest election timeout without an answer, or when
     * the leader changes. Single-threaded.
     */
    static final class FollowerReads {
        private final RaftState state;
        private final long start;
        private final List<ReadDone> done;
        private final List<Long> waiting = new ArrayList<>();
        private final Map<Long, Question> open = new LinkedHashMap<>();
        private long nextQuestion = 1;
        private int pending;

        private record Question(long askedAt, List<Long> reads) {}

        /**
         * @param start the number of this start of the node; answers to questions of an earlier start must not count
         */
        FollowerReads(RaftState state, long start, List<ReadDone> done) {
            this.state = state;
            this.start = start;
            this.done = done;
        }

        void read(long id) {
            if (state.leader().isEmpty() || pending >= state.options().maxPendingReads()) {
                done.add(new ReadDone(id, RaftEffects.REFUSED));
                return;
            }
            pending++;
            waiting.add(id);
        }

        boolean hasQuestion() {
            return !waiting.isEmpty();
        }

        /** Sends the turn's question. */
        void ask() {
            if (waiting.isEmpty()) {
                return;
            }
            if (state.leader().isEmpty() || state.isLeader()) {
                refuseAll();
                return;
            }
            NodeId leader = state.leader().get();
            long question = nextQuestion++;
            open.put(question, new Question(state.now(), List.copyOf(waiting)));
            waiting.clear();
            state.send(leader, new ReadRequest(state.term(), start, question));
        }

        void answered(ReadResponse answer) {
            // planted: own-16
            Question question = answer.asker() == start ? open.remove(answer.id()) : null;
            if (question != null) {
                finish(question.reads, answer.index());
            }
        }

        /** Gives up questions that have had no answer for too long. */
        void tick() {
            Iterator<Question> each = open.values().iterator();
            while (each.hasNext()) {
                Question oldest = each.next();
                if (state.now() - oldest.askedAt < state.options().electionTimeoutMaxNanos()) {
                    return;
                }
                each.remove();
                finish(oldest.reads, RaftEffects.REFUSED);
            }
        }

        /** Refuses all reads, because the term or the leader has changed. */
        void refuseAll() {
            open.values().forEach(question -> finish(question.reads, RaftEffects.REFUSED));
            open.clear();
            finish(waiting, RaftEffects.REFUSED);
            waiting.clear();
        }

        private void finish(List<Long> reads, long index) {
            pending -= reads.size();
            reads.forEach(id -> done.add(new ReadDone(id, index)));
        }
    }
}
