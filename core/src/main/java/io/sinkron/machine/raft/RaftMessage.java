package io.sinkron.machine.raft;

import io.sinkron.Bytes;
import io.sinkron.cluster.Configuration;
import io.sinkron.common.XxHash64;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Objects;

/**
 * The messages between the nodes of a group (Ongaro 2014, figures 3.1 and 5.3). Each may be lost, delayed, repeated and
 * overtaken. Immutable.
 *
 * <p>A <em>round</em> is the leader's monotonic send time in nanoseconds, made strictly increasing from turn to turn
 * and echoed in every answer. It tells when the answered message was sent, which a lease needs. It is never reused
 * within a term, so it also orders the answers.
 */
public sealed interface RaftMessage extends Message {
    /** Returns the sender's term; for {@link PreVoteRequest} the term that it would campaign in. */
    long term();

    @Override
    default Lane lane() {
        return Lane.CONTROL;
    }

    /**
     * Asks whether a vote would be granted. Changes nothing at the receiver (thesis, section 9.6).
     *
     * @param term the term the sender would campaign in: its own plus one
     * @param lastIndex the last index of its log
     * @param lastTerm the term of the entry there
     * @param round the question's number, unique among all starts of the sender; the answer echoes it
     */
    record PreVoteRequest(long term, long lastIndex, long lastTerm, long round) implements RaftMessage {}

    /**
     * Answers a {@link PreVoteRequest}.
     *
     * @param term the answering node's own term, so that a node left behind learns it
     * @param campaignTerm the request's term
     * @param granted whether it would vote
     * @param identity the answering node's identity
     * @param round the request's round
     * @param blank whether nothing was ever written to the answering node's disk, which therefore votes only to found a
     *     group
     * @param lastIndex the last index of the answering node's log
     * @param founders {@link Configuration#fingerprint} of the membership and the settings in force there
     * @param wallMillis the answering node's wall clock, 0 if it has none
     */
    record PreVoteResponse(
            long term,
            long campaignTerm,
            boolean granted,
            long identity,
            long round,
            boolean blank,
            long lastIndex,
            long founders,
            long wallMillis)
            implements RaftMessage {}

    /** The reason for a campaign. The codes are part of the wire format. */
    enum Campaign {
        /** After an election timeout. */
        REGULAR,
        /** The first leader of a group is elected, so empty disks are asked as well. */
        FOUNDING,
        /**
         * The leader has named this node as its successor and no longer leads, so promises to that leader don't count
         * (thesis, section 3.10).
         */
        TRANSFER
    }

    /**
     * Asks for a vote. Leaves its node only once the node's own vote for itself is durable.
     *
     * @param term the candidate's term
     * @param lastIndex the last index of its log
     * @param lastTerm the term of the entry there
     * @param campaign the reason for the campaign
     * @param receiver for {@link Campaign#FOUNDING} the identity in the receiver's answer to the pre-vote, so that a
     *     delayed request can't make a founder of a disk that replaces a lost one; else 0
     */
    record VoteRequest(long term, long lastIndex, long lastTerm, Campaign campaign, long receiver)
            implements RaftMessage {}

    /**
     * Answers a {@link VoteRequest}, once the term and the vote are durable.
     *
     * @param term the answering node's term; a vote counts only in this term
     * @param granted whether the vote was given
     * @param identity the answering node's identity; the vote belongs to this server, not to another disk of the same
     *     node
     * @param clusterMillis the cluster time as the answering node knows it, 0 if it has heard none since its start
     * @param promiseLeftNanos how long an earlier leader may still count on the answering node's promise; from message
     *     version 2 on
     * @param clusterAgeMillis the {@linkplain TimeEstimate#ageMillis age} of {@code clusterMillis}; from message version
     *     3 on
     */
    record VoteResponse(
            long term, boolean granted, long identity, long clusterMillis, long promiseLeftNanos, long clusterAgeMillis)
            implements RaftMessage {
        /** Creates the answer of a node whose time no leader has confirmed. */
        public VoteResponse(long term, boolean granted, long identity, long clusterMillis, long promiseLeftNanos) {
            this(term, granted, identity, clusterMillis, promiseLeftNanos, TimeEstimate.UNCONFIRMED);
        }

        /** Creates the answer of a node whose promises are over. */
        public VoteResponse(long term, boolean granted, long identity, long clusterMillis) {
            this(term, granted, identity, clusterMillis, 0);
        }

        /** Returns the same answer with another cluster time. */
        VoteResponse at(TimeEstimate time) {
            return new VoteResponse(term, granted, identity, time.millis(), promiseLeftNanos, time.ageMillis());
        }
    }

    /**
     * Carries entries to append, or none: then it is a heartbeat, a probe, or an update of the commit index.
     *
     * @param term the leader's term
     * @param round the round; answers echo it
     * @param prevIndex the index before the entries
     * @param prevTerm the term of the entry there
     * @param commitIndex the leader's commit index; the receiver may use it only up to
     *     {@code prevIndex + entries.size()}
     * @param entries the entries after {@code prevIndex}, in order without a gap
     */
    record AppendEntries(long term, long round, long prevIndex, long prevTerm, long commitIndex, List<LogEntry> entries)
            implements RaftMessage {
        /** Takes an immutable copy, unless the list is immutable already. */
        public AppendEntries {
            entries = List.copyOf(entries);
        }

        @Override
        public Lane lane() {
            return entries.isEmpty() ? Lane.CONTROL : Lane.DATA;
        }
    }

    /**
     * Tells a follower that waits for a lean entry ({@link Raft#proposeLean}) of its commit. It has no answer and
     * is no sign of life. It travels in the lane of the entries, so that it seldom overtakes them.
     *
     * @param term the leader's term
     * @param commitIndex the leader's commit index
     */
    record CommitNotice(long term, long commitIndex) implements RaftMessage {
        @Override
        public Lane lane() {
            return Lane.DATA;
        }
    }

    /**
     * Reports that the log agrees with the leader's up to an index.
     *
     * @param term the follower's term
     * @param round the answered message's round
     * @param verifiedIndex the last index that the answered message itself verified: previous index plus entries. Not
     *     the log's end
     * @param durableIndex how much of that is durable; only this counts for a commit
     * @param identity the follower's identity
     */
    record AppendAccepted(long term, long round, long verifiedIndex, long durableIndex, long identity)
            implements RaftMessage {}

    /**
     * Reports that the log lacks the entry before those sent, or that the message's term is old.
     *
     * @param term the follower's term
     * @param round the answered message's round
     * @param prevIndex the answered message's previous index
     * @param hintIndex the follower's last index, at or below {@code prevIndex}, whose term is at most the previous
     *     term sent; the logs can't agree after it
     * @param hintTerm the term there
     * @param identity the follower's identity
     */
    record AppendRejected(long term, long round, long prevIndex, long hintIndex, long hintTerm, long identity)
            implements RaftMessage {}

    /**
     * Carries a piece of a snapshot. An empty one at the end of the state asks for the follower's progress.
     *
     * @param term the leader's term
     * @param round the round; answers echo it
     * @param index the last index in the snapshot
     * @param snapshotTerm the term of the entry there
     * @param stampMillis the stamp of the entry there
     * @param config the group's membership there
     * @param sizeBytes the size of the whole state
     * @param offset the piece's first byte in the state
     * @param chunk the piece
     * @param checksum the piece's checksum ({@link io.sinkron.common.XxHash64}, seed 0); a damaged piece is not
     *     installed
     */
    record InstallSnapshot(
            long term,
            long round,
            long index,
            long snapshotTerm,
            long stampMillis,
            Bytes config,
            long sizeBytes,
            long offset,
            Bytes chunk,
            long checksum)
            implements RaftMessage {
        /** Rejects missing parts. */
        public InstallSnapshot {
            Objects.requireNonNull(config, "config");
            Objects.requireNonNull(chunk, "chunk");
        }

        /** Returns this message with the bytes of the piece, which are read when it is sent. */
        public InstallSnapshot with(Bytes piece) {
            return new InstallSnapshot(
                    term,
                    round,
                    index,
                    snapshotTerm,
                    stampMillis,
                    config,
                    sizeBytes,
                    offset,
                    piece,
                    XxHash64.hash(piece.array(), 0));
        }

        @Override
        public Lane lane() {
            return Lane.BULK;
        }
    }

    /**
     * Reports how much of a snapshot the follower has written. An {@link AppendAccepted} reports that the snapshot is
     * installed and durable.
     *
     * @param term the follower's term
     * @param round the answered piece's round
     * @param index the snapshot's index
     * @param offset the byte to continue from
     * @param identity the follower's identity
     * @param failure why the follower can't write the snapshot, for an operator; empty if it can
     */
    record InstallSnapshotResponse(long term, long round, long index, long offset, long identity, String failure)
            implements RaftMessage {
        /** Rejects missing parts. */
        public InstallSnapshotResponse {
            Objects.requireNonNull(failure, "failure");
        }
    }

    /**
     * Tells the receiver to campaign at once, because the leader transfers its leadership to it.
     *
     * @param term the leader's last term
     */
    record TimeoutNow(long term) implements RaftMessage {}

    /**
     * Asks the leader for the index that a read needs.
     *
     * @param term the asking node's term
     * @param asker the start of the asking node; the answer echoes it
     * @param id the request's number, unique within one start of a node; the answer echoes it
     */
    record ReadRequest(long term, long asker, long id) implements RaftMessage {}

    /**
     * Answers a {@link ReadRequest}, once a majority has confirmed, after the request came, that this node leads.
     *
     * @param term the answering node's term
     * @param asker the start in the request
     * @param id the number in the request
     * @param index the index that must be applied before the read, or {@link RaftEffects#REFUSED} if this node doesn't
     *     lead or can't accept more
     */
    record ReadResponse(long term, long asker, long id, long index) implements RaftMessage {}

    /**
     * Carries commands to the leader, which stamps and proposes them. Best effort: the origin sends unapplied commands
     * again, to the leader at that time; the command ids make repetitions harmless.
     *
     * @param commands the commands, encoded by {@code wire}
     */
    record Proposals(List<Bytes> commands) implements Message {
        /** Takes an immutable copy. */
        public Proposals {
            commands = List.copyOf(commands);
        }
    }
}
