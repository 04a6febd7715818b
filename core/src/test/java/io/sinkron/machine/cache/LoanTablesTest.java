package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheMessage.Grant;
import io.sinkron.machine.cache.CacheMessage.Permission;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.LoanMessage.Answered;
import io.sinkron.machine.cache.Party.Among;
import io.sinkron.machine.cache.Party.Receive;
import io.sinkron.spi.MemoryValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares each cell of the tables of clients in docs/internals/cache.md with the machines. */
class LoanTablesTest {
    private static final NodeId HOME = NodeId.of("n1");
    private static final NodeId SELF = NodeId.of("n2");
    private static final View VIEW = new View(1, List.of(new Member(HOME, 1, 1), new Member(SELF, 1, 1)));
    private static final MemoryValue VALUE = new MemoryValue(5, false, Bytes.utf8("5"), 0, List.of());
    private static final long LEASE = Loans.MAX_LEASE_NANOS;

    private long now;
    private long reservations;

    static Stream<Arguments> cellsOfClients() throws IOException {
        return TransitionTableTest.cells("| at a client ", 3, 8);
    }

    static Stream<Arguments> cellsOfReservations() throws IOException {
        return TransitionTableTest.cells("| reservation ", 3, 6);
    }

    static Stream<Arguments> cellsOfDirectPuts() throws IOException {
        return TransitionTableTest.cells("| the member's line ", 5, 3);
    }

    static Stream<Arguments> cellsOfMembers() throws IOException {
        return TransitionTableTest.cells("| at its member ", 5, 10);
    }

    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cellsOfClients")
    void aClientFollowsTheTable(String state, String event, String cell) {
        Party client = new Party.Client(1, CacheOptions.DEFAULT);
        client.take(new Party.Connect(), now);
        client.take(new Party.Call(1, new CacheRequest.Get(Bytes.utf8("other"))), now);
        client.take(atClient("Lease"), now);
        if (!state.equals("I")) {
            client.take(atClient("copy"), now);
        }
        if (state.endsWith("no lease")) {
            client.take(atClient("lease over"), now);
        }
        assertEquals(state, stateOfClient(client));

        List<CacheEffect> effects = client.take(atClient(event), now);

        assertEquals(cell, cell(effects, state, stateOfClient(client)));
    }

    private Party.Event atClient(String event) {
        return switch (event) {
            case "load" -> new Party.Call(9, Party.GET);
            case "store" -> new Party.Call(9, Party.INCREMENT);
            case "evict" -> new Party.Evict();
            case "copy" -> {
                LoanMessage.Copy copy = new LoanMessage.Copy(Replica.KEY, 1, VALUE);
                yield new Receive(0, new Answered(99, new CacheAnswer.Outdated(), Optional.of(copy), 0));
            }
            case "Recall" -> new Receive(0, new LoanMessage.Recall(2, Replica.KEY));
            case "Lease" -> new Receive(0, new LoanMessage.Lease(LEASE, 0));
            case "lease over" -> leaseOver();
            case "connection ends" -> new Party.Close(0);
            default -> throw new AssertionError("the table has an unknown event: " + event);
        };
    }

    private Party.Event leaseOver() {
        now += LEASE;
        return new Party.Tick();
    }

    private String stateOfClient(Party client) {
        if (client.lines().state(Replica.KEY) == LineState.I) {
            return "I";
        }
        return client.lines().read(Replica.KEY, () -> now) == null ? "S, no lease" : "S";
    }

    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cellsOfMembers")
    void aMemberFollowsTheTable(String state, String event, String cell) {
        Party.Member member = memberWith(Permission.EXCLUSIVE, VALUE);
        List<String> before = switch (state) {
            case "lent" -> List.of("client's load");
            case "lent, no lease" -> List.of("client's load", "client's lease over");
            case "recalled, store" -> List.of("client's load", "store");
            case "recalled, asked" -> List.of("client's load", "Snoop RdX");
            default -> List.of();
        };
        before.forEach(step -> member.take(atMember(step, 8), now));
        assertEquals(state, stateOfMember(member));

        List<CacheEffect> effects = member.take(atMember(event, 9), now);

        assertEquals(cell, cell(effects, state, stateOfMember(member)));
    }

    private Party.Member memberWith(Permission permission, MemoryValue value) {
        Party.Member member = new Party.Member(SELF);
        member.take(new Among(new Replica.Active(VIEW, Replica.FixedPlacement.of(VIEW, HOME))), now);
        member.take(new Party.Call(1, Party.GET), now);
        member.take(fromHome(new Grant(1, Replica.KEY, 1, 7, permission, Optional.of(value), true)), now);
        member.take(new Receive(1, new LoanMessage.Renew()), now);
        return member;
    }

    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cellsOfDirectPuts")
    void directPutsFollowTheTable(String state, String event, String cell) {
        Party.Member member = memberWith(
                state.startsWith("S") ? Permission.SHARED : Permission.EXCLUSIVE,
                state.endsWith("mark") ? VALUE : MemoryValue.ABSENT);
        if (state.startsWith("M")) {
            member.take(new Party.Call(2, Party.INCREMENT), now);
        }
        CacheRequest request = switch (event) {
            case "read or mark" -> Party.GET_OR_MARK;
            case "fill" -> Party.fill(VALUE.version());
            case "record" ->
                new CacheRequest.DirectPut(
                        Party.put(VALUE.value(), CacheRequest.ANY_VERSION, Durability.BACKED_UP), false);
            default -> throw new AssertionError("the table has an unknown event: " + event);
        };

        List<CacheEffect> effects =
                member.take(new Receive(1, new LoanMessage.Ask(9, request, LEASE, 100, false)), now);

        List<String> words = effects.stream()
                .map(effect ->
                        effect instanceof CacheEffect.ToClient send && send.message() instanceof Answered answered
                                ? answered.answer().getClass().getSimpleName()
                                : cell(List.of(effect), state, state))
                .toList();
        assertEquals(cell, words.isEmpty() ? "wait" : String.join(", ", words));
    }

    @ParameterizedTest(name = "{0}, {1}: {2}")
    @MethodSource("cellsOfReservations")
    void aReservationFollowsTheTable(String state, String event, String cell) {
        Party.Client client = new Party.Client(1, CacheOptions.DEFAULT);
        client.take(new Party.Connect(), now);
        List.of("reserve", "Decide")
                .subList(0, List.of("none", "asked", "held").indexOf(state))
                .forEach(step -> client.take(atReservation(step), now));
        assertEquals(state, stateOfReservation(client));

        List<CacheEffect> effects = client.take(atReservation(event), now).stream()
                .filter(CacheEffect.ToMember.class::isInstance)
                .toList();

        assertEquals(cell, cell(effects, state, stateOfReservation(client)));
    }

    private Party.Event atReservation(String event) {
        return switch (event) {
            case "reserve" -> new Party.Call(++reservations, Party.RESERVE);
            case "Decide" -> new Receive(0, new LoanMessage.Decide(2, 1, 0, Optional.empty(), 0, 0));
            case "put or removal" -> new Party.Call(9, Party.PUT_FIRST);
            case "other write" -> new Party.Call(9, Party.INCREMENT);
            case "100 ms over" -> {
                now += 100_000_000;
                yield new Party.Tick();
            }
            default -> atClient(event);
        };
    }

    private static String stateOfReservation(Party.Client client) {
        Object first = ((Map<?, ?>) StateEncoder.peek(StateEncoder.peek(client.cache, "calls"), "calls")).get(1L);
        if (first == null) {
            return "none";
        }
        return StateEncoder.peek(first, "question") == null ? "asked" : "held";
    }

    private Party.Event atMember(String event, long number) {
        return switch (event) {
            case "client's load" -> new Receive(1, new LoanMessage.Ask(number, Party.GET, LEASE, 100, false));
            case "store" -> new Party.Call(number, Party.INCREMENT);
            case "evict" -> new Party.Evict();
            case "Snoop Rd" -> fromHome(new Snoop(1, Replica.KEY, 8, false));
            case "Snoop RdX" -> fromHome(new Snoop(1, Replica.KEY, 8, true));
            case "Return" -> new Receive(1, new LoanMessage.Return(Replica.KEY, 1));
            case "Recalled" -> new Receive(1, new LoanMessage.Recalled(2));
            case "client's lease over" -> leaseOver();
            case "connection ends" -> new Party.Close(1);
            case "lease lost" -> new Among(new Replica.Lease(false));
            default -> throw new AssertionError("the table has an unknown event: " + event);
        };
    }

    private static Among fromHome(CacheMessage message) {
        return new Among(new Replica.Deliver(HOME, message));
    }

    private String stateOfMember(Party.Member member) {
        Loans loans = member.replica.node.controller.loans;
        Object recalled = ((Map<?, ?>) StateEncoder.peek(loans, "recalling")).get(Replica.KEY);
        if (recalled == null) {
            return !loans.isLending() ? "own" : now < LEASE ? "lent" : "lent, no lease";
        }
        Line line = member.replica.line();
        return "recalled" + (line != null && line.hasWaiting() ? ", store" : "")
                + (StateEncoder.peek(recalled, "snoop") == null ? "" : ", asked");
    }

    /** Returns effects and a change of state in the words of the tables, which leave out renewals. */
    private static String cell(List<CacheEffect> effects, String before, String after) {
        List<String> words = new ArrayList<>();
        for (CacheEffect effect : effects) {
            if (effect instanceof CacheEffect.Send send) {
                words.addAll(TransitionTableTest.words(send.message()));
            } else if (effect instanceof CacheEffect.ToClient send && send.message() instanceof Answered answered) {
                words.add(answered.copy().isPresent() ? "copy" : "value");
            } else if (effect instanceof CacheEffect.ToClient send) {
                words.add(send.message().getClass().getSimpleName());
            } else if (effect instanceof CacheEffect.ToMember send && !(send.message() instanceof LoanMessage.Renew)) {
                words.add(send.message().getClass().getSimpleName());
            } else if (effect instanceof CacheEffect.Complete) {
                words.add("hit");
            }
        }
        return (String.join(", ", words) + (before.equals(after) ? "" : " → " + after)).trim();
    }
}
