package io.sinkron.machine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts Raft on real files, with a store that skips start numbers as it does in production. */
class DiskIdentityTest {
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final Configuration FOUNDERS = listing(Server.FOUNDER);
    private static final long FIRST_START = 15_000;
    private static final long LOST_DISK = 20_000;

    @TempDir
    private Path directory;

    /** After a skip, the second start has the number of the lost disk. */
    private LogStore store() throws IOException {
        return new FileLogStore(FileDisk.open(directory), FileLogOptions.ofSegmentBytes(1 << 20), FIRST_START)
                .skippingStarts((int) (LOST_DISK - FIRST_START - 1));
    }

    private static Configuration listing(long identity) {
        return of(List.of(new Server(N1, identity), Server.founder(N2)));
    }

    private static Configuration of(List<Server> voters) {
        return new Configuration(
                voters,
                List.of(),
                List.of(),
                List.of(),
                new TreeMap<>(),
                0,
                Bytes.EMPTY,
                Configuration.EMPTY.timeouts());
    }

    private static Optional<HardState> hardState(long identity) {
        return Optional.of(new HardState(3, Optional.of(N2), identity, 0));
    }

    private LogStore firstStart(LogEntry... entries) throws IOException {
        LogStore store = store();
        store.recover();
        store.append(new LogBatch(hardState(FIRST_START), 0, List.of(entries)));
        store.sync();
        return store;
    }

    private Raft restart(Configuration group) throws IOException {
        try (LogStore store = store()) {
            return new Raft(RaftOptions.DEFAULT, N1, group, store.recover(), new Random(1), 0);
        }
    }

    @Test
    void aCrashDuringARenumberingLeavesTheNewIdentity() throws IOException {
        long number;
        try (LogStore store = firstStart()) {
            number = store.outnumber(LOST_DISK);
        }
        assertEquals(new Server(N1, number), restart(FOUNDERS).server());
        try (LogStore store = store()) {
            assertEquals(hardState(number).orElseThrow(), store.recover().hardState());
        }
    }

    /** Otherwise the peers would take a directory and its copy for one process. */
    @Test
    void aDiskWithoutEntriesSkipsStarts() throws IOException {
        firstStart().close();
        try (LogStore store = store()) {
            assertEquals(LOST_DISK, store.recover().incarnation());
        }
    }

    @Test
    void ordinaryRestartsDoNotGiveADiskTheIdentityOfTheLostOne() throws IOException {
        firstStart().close();
        Configuration group = listing(LOST_DISK);
        for (int i = 0; i < 3; i++) {
            assertEquals(new Server(N1, FIRST_START), restart(group).server());
        }
    }

    /** An identity that ran ahead of the wall clock would be above that of the node's next disk. */
    @Test
    void aDiskThatIsCatchingUpSkipsStartsButKeepsItsIdentity() throws IOException {
        firstStart(new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY)).close();
        try (LogStore store = store()) {
            assertEquals(LOST_DISK, store.recover().incarnation());
        }
        assertEquals(new Server(N1, FIRST_START), restart(FOUNDERS).server());
    }

    @Test
    void aMembersDiskKeepsItsIdentity() throws IOException {
        try (LogStore store = firstStart(new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY))) {
            store.outnumber(LOST_DISK);
        }
        assertEquals(new Server(N1, FIRST_START), restart(listing(FIRST_START)).server());
    }

    @Test
    void aFoundersDiskKeepsItsIdentityBeforeItsFirstEntry() throws IOException {
        long founder = Server.founderIdentity(N1, FIRST_START);
        try (LogStore store = store()) {
            store.recover();
            store.append(new LogBatch(hardState(founder), 0, List.of()));
            store.outnumber(LOST_DISK);
        }
        assertEquals(new Server(N1, founder), restart(FOUNDERS).server());
    }

    /** The log of a node that has joined names it only in a later entry, which this disk hasn't received yet. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJoinedNodesNewDiskIsRenumberedBeforeItsLogNamesTheNode(boolean hasEntry) throws IOException {
        (hasEntry ? firstStart(new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY)) : firstStart()).close();
        long number = renumber(Configuration.EMPTY);
        assertTrue(number > LOST_DISK);
        assertEquals(new Server(N1, number), restart(Configuration.EMPTY).server());
    }

    @Test
    void aFoundersDiskKeepsItsIdentityWhenItIsStartedAsAJoiningNode() throws IOException {
        long founder = Server.founderIdentity(N1, FIRST_START);
        try (LogStore store = store()) {
            store.recover();
            store.append(new LogBatch(hardState(founder), 0, List.of()));
            store.sync();
        }
        renumber(Configuration.EMPTY);
        assertEquals(new Server(N1, founder), restart(FOUNDERS).server());
    }

    /** No other node can be elected without this vote if the removal has reached no other log. */
    @Test
    void aVoterKeepsItsIdentityWhileItsRemovalIsNotKnownToBeCommitted() throws IOException {
        firstStart(membership(1, listing(FIRST_START)), membership(2, of(List.of(Server.founder(N2)))))
                .close();
        renumber(Configuration.EMPTY);
        assertEquals(new Server(N1, FIRST_START), restart(Configuration.EMPTY).server());
    }

    private static LogEntry membership(long index, Configuration members) {
        return new LogEntry(index, 1, 0, LogEntry.Kind.CONFIG, ConfigurationFormat.encode(members));
    }

    /** Restarts the node, gives it a number above the lost disk's, and stores what Raft writes. Returns the number. */
    private long renumber(Configuration group) throws IOException {
        try (LogStore store = store()) {
            Raft raft = new Raft(RaftOptions.DEFAULT, N1, group, store.recover(), new Random(1), 0);
            long number = store.outnumber(LOST_DISK);
            raft.renumbered(number, 0);
            Optional<RaftEffects.Write> write = raft.effects().write();
            if (write.isPresent()) {
                store.append(write.get().batch());
                store.sync();
            }
            return number;
        }
    }

    @Test
    void raftRestoresTheIdentityOfAMemberWhoseEntriesAreNotStoredYet() throws IOException {
        firstStart().close();
        Configuration group = listing(FIRST_START);
        try (LogStore store = store()) {
            Raft raft = new Raft(RaftOptions.DEFAULT, N1, group, store.recover(), new Random(1), 0);
            raft.renumbered(store.outnumber(LOST_DISK), 0);
            store.append(raft.effects().write().orElseThrow().batch());
            store.sync();
        }
        assertEquals(new Server(N1, FIRST_START), restart(group).server());
    }

    @Test
    void aMembersAnswersDoNotWaitForTheRewriteOfItsIdentity() throws IOException {
        firstStart().close();
        Raft raft = restart(listing(FIRST_START));
        raft.renumbered(LOST_DISK + 1, 0);
        raft.receive(N2, FounderMessages.voteRequest(2, 0, 0), 0);

        RaftEffects effects = raft.effects();
        assertEquals(
                hardState(FIRST_START), effects.write().orElseThrow().batch().hardState());
        assertEquals(
                List.of(RaftMessage.VoteResponse.class),
                effects.messages().stream()
                        .map(sent -> sent.message().getClass())
                        .toList());
    }
}
