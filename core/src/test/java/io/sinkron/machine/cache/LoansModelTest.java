package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.LoanMessage.Copy;
import io.sinkron.machine.cache.LoanMessage.Recall;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares {@link Loans} with plain lists of the copies that clients may read, which follow only from the messages. */
class LoansModelTest {
    private static final NodeId HOME = NodeId.of("n1");
    /** The default of a server with the heap of the Kubernetes manifest. */
    private static final CacheOptions OPTIONS = CacheOptions.DEFAULT.withCapacity(65_536, (358 << 20) / 8);

    private final Context context = new Context(OPTIONS, HOME, () -> 0L);
    private final LineTable lines = new LineTable(OPTIONS);
    private final Capacity capacity = new Capacity(context, lines);
    private final Set<Bytes> writes = new HashSet<>();
    private final Set<Bytes> snoops = new HashSet<>();
    private final Loans loans =
            new Loans(context, lines, writes::remove, (home, snoop) -> assertTrue(snoops.remove(snoop.key())));

    private final List<Loan> held = new ArrayList<>();
    private final List<Loan> everLent = new ArrayList<>();
    private final List<Recalled> recalled = new ArrayList<>();
    private final Set<Loan> ofDroppedLines = new HashSet<>();
    private final Set<Recalled> beforeView = new HashSet<>();
    private final Map<Long, Long> leases = new HashMap<>();
    private long lastClient = 1_000;

    private record Loan(long client, Bytes key, long number) {}

    private record Recalled(Loan loan, long number, long until) {}

    LoansModelTest() {
        context.isServing = true;
        lines.leaseUntil(Long.MAX_VALUE);
    }

    static IntStream seeds() {
        return IntStream.range(0, Effort.scale(24));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void writesSnoopsAndViewsWaitExactlyForTheReadableCopies(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long[] clients = IntStream.range(0, List.of(2, 7, 150).get(seed % 3))
                .asLongStream()
                .toArray();
        int keys = List.of(2, 10, 40, 300).get(seed % 4);
        StateEncoder.poke(loans, "number", (1L << random.nextInt(31, 33)) - 500);
        for (int step = 0; step < 3_000; step++) {
            int place = random.nextInt(clients.length);
            if (random.nextInt(100) == 0) {
                disconnect(clients[place], random.nextBoolean());
                clients[place] = ++lastClient;
            } else {
                act(random, clients[place], key(random.nextInt(keys)));
            }
            takeRecalls();
            assertEquals(held.size() + recalled.size() > 0, loans.isLending());
            assertEquals(recalled.stream().anyMatch(beforeView::contains), loans.delaysView());
            assertTrue(writes.stream().allMatch(this::isRecalled)
                    && snoops.stream().allMatch(this::isRecalled));
        }
        leases.keySet().forEach(loans::gone);
        pass(Loans.MAX_LEASE_NANOS);
        assertFalse(loans.isLending());
        assertEquals(0L, StateEncoder.peek(loans, "lentLineBytes"));
    }

    private void act(SplittableRandom random, long client, Bytes key) {
        switch (random.nextInt(20)) {
            case 0, 1 -> leases.put(client, context.now + loans.renew(client));
            case 2 -> expectWait(key, true, loans.delaysWrite(key), writes);
            case 3 -> {
                boolean isExclusive = random.nextBoolean();
                boolean isLost = isExclusive || lines.get(key) == null;
                expectWait(key, isLost, loans.defers(HOME, new Snoop(context.epoch(), key, 1, isExclusive)), snoops);
            }
            case 4 -> {
                StateEncoder.poke(loans, "periodStart", context.now);
                StateEncoder.poke(loans, "periodRecalls", random.nextInt(2) * Loans.PERIOD_RECALLS);
                held.stream().filter(loan -> loan.key.equals(key)).forEach(ofDroppedLines::add);
                drop(key);
            }
            case 5, 6 ->
                pick(random, random.nextBoolean() ? held : everLent).ifPresent(loan -> {
                    loans.returned(loan.client, loan.key, loan.number);
                    held.remove(loan);
                });
            case 7, 8 ->
                pick(random, recalled)
                        .filter(last -> leases.containsKey(last.loan.client))
                        .ifPresent(last -> {
                            loans.recalled(last.loan.client, last.number);
                            recalled.removeIf(
                                    open -> open.loan.client == last.loan.client && open.number <= last.number);
                        });
            case 9 -> pass(random.nextInt(8) * Loans.MAX_LEASE_NANOS / 20);
            case 10 -> reportHits(random, client);
            case 11 -> changeView(random.nextInt(40));
            default -> {
                leases.putIfAbsent(client, context.now);
                Optional<Copy> copy = lend(client, key);
                takeRecalls();
                assertEquals(isRecalled(key), copy.isEmpty());
                copy.map(lent -> new Loan(client, key, lent.loan())).ifPresent(loan -> {
                    held.removeIf(old -> old.client == client && old.key.equals(key));
                    held.add(loan);
                    everLent.add(loan);
                });
            }
        }
    }

    private void expectWait(Bytes key, boolean isLost, boolean waits, Set<Bytes> waiting) {
        takeRecalls();
        assertFalse(isLost && held.stream().anyMatch(loan -> loan.key.equals(key)), "a copy was not recalled");
        assertEquals(isRecalled(key), waits);
        if (waits) {
            waiting.add(key);
        }
    }

    private void reportHits(SplittableRandom random, long client) {
        List<Loan> used = held.stream().filter(loan -> random.nextBoolean()).toList();
        List<Bytes> keys = new ArrayList<>();
        loans.forEachKey(client, used.stream().map(Loan::number).toList(), keys::add);
        assertEquals(
                used.stream()
                        .filter(loan -> loan.client == client)
                        .map(Loan::key)
                        .sorted()
                        .toList(),
                keys.stream().sorted().toList());
    }

    private void changeView(int chance) {
        if (chance == 0) {
            loans.recallAll();
            takeRecalls();
            assertEquals(List.of(), held);
        } else if (chance < 10) {
            loans.viewInstalled();
            takeRecalls();
            assertTrue(held.stream().noneMatch(ofDroppedLines::contains));
            beforeView.addAll(recalled);
        }
    }

    private void disconnect(long client, boolean hasReleased) {
        noteRecall(client, new Recall(Long.MAX_VALUE, Bytes.EMPTY));
        leases.remove(client);
        if (hasReleased) {
            loans.released(client);
            recalled.removeIf(open -> open.loan.client == client);
        }
        loans.gone(client);
    }

    private int takeRecalls() {
        List<CacheEffect> effects = context.outbox.drain();
        effects.stream()
                .map(CacheEffect.ToClient.class::cast)
                .forEach(send -> noteRecall(send.client(), (Recall) send.message()));
        recalled.removeIf(open -> open.until <= context.now);
        return effects.size();
    }

    private void noteRecall(long client, Recall recall) {
        held.removeIf(loan -> loan.client == client
                && (recall.key().isEmpty() || recall.key().equals(loan.key))
                && recalled.add(new Recalled(loan, recall.number(), leases.get(client))));
    }

    private boolean isRecalled(Bytes key) {
        return recalled.stream().anyMatch(open -> open.loan.key.equals(key));
    }

    @Test
    void aReturnDoesNotEndALaterLoanWithTheSameLowBits() {
        loans.renew(1);
        long first = lend(1, key(0)).orElseThrow().loan();
        StateEncoder.poke(loans, "number", first + (1L << 32) - 1);
        assertEquals((int) first, (int) lend(1, key(0)).orElseThrow().loan());

        loans.returned(1, key(0), first);

        assertTrue(loans.delaysWrite(key(0)));
    }

    @Test
    void aSmallServerLendsTenThousandKeysToHalfAFleetOfAHundred() {
        lendToAll(50, 10_000);
        assertEquals(0, takeRecalls());
    }

    @Test
    void theRecallsOfManyDroppedLinesAreSpreadOverTime() {
        lendToAll(32, 512);
        IntStream.range(0, 512).forEach(key -> drop(key(key)));

        for (int left = 32 * 512; left > 0; left -= Loans.PERIOD_RECALLS) {
            assertEquals(Loans.PERIOD_RECALLS, takeRecalls());
            pass(Loans.PERIOD_NANOS);
        }
        pass(Loans.MAX_LEASE_NANOS);
        assertFalse(loans.isLending());
    }

    @Test
    void aViewThatDropsVeryManyCopiesRecallsTheRestTogether() {
        lendToAll(32, 3_000);
        IntStream.range(0, 3_000).forEach(key -> drop(key(key)));
        loans.viewInstalled();

        assertEquals(Loans.VIEW_RECALLS + 32, takeRecalls());
        for (int client = 0; client < 32; client++) {
            assertTrue(loans.delaysView());
            loans.recalled(client, Long.MAX_VALUE);
        }
        assertFalse(loans.delaysView() || loans.isLending());
    }

    private void lendToAll(int clients, int keys) {
        for (int client = 0; client < clients; client++) {
            loans.renew(client);
            for (int key = 0; key < keys; key++) {
                assertTrue(lend(client, key(key)).isPresent());
            }
        }
    }

    private Optional<Copy> lend(long client, Bytes key) {
        if (lines.get(key) == null) {
            Line line = new Line(key);
            line.state = ControllerState.S;
            line.value = MemoryValue.ABSENT;
            line.visible = line.value;
            capacity.add(line, capacity.unnamed());
        }
        return loans.lend(client, key, 0);
    }

    private void drop(Bytes key) {
        Line line = lines.get(key);
        if (line != null) {
            line.clear();
            capacity.update(line);
            loans.settled(line);
        }
    }

    private void pass(long nanos) {
        context.now += nanos;
        context.timers.forEachDue(context.now, Runnable::run);
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }

    private static <T> Optional<T> pick(SplittableRandom random, List<T> all) {
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
    }
}
