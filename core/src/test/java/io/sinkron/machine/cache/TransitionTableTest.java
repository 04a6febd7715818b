package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheMessage.BackupAck;
import io.sinkron.machine.cache.CacheMessage.Grant;
import io.sinkron.machine.cache.CacheMessage.GrantAck;
import io.sinkron.machine.cache.CacheMessage.Permission;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.CacheMessage.SnoopResponse;
import io.sinkron.machine.cache.CacheMessage.WriteBackAck;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.Replica.Called;
import io.sinkron.machine.cache.Replica.Deliver;
import io.sinkron.spi.MemoryValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares each cell of the table in docs/internals/cache.md with the machine: a cache in each state receives each
 * event.
 */
class TransitionTableTest {
    private static final NodeId HOME = NodeId.of("n1");
    private static final View VIEW = new View(
            1,
            Stream.of("n1", "n2", "n3")
                    .map(id -> new Member(NodeId.of(id), 1, 1))
                    .toList());
    private static final MemoryValue OLD = new MemoryValue(5, false, Bytes.utf8("old"), 0, List.of());

    static Stream<Arguments> cells() throws IOException {
        return cells("| state | load ", 9, 11);
    }

    static Stream<Arguments> cellsOfHeldLines() throws IOException {
        return cells("| held | load ", 4, 9);
    }

    static Stream<Arguments> cells(String header, int states, int kinds) throws IOException {
        List<String> lines = Files.readAllLines(document());
        List<String> events = List.of();
        List<Arguments> cells = new ArrayList<>();
        for (String line : lines) {
            List<String> row =
                    Arrays.stream(line.split("\\|", -1)).map(String::trim).toList();
            if (line.startsWith(header)) {
                events = row;
            } else if (!events.isEmpty() && line.isEmpty()) {
                break;
            } else if (!events.isEmpty() && !line.startsWith("|---")) {
                for (int i = 2; i < row.size() - 1; i++) {
                    cells.add(Arguments.of(row.get(1), events.get(i), row.get(i)));
                }
            }
        }
        assertEquals(states * kinds, cells.size(), () -> "cells of the table of docs/internals/cache.md: " + header);
        return cells.stream();
    }

    /** The tests run in the module's folder or above it. */
    static Path document() {
        Path here = Path.of("").toAbsolutePath();
        Path above = here.resolveSibling("docs").resolve("internals/cache.md");
        return Files.exists(above) ? above : here.resolve("docs/internals/cache.md");
    }

    // covers cache P6
    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cells")
    void theMachineFollowsTheTransitionTable(String state, String event, String cell) {
        assertEquals(cell, seen(in(ControllerState.valueOf(state)), state, event));
    }

    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cellsOfHeldLines")
    void aLineHeldForAFunctionFollowsTheTransitionTable(String state, String event, String cell) {
        Replica cache = in(ControllerState.valueOf(state.substring(0, 1)));
        cache.take(new Called(
                5,
                new CacheRequest.Update(
                        Replica.KEY, Counts.PLUS_ONE_OUTSIDE, 100, Durability.BACKED_UP, Optional.empty())));
        if (state.endsWith("asked")) {
            cache.take(from(new Snoop(1, Replica.KEY, 8, true)));
        }
        assertEquals(state, state(cache));
        assertEquals(cell, seen(cache, state, event));
    }

    /** Returns the effect of an event in the words of the tables. */
    private static String seen(Replica cache, String state, String event) {
        List<String> done = new ArrayList<>();
        for (CacheEffect effect : cache.take(event(cache, event))) {
            if (effect instanceof CacheEffect.Send send) {
                done.addAll(words(send.message()));
            } else if (effect instanceof CacheEffect.Complete && event.equals("load")) {
                done.add("hit");
            }
        }
        if (event.equals("load") && !done.contains("hit") && done.isEmpty()
                || event.equals("store") && done.isEmpty()) {
            done.add("wait");
        }
        String now = state(cache);
        boolean isSame = now.equals(state) && !(state.equals("M") && event.equals("store"));
        return (String.join(", ", done) + (isSame ? "" : " → " + now)).trim();
    }

    private static String state(Replica cache) {
        Line line = cache.line();
        if (line == null) {
            return "I";
        }
        Object holds = StateEncoder.peek(StateEncoder.peek(cache.node, "controller"), "holds");
        boolean isAsked = !((Map<?, ?>) StateEncoder.peek(holds, "held")).isEmpty();
        return line.state.name() + (line.isComputing() ? " held" : "") + (isAsked ? ", asked" : "");
    }

    /** A cache that has come into a state by events. */
    private static Replica in(ControllerState state) {
        Replica cache = new Replica(NodeId.of("n2"));
        cache.take(new Replica.Active(VIEW, Replica.FixedPlacement.of(VIEW, HOME)));
        switch (state) {
            case I -> {}
            case IS_D -> cache.take(load(1));
            case IM_D -> cache.take(store(1));
            case S -> granted(cache, load(1), Permission.SHARED);
            case E -> granted(cache, load(1), Permission.EXCLUSIVE);
            case SM_A -> {
                granted(cache, load(1), Permission.SHARED);
                cache.take(store(2));
            }
            case M, MI_A, MS_A -> {
                granted(cache, store(1), Permission.MODIFY);
                cache.take(from(new BackupAck(1, Replica.KEY, cache.line().value.version())));
                if (state != ControllerState.M) {
                    cache.take(from(new Snoop(1, Replica.KEY, 8, state == ControllerState.MI_A)));
                }
            }
        }
        assertEquals(state, cache.line() == null ? ControllerState.I : cache.line().state);
        return cache;
    }

    private static void granted(Replica cache, Called call, Permission permission) {
        cache.take(call);
        cache.take(from(new Grant(1, Replica.KEY, 1, 7, permission, Optional.of(OLD), true)));
    }

    private static Replica.Event event(Replica cache, String name) {
        long request = cache.facts().request();
        long version = cache.line() == null || cache.line().value == null
                ? 3
                : cache.line().value.version();
        return switch (name) {
            case "load" -> load(9);
            case "store" -> store(9);
            case "evict" -> new Replica.Evicted();
            case "Snoop Rd" -> from(new Snoop(1, Replica.KEY, 9, false));
            case "Snoop RdX" -> from(new Snoop(1, Replica.KEY, 9, true));
            case "Grant S" -> from(grant(request, Permission.SHARED));
            case "Grant E" -> from(grant(request, Permission.EXCLUSIVE));
            case "Grant X" -> from(grant(request, Permission.MODIFY));
            case "Grant X in place" ->
                from(new Grant(1, Replica.KEY, request, 9, Permission.MODIFY_IN_PLACE, Optional.empty(), true));
            case "Ack" -> from(new WriteBackAck(1, Replica.KEY, version));
            case "lease lost" -> new Replica.Lease(false);
            case "result" -> new Replica.Computed(5, 1, new Updater.Change.Replace(Bytes.utf8("new"), 0));
            case "over" -> new Replica.HoldEnded();
            default -> throw new AssertionError("the table has an unknown event: " + name);
        };
    }

    private static Grant grant(long request, Permission permission) {
        return new Grant(1, Replica.KEY, request, 9, permission, Optional.of(OLD), true);
    }

    private static Called load(long call) {
        return new Called(call, new CacheRequest.Get(Replica.KEY));
    }

    private static Called store(long call) {
        return new Called(
                call,
                new CacheRequest.Put(Replica.KEY, Bytes.utf8("new"), -1, 0, Durability.BACKED_UP, Optional.empty()));
    }

    private static Deliver from(CacheMessage message) {
        boolean isHolder = message instanceof BackupAck;
        return new Deliver(isHolder ? NodeId.of("n1") : HOME, message);
    }

    static List<String> words(CacheMessage message) {
        if (message instanceof SnoopResponse response) {
            List<String> words = new ArrayList<>();
            response.dirty().ifPresent(data -> words.add("data"));
            if (response.keptShared()) {
                words.add("shared");
            }
            return words.isEmpty() ? List.of("none") : words;
        }
        if (message instanceof GrantAck ack) {
            return List.of(ack.accepted() ? "accept" : "decline");
        }
        return List.of(message.getClass().getSimpleName().replace("BackupRelease", "Release"));
    }
}
