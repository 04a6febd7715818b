package io.sinkron.machine.raft;

import static io.sinkron.machine.raft.RaftScenario.entries;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Role;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.raft.Follower.SnapshotAssembly;
import io.sinkron.machine.raft.Progress.SnapshotTransfer;
import io.sinkron.machine.raft.RaftEffects.SnapshotRefusal;
import io.sinkron.machine.raft.RaftMessage.AppendAccepted;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.machine.raft.RaftMessage.AppendRejected;
import io.sinkron.machine.raft.RaftMessage.InstallSnapshot;
import io.sinkron.machine.raft.RaftMessage.InstallSnapshotResponse;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.spi.MemorySnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compaction, transfer and installation of snapshots. The numbers refer to the scenario catalogue in
 * {@code target/catalogues/raft.md}.
 */
class SnapshotTest {
    /** Pieces of four bytes, two ahead, and no tail behind a snapshot. */
    private static final RaftOptions TINY = RaftScenario.OPTIONS.withSnapshots(4, 2, 0, 0);

    private static InstallSnapshot piece(long term, long index, long snapshotTerm, String state, int offset, int end) {
        byte[] bytes = Bytes.utf8(state).array();
        return FounderMessages.installSnapshot(
                term,
                0,
                index,
                snapshotTerm,
                7,
                Bytes.EMPTY,
                bytes.length,
                offset,
                Bytes.wrap(java.util.Arrays.copyOfRange(bytes, offset, end)));
    }

    private static InstallSnapshot next(SnapshotTransfer transfer, long round) {
        return transfer.next(RaftScenario.id(3), TINY, 1, round, 0).message();
    }

    /** Makes node 1 the leader of a log with ten compacted commands that node 3 has never received. */
    private static RaftScenario slowFollower(RaftOptions options) {
        RaftScenario s = RaftScenario.used(3, options).isolate(3).elect(1);
        for (int i = 0; i < 10; i++) {
            s.propose(1, "c" + i);
            s.stabilise();
        }
        return s.compact(1).expectCommit(1, 11);
    }

    @Test
    void S02_a_follower_behind_the_compacted_log_gets_the_snapshot_and_then_the_entries() {
        RaftScenario s = slowFollower(TINY).heal();
        s.propose(1, "after");
        s.run(600).expectCommit(3, 12);
        assertEquals(1, s.node(3).installs());
        assertEquals(s.node(1).stateHash(), s.node(3).stateHash());
        assertEquals(11, s.raft(3).snapshotIndex());
        assertEquals(1, s.raft(3).lastIndex() - s.raft(3).snapshotIndex());
    }

    @Test
    void S02_an_empty_probe_at_the_beginning_matches_nothing() {
        RaftScenario s = slowFollower(TINY).heal();
        s.receive(1, 3, FounderMessages.appendAccepted(1, s.now(1), 0, 0));
        assertTrue(s.underWay(1, 3, AppendEntries.class).isEmpty());
        s.run(600).expectCommit(3, 11);
    }

    @Test
    void S03_no_entries_are_sent_during_a_snapshot_and_no_snapshot_to_a_silent_node() {
        RaftScenario s = slowFollower(TINY).heal();
        for (int i = 0; i < 20; i++) {
            s.pass(100).tick(1).tick(2);
            assertTrue(s.underWay(1, 3, InstallSnapshot.class).isEmpty(), "node 3 has not answered yet");
            s.dropTo(3).stabilise();
        }
        while (s.underWay(1, 3, InstallSnapshot.class).isEmpty()) {
            if (s.isQuiet()) {
                s.pass(100).tickAll();
            }
            s.deliverNext();
        }
        s.propose(1, "meanwhile");
        assertTrue(s.underWay(1, 3, AppendEntries.class).stream()
                .allMatch(append -> append.entries().isEmpty()));
    }

    @Test
    void S04_an_acknowledgement_that_makes_the_snapshot_needless_resumes_the_stream() {
        RaftScenario s = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        s.dropAll()
                .receive(
                        3,
                        1,
                        new AppendEntries(
                                2, s.now(1), 0, 0, 0, s.node(2).written.entries()));
        s.run(400).expectCommit(3, 11);
        assertEquals(0, s.node(3).installs());
    }

    @Test
    void S07_a_snapshot_that_agrees_with_the_log_keeps_all_that_follows_and_needs_no_transfer() {
        RaftScenario s = RaftScenario.withLogs("1 1 1 1", "1", "1");
        s.receive(1, 2, piece(1, 2, 1, "2:0", 0, 1)).expectLog(1, "1 1 1 1").expectCommit(1, 2);
        assertEquals(2, s.take(1, 2, AppendAccepted.class).durableIndex());
        assertTrue(s.underWay(1, 2, InstallSnapshotResponse.class).isEmpty());
        assertEquals(0, s.node(1).installs());
        s.receive(1, 2, piece(1, 1, 1, "1:0", 0, 3)).expectLog(1, "1 1 1 1").expectCommit(1, 2);
        assertEquals(1, s.take(1, 2, AppendAccepted.class).durableIndex());
    }

    @Test
    void S12_a_piece_of_an_old_term_is_refused_with_the_new_one() {
        RaftScenario s = RaftScenario.withLogs("1 @5", "1", "1").receive(1, 2, piece(4, 9, 4, "9:0", 0, 3));
        assertEquals(5, s.take(1, 2, AppendRejected.class).term());
        s.expectLog(1, "1").expectCommit(1, 0);
    }

    @Test
    void S14_the_next_leader_restarts_a_transfer_of_a_crashed_one() {
        RaftScenario s = slowFollower(TINY).compact(2).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        s.deliverNext().crash(1).dropAll().lapse().campaign(2).stabilise();
        s.expectRole(2, Role.LEADER).run(1000).expectCommit(3, s.raft(2).commitIndex());
        assertEquals(s.node(2).stateHash(), s.node(3).stateHash());
    }

    @Test
    void S17_a_follower_within_the_kept_tail_needs_no_snapshot() {
        RaftScenario s = slowFollower(RaftScenario.OPTIONS.withSnapshots(4, 2, 20, 1 << 20))
                .heal()
                .run(500);
        s.expectCommit(3, 11);
        assertEquals(0, s.node(3).installs());
    }

    @Test
    void S17_the_kept_tail_is_bounded_in_entries_and_in_bytes() {
        RaftScenario byEntries = slowFollower(RaftScenario.OPTIONS.withSnapshots(4, 2, 3, 1 << 20));
        assertEquals(3, byEntries.node(1).durable.entries().size());
        RaftScenario byBytes = slowFollower(RaftScenario.OPTIONS.withSnapshots(4, 2, 100, 140));
        assertEquals(2, byBytes.node(1).durable.entries().size());
        assertEquals(0, byBytes.raft(1).logBytes(), "the tail doesn't count as log since the snapshot");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 5})
    void S19_lost_pieces_and_lost_answers_are_made_up_for(int every) {
        RaftScenario s = slowFollower(TINY).heal();
        int n = 0;
        for (int step = 0; step < 4000 && s.raft(3).commitIndex() < 11; step++) {
            if (s.isQuiet()) {
                s.pass(50).tickAll();
            } else if (++n % (every + 1) == 0) {
                s.dropNextBetween(1, 3);
            } else {
                s.deliverNext();
            }
        }
        s.run(400).expectCommit(3, 11);
        assertEquals(s.node(1).stateHash(), s.node(3).stateHash());
    }

    @Test
    void S19_a_transfer_continues_at_the_followers_offset_and_from_the_start_after_a_restart() {
        RaftScenario s = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        InstallSnapshot first = s.take(1, 3, InstallSnapshot.class);
        s.dropAll().receive(3, 1, first).stabilise().run(1000);
        assertTrue(s.raft(3).commitIndex() == 11, "went on");
        RaftScenario restarted = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        first = restarted.take(1, 3, InstallSnapshot.class);
        restarted
                .dropAll()
                .receive(3, 1, first)
                .deliverNext()
                .dropAll()
                .crash(3)
                .restart(3)
                .run(600);
        restarted.expectCommit(3, 11);
    }

    @Test
    void S19_the_leader_continues_at_the_followers_offset_forwards_and_backwards() {
        SnapshotTransfer transfer = new SnapshotTransfer(
                new io.sinkron.spi.StoredSnapshot(4, 1, 0, Bytes.EMPTY, MemorySnapshot.of(Bytes.utf8("123456789"))),
                TINY,
                0,
                0);
        assertEquals(0, next(transfer, 1).offset());
        assertEquals(4, next(transfer, 2).offset());
        transfer.answered(4, 1, 0);
        transfer.answered(8, 2, 0);
        transfer.answered(0, 3, 0);
        assertEquals(0, next(transfer, 4).offset());
        transfer.answered(8, 2, 0);
        assertEquals(4, next(transfer, 5).offset(), "an older answer is ignored");
    }

    @Test
    void a_follower_whose_disk_is_full_reports_it_and_gets_the_latest_snapshot_later() {
        RaftScenario s = slowFollower(TINY).heal();
        s.node(3).fillDisk(true);
        s.run(400).expectCommit(3, 0);
        List<SnapshotRefusal> refusals = s.node(3).refusals;
        long bytes = s.node(1).durable.snapshot().orElseThrow().state().size();
        assertEquals(new SnapshotRefusal(RaftScenario.id(3), 11, bytes, "No space left on device"), refusals.get(0));
        assertEquals(refusals, s.node(1).refusals);
        assertTrue(
                refusals.size() <= 1 + s.now(1) / 5_000_000_000L,
                "the leader pauses before it sends another snapshot: " + refusals);
        s.propose(1, "meanwhile");
        s.stabilise().compact(1).node(3).fillDisk(false);
        s.run(6_000).expectCommit(3, 12);
        assertEquals(1, s.node(3).installs());
        assertEquals(s.node(1).stateHash(), s.node(3).stateHash());
    }

    /** An open snapshot keeps the files of its backlog on the leader's disk. */
    @Test
    void a_transfer_to_a_follower_that_stays_silent_is_given_up() {
        RaftScenario s = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        s.dropAll().isolate(3).propose(1, "more");
        s.stabilise().compact(1).run(60_000).heal();
        s.runUntilUnderWay(1, 3, InstallSnapshot.class);
        assertEquals(12, s.underWay(1, 3, InstallSnapshot.class).getFirst().index());
        s.run(1_000).expectCommit(3, 12);
    }

    @Test
    void S20_no_more_pieces_than_the_window_are_under_way() {
        RaftScenario s = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        List<InstallSnapshot> pieces = s.underWay(1, 3, InstallSnapshot.class);
        assertEquals(
                List.of(0L, 4L), pieces.stream().map(InstallSnapshot::offset).toList());
        assertTrue(pieces.stream().allMatch(each -> each.chunk().size() == 4));
    }

    @Test
    void S25_a_follower_with_a_conflict_at_the_snapshots_index_converges_at_once() {
        RaftScenario s = RaftScenario.withLogs("1 2 2 2 2", "1", "1");
        String state = "3:12345";
        s.receive(1, 2, piece(3, 3, 3, state, 0, 4)).receive(1, 2, piece(3, 3, 3, state, 4, 7));
        s.expectLog(1, "").expectCommit(1, 3);
        assertEquals(3, s.raft(1).lastIndex());
        assertEquals(3, s.take(1, 2, AppendAccepted.class).durableIndex());
        assertEquals(7, s.raft(1).lastStampMillis());
        s.receive(1, 2, new AppendEntries(3, 0, 3, 3, 4, entries(4, 3)))
                .expectLog(1, "3")
                .expectCommit(1, 4);
    }

    @Test
    void an_installed_snapshot_is_acknowledged_only_once_it_is_durable() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1").holdStorage(1).receive(1, 2, piece(1, 5, 1, "5:0", 0, 3));
        assertEquals(3, s.take(1, 2, InstallSnapshotResponse.class).offset());
        s.receive(1, 2, new AppendEntries(1, 0, 5, 1, 5, List.of()));
        assertEquals(
                FounderMessages.appendAccepted(1, 0, 5, 0),
                s.take(1, 2, AppendAccepted.class),
                "verified, nothing durable");
        s.crash(1).restart(1).expectCommit(1, 0).expectLog(1, "1");
    }

    @Test
    void a_late_snapshot_older_than_an_installed_one_is_ignored() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1").receive(1, 2, piece(2, 9, 2, "9:0", 0, 3));
        s.receive(1, 2, piece(2, 5, 1, "5:0", 0, 3)).expectCommit(1, 9);
        assertEquals(1, s.node(1).installs());
        assertEquals(9, s.raft(1).snapshotIndex());
        assertEquals(9, s.take(1, 2, AppendAccepted.class).durableIndex());
        assertEquals(5, s.take(1, 2, AppendAccepted.class).durableIndex());
    }

    @Test
    void S14_pieces_of_two_leaders_are_never_combined() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1").receive(1, 2, piece(2, 9, 1, "9:77", 0, 3));
        s.lapse()
                .campaign(1)
                .receive(1, 3, FounderMessages.preVoteResponse(2, 3, true))
                .expectRole(1, Role.CANDIDATE);
        s.dropAll().receive(1, 3, piece(3, 9, 1, "9:88", 3, 4)).expectCommit(1, 0);
        assertEquals(0, s.take(1, 3, InstallSnapshotResponse.class).offset(), "the transfer starts again");
        s.receive(1, 3, piece(3, 9, 1, "9:88", 0, 4)).expectCommit(1, 9);
        assertEquals(88, s.node(1).stateHash());
    }

    @Test
    void entries_that_arrive_right_after_a_snapshot_are_written_after_it() {
        RaftScenario s = RaftScenario.withLogs("1 2 2", "1", "1");
        Raft raft = s.raft(1);
        raft.receive(RaftScenario.id(2), piece(3, 5, 3, "5:0", 0, 3), s.now(1));
        s.node(1).takeEffects();
        s.node(1).hearSnapshotThread(0);
        raft.receive(RaftScenario.id(2), new AppendEntries(3, 0, 5, 3, 6, entries(6, 3)), s.now(1));
        s.tick(1).expectLog(1, "3").expectCommit(1, 6);
        assertEquals(6, s.node(1).durable.lastIndex());
        assertEquals(5, s.node(1).durable.snapshotIndex());
    }

    @Test
    void a_compaction_that_overtakes_a_transfer_is_followed_by_the_next_snapshot() {
        RaftScenario s = slowFollower(TINY).heal().runUntilUnderWay(1, 3, InstallSnapshot.class);
        s.propose(1, "more");
        s.compact(2).stabiliseBetween(1, 2).compact(1).run(1000).expectCommit(3, 12);
    }

    @Test
    void an_own_snapshot_that_is_older_or_ahead_of_the_applied_index_is_dropped() {
        RaftScenario s = slowFollower(TINY);
        s.raft(1).compact(11, MemorySnapshot.of(Bytes.utf8("again")), s.now(1));
        s.raft(1).compact(3, MemorySnapshot.of(Bytes.utf8("older")), s.now(1));
        RaftEffects.Write write = s.raft(1).effects().write().orElseThrow();
        assertEquals(Optional.empty(), write.snapshot());
        assertEquals(2, write.unused().size(), "both are dropped");
        assertFalse(s.raft(1).hasEffects());
        assertThrows(InvariantViolation.class, () -> s.raft(1).compact(12, MemorySnapshot.of(Bytes.EMPTY), s.now(1)));
    }

    @Test
    void a_piece_beyond_the_announced_end_is_ignored() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1");
        Bytes four = Bytes.utf8("abcd");
        s.receive(1, 2, FounderMessages.installSnapshot(1, 0, 9, 1, 0, Bytes.EMPTY, 2, 0, four));
        assertEquals(0, s.take(1, 2, InstallSnapshotResponse.class).offset());
        s.expectCommit(1, 0);
    }

    @Test
    void a_snapshot_has_its_voters_and_they_replace_the_founders() {
        RaftScenario s = slowFollower(TINY);
        List<io.sinkron.NodeId> voters = List.of(RaftScenario.id(1), RaftScenario.id(2), RaftScenario.id(3));
        Bytes config = s.node(1).durable.snapshot().orElseThrow().config();
        assertEquals(voters, ConfigurationFormat.decode(config).votingNodes());
        Raft other = new Raft(
                TINY,
                RaftScenario.id(1),
                Configuration.founding(voters.subList(0, 2), Map.of()),
                s.node(1).durable.recovered(1),
                new java.util.Random(1),
                0);
        assertEquals(voters, other.configuration().votingNodes());
    }

    @Test
    void an_empty_state_is_transferred() {
        SnapshotTransfer transfer = new SnapshotTransfer(
                new io.sinkron.spi.StoredSnapshot(4, 1, 0, Bytes.EMPTY, MemorySnapshot.of()), TINY, 0, 0);
        assertTrue(transfer.canSend(TINY));
        InstallSnapshot only = next(transfer, 1);
        assertFalse(transfer.canSend(TINY));
        assertEquals(
                List.of(new SnapshotStep.Finish(1, 4, 1, 0, Bytes.EMPTY)),
                new SnapshotAssembly(1, RaftScenario.id(1), only).add(only));
        transfer.answered(0, 1, 0);
        assertTrue(transfer.isDelivered());
    }

    @Test
    void a_follower_takes_sixteen_unwritten_pieces_of_any_size() {
        String state = "x".repeat(17_000);
        List<InstallSnapshot> pieces = IntStream.range(0, 17)
                .mapToObj(i -> piece(1, 9, 1, state, 1_000 * i, 1_000 * (i + 1)))
                .toList();
        SnapshotAssembly assembly = new SnapshotAssembly(1, RaftScenario.id(1), pieces.getFirst());
        pieces.subList(0, 16)
                .forEach(piece -> assertEquals(1, assembly.add(piece).size()));
        assertEquals(List.of(), assembly.add(pieces.getLast()));
        assembly.written(1_000);
        assertInstanceOf(
                SnapshotStep.Finish.class, assembly.add(pieces.getLast()).getLast());
    }

    @Test
    void S13_a_snapshot_has_the_index_of_its_state_even_if_more_is_applied_by_then() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1").elect(1);
        for (String command : List.of("a", "b", "c")) {
            s.propose(1, command);
        }
        s.stabilise().expectCommit(1, 5);
        s.raft(1).compact(1, MemorySnapshot.of(Bytes.utf8("state at 1")), s.now(1));
        s.pass(100).tick(1).stabilise();
        var snapshot = s.node(1).durable.snapshot().orElseThrow();
        assertEquals(1, snapshot.index());
        assertEquals(1, snapshot.term());
        s.expectCommit(1, 5).expectLog(1, "1 2 2 2 2");
    }

    @Test
    void a_corrupted_piece_is_refused() {
        RaftScenario s = RaftScenario.withLogs("1", "1", "1");
        InstallSnapshot whole = piece(1, 9, 1, "9:77", 0, 4);
        InstallSnapshot changed = new InstallSnapshot(
                whole.term(),
                whole.round(),
                whole.index(),
                whole.snapshotTerm(),
                whole.stampMillis(),
                whole.config(),
                whole.sizeBytes(),
                whole.offset(),
                Bytes.utf8("9:79"),
                whole.checksum());
        s.receive(1, 2, changed).expectCommit(1, 0);
        assertEquals(0, s.node(1).installs());
        s.receive(1, 2, whole).expectCommit(1, 9);
        assertEquals(1, s.node(1).installs());
    }
}
