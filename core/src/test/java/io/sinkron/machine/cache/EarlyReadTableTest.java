package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheMessage.BusRd;
import io.sinkron.machine.cache.CacheMessage.BusRdX;
import io.sinkron.machine.cache.CacheMessage.BusUpgr;
import io.sinkron.machine.cache.CacheMessage.GrantAck;
import io.sinkron.machine.cache.CacheMessage.SnoopResponse;
import io.sinkron.machine.cache.CacheMessage.WriteBack;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryValue;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares each cell of the table of early reads in docs/internals/cache.md with a home of an external store. */
class EarlyReadTableTest {
    private static final NodeId READER = NodeId.of("n2");
    private static final NodeId OTHER = NodeId.of("n3");
    private static final MemoryValue DIRTY = new MemoryValue(9, false, Bytes.utf8("dirty"), 0, List.of());
    private static final MemoryValue STORED = new MemoryValue(4, false, Bytes.utf8("stored"), 0, List.of());

    private final Replica home = new Replica(NodeId.of("n1"));

    /** The number of the home's last read of main memory. */
    private long read;

    EarlyReadTableTest() {
        View view = new View(
                1,
                Stream.of("n1", "n2", "n3")
                        .map(id -> new Member(NodeId.of(id), 1, 1))
                        .toList());
        home.useExternalMemory();
        home.take(new Replica.Active(view, Replica.FixedPlacement.of(view, home.id)));
    }

    static Stream<Arguments> cells() throws IOException {
        List<List<String>> rows = Files.readAllLines(TransitionTableTest.document()).stream()
                .dropWhile(line -> !line.startsWith("| early read |"))
                .takeWhile(line -> !line.isEmpty())
                .map(line ->
                        Arrays.stream(line.split("\\|", -1)).map(String::trim).toList())
                .toList();
        List<Arguments> cells = new ArrayList<>();
        for (List<String> row : rows.subList(2, rows.size())) {
            for (int i = 2; i < row.size() - 1; i++) {
                cells.add(Arguments.of(row.get(1), rows.get(0).get(i), row.get(i)));
            }
        }
        assertEquals(4 * 5, cells.size(), "the table has four states and five events");
        return cells.stream();
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("cells")
    void followsTheTransitionTable(String state, String event, String wanted) {
        assertEquals("Snoop, GetFenced", from(READER, new BusRd(1, Replica.KEY, 5)));
        if (state.contains("done")) {
            happen("value is read");
        }
        if (state.contains("void")) {
            happen("data is stored");
        }
        if (state.startsWith("Fetch")) {
            happen("last answer to the snoop");
        }
        assertEquals(state, state());

        String done = happen(event);
        assertEquals(wanted, state().equals(state) ? done : (done + " → " + state()).trim());
    }

    @Test
    void aLineWithAKnownOwnerIsNotReadEarly() {
        readLine(false);
        assertEquals("Snoop", from(OTHER, new BusRd(1, Replica.KEY, 6)));
    }

    @Test
    void aWriteReadsEarlyOnlyIfTheOwnerHasWrittenBack() {
        readLine(false);
        assertEquals("Snoop", from(OTHER, new BusRdX(1, Replica.KEY, 6)));
        from(READER, new SnoopResponse(1, Replica.KEY, 2, false, Optional.empty(), false));
        assertEquals("Grant", happen("value is read"));
        from(OTHER, new GrantAck(1, Replica.KEY, 2, true));
        happen("data is stored");

        assertEquals("Snoop, GetFenced", from(READER, new BusRdX(1, Replica.KEY, 7)));
        happen("data is stored");
        assertEquals("Snoop, read void", state(), "the owner may have written again");
    }

    @Test
    void anUpgradeInPlaceReadsNothing() {
        readLine(true);
        assertEquals("Snoop", from(READER, new BusUpgr(1, Replica.KEY, 6)));
    }

    @Test
    void aWriteOfASharedLineWithoutACopyReadsEarly() {
        readLine(true);
        assertEquals("Snoop, GetFenced", from(READER, new BusRdX(1, Replica.KEY, 6)));
    }

    @Test
    void anEarlyReadThatAnswersAfterTheGrantIsIgnored() {
        from(READER, new BusRd(1, Replica.KEY, 5));
        assertEquals("Grant", from(OTHER, new SnoopResponse(1, Replica.KEY, 1, true, Optional.of(DIRTY), true)));
        assertEquals("", happen("value is read"));
    }

    /** Runs a whole read, after which the other node shares the line or not. */
    private void readLine(boolean isShared) {
        from(READER, new BusRd(1, Replica.KEY, 5));
        happen("value is read");
        assertEquals("Grant", from(OTHER, new SnoopResponse(1, Replica.KEY, 1, isShared, Optional.empty(), false)));
        from(READER, new GrantAck(1, Replica.KEY, 1, true));
    }

    private String happen(String event) {
        return switch (event) {
            case "last answer to the snoop" ->
                from(OTHER, new SnoopResponse(1, Replica.KEY, 1, false, Optional.empty(), false));
            case "data is stored" -> {
                List<CacheEffect> effects = home.take(new Replica.Deliver(OTHER, new WriteBack(1, Replica.KEY, DIRTY)));
                yield take(new Replica.Answered(
                        Replica.operations(effects).get(0).operation(), new MemoryAnswer.Stored(9)));
            }
            case "value is read" -> take(new Replica.Answered(read, new MemoryAnswer.Fetched(STORED)));
            case "value can't be read" -> take(new Replica.Failed(read));
            case "time-out" -> take(new Replica.Timeout());
            default -> throw new IllegalArgumentException(event);
        };
    }

    private String from(NodeId node, CacheMessage message) {
        return take(new Replica.Deliver(node, message));
    }

    private String take(Replica.Event event) {
        List<CacheEffect> effects = home.take(event);
        for (CacheEffect.Memory operation : Replica.operations(effects)) {
            read = operation.mayReadReplica() ? operation.operation() : read;
        }
        return HomeTransitionTableTest.text(effects);
    }

    private String state() {
        HomeController.Transaction current = home.transaction();
        return switch (current.phase) {
            case GRANT -> "Grant";
            case FETCH -> current.read == HomeController.Read.VOID ? "Fetch, read void" : "Fetch";
            case SNOOP ->
                switch (current.read) {
                    case OPEN -> "Snoop, read open";
                    case VOID -> "Snoop, read void";
                    case NONE -> current.earlyValue == null ? "Snoop" : "Snoop, read done";
                };
        };
    }
}
