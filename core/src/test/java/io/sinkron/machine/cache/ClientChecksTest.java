package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_THROUGH;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.ClientVersion;
import io.sinkron.formats.Fuzzer;
import io.sinkron.formats.LoanSamples;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Fulfil;
import io.sinkron.machine.cache.CacheRequest.Get;
import io.sinkron.machine.cache.CacheRequest.GetOrMark;
import io.sinkron.machine.cache.CacheRequest.Guarded;
import io.sinkron.machine.cache.CacheRequest.Sweep;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.Message;
import io.sinkron.wire.ClientWire;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member refuses what its clients' API can't ask for, and bounds what they can. */
class ClientChecksTest {
    private static final Bytes DESCRIPTOR = CacheKeys.generationKey("c");
    private static final Bytes ENTRY = CacheKeys.named("c", 1, Replica.KEY);
    private static final Change VALUE = new Change.Replace(Bytes.utf8("v"), 0);

    private final ManualClients all = new ManualClients();
    private final Party client = all.client();

    private static Update update(Bytes key, Change change, Durability durability) {
        return new Update(key, (present, millis) -> change, Integer.MAX_VALUE, durability, Optional.empty());
    }

    private static CacheRequest direct(Bytes key, String value, long ttlMillis) {
        return new CacheRequest.DirectPut(
                new CacheRequest.Put(key, Bytes.utf8(value), -1, ttlMillis, WRITE_THROUGH, Optional.empty()), false);
    }

    static Stream<CacheRequest> forbidden() {
        byte[] badName = ENTRY.array().clone();
        badName[2] = (byte) 0xFF;
        return Stream.of(
                new Get(Bytes.EMPTY),
                new Get(Bytes.wrap(new byte[] {0, 9})),
                new Get(Bytes.utf8("k".repeat(CacheKeys.MAX_KEY_BYTES + 1))),
                new Get(Bytes.wrap(badName)),
                new Get(CacheKeys.prefix("c", 1)),
                new CacheRequest.Peek(Replica.KEY),
                new CacheRequest.Delete(Replica.KEY, -1, BACKED_UP, Optional.empty()),
                update(CacheKeys.named("c", Long.MAX_VALUE, Replica.KEY), VALUE, BACKED_UP),
                update(DESCRIPTOR, VALUE, WRITE_THROUGH),
                update(DESCRIPTOR, new Change.NextGeneration("f"), BACKED_UP),
                update(DESCRIPTOR, new Change.NextGeneration("f".repeat(2_000)), WRITE_THROUGH),
                update(DESCRIPTOR, new Change.TakeBack(1, 1, true), WRITE_THROUGH),
                update(Replica.KEY, new Change.NextGeneration("f"), WRITE_THROUGH),
                update(Replica.KEY, new Change.Replace(Bytes.utf8("v".repeat(101)), 0), BACKED_UP),
                update(ENTRY, new Change.Replace(Bytes.EMPTY, 0), BACKED_UP),
                direct(DESCRIPTOR, "v", 0),
                direct(ENTRY, "", 0),
                direct(ENTRY, "v".repeat(101), 0),
                direct(ENTRY, "v", Long.MAX_VALUE),
                direct(CacheKeys.named("c", Long.MAX_VALUE, Replica.KEY), "v", 0),
                new Guarded(direct(ENTRY, "v", 0), CacheKeys.generationKey("other")),
                new GetOrMark(DESCRIPTOR, Bytes.utf8("v"), 0),
                new GetOrMark(ENTRY, Bytes.EMPTY, 0),
                new GetOrMark(ENTRY, Bytes.utf8("v"), Long.MAX_VALUE),
                new Claim(DESCRIPTOR, 1, 0),
                new Claim(Replica.KEY, Long.MAX_VALUE, 0),
                new Fulfil(Replica.KEY, Bytes.utf8("v"), 1, Long.MAX_VALUE, BACKED_UP),
                new Guarded(new Get(ENTRY), DESCRIPTOR),
                new Guarded(update(ENTRY, VALUE, BACKED_UP), Replica.KEY),
                new CacheRequest.Listen(Set.of("n".repeat(CacheKeys.MAX_NAME_BYTES + 1))));
    }

    @ParameterizedTest
    @MethodSource("forbidden")
    void aForbiddenRequestIsRefusedAndWritesNothing(CacheRequest request) {
        assertInstanceOf(Refusal.BadRequest.class, all.call(client, request));
        assertTrue(all.first.replica.node.isClean());
        assertEquals(0, all.memory.snapshot().entries().size());
    }

    /** Changes valid messages at random. A change is sent as the answer for each kind of line in turn. */
    @Test
    void noMessageLeavesWhatAMemberCannotRead() throws Exception {
        ClientWire wire = new ClientWire();
        List<Bytes> keys = List.of(Replica.KEY, DESCRIPTOR, ENTRY);
        int[] turn = {0};
        new Fuzzer(
                        "a member's cache",
                        LoanSamples.ofClient().stream()
                                .map(sample -> wire.encode(sample, ClientVersion.HIGHEST))
                                .toList())
                .refusing(MalformedMessageException.class)
                .allocating(Long.MAX_VALUE / 2, 0)
                .run(input -> {
                    Message message = wire.decode(ByteBuffer.wrap(input), ClientVersion.HIGHEST);
                    if (message instanceof LoanMessage.Decided decided) {
                        Update update = new Update(
                                keys.get(turn[0]++ % 3), LoanMessage.AT_CLIENT, 100, WRITE_THROUGH, Optional.empty());
                        all.forge(new LoanMessage.Ask(1, update, Replica.FAR, 4_096, false));
                        all.forge(new LoanMessage.Decided(1, 1, decided.change()));
                    } else if (message instanceof LoanMessage.FromClient other) {
                        all.forge(other);
                    }
                    if (message instanceof LoanMessage.Ask ask) {
                        all.forge(new LoanMessage.Decided(ask.number(), 1, VALUE));
                        all.forge(new LoanMessage.Cancel(ask.number()));
                    }
                    return message.getClass();
                });

        all.first.replica.node.flush(0, all.now);
        all.pass(100);
        List<MemoryTable.Entry> stored = all.memory.snapshot().entries();
        assertTrue(stored.size() >= keys.size());
        for (MemoryTable.Entry entry : stored) {
            MemoryValue value = entry.value();
            assertTrue(CacheKeys.isWellFormed(entry.key()), entry::toString);
            assertTrue(
                    value.version() > 0 && value.version() < 1L << 53 && value.expiresAtMillis() >= 0, entry::toString);
            if (CacheKeys.isGenerationKey(entry.key()) && !value.deleted()) {
                assertEquals(
                        value.version(), CacheDescriptor.decode(value.value()).generation());
            }
        }
    }

    private long generation() {
        Answer answer = all.call(client, update(DESCRIPTOR, new Change.NextGeneration("f"), WRITE_THROUGH));
        return ((CacheAnswer.Updated) answer).version();
    }

    @Test
    void aClientSweepsOnlyGenerationsThatAreOver() {
        long generation = generation();
        all.call(client, update(CacheKeys.named("c", generation, Replica.KEY), VALUE, WRITE_THROUGH));
        Bytes from = CacheKeys.prefix("c", 1);
        Sweep past = new Sweep(from, CacheKeys.prefix("c", generation + 1), "");

        for (Sweep sweep : new Sweep[] {
            past, new Sweep(Bytes.EMPTY, Bytes.utf8("z"), ""), new Sweep(from, CacheKeys.prefix("d", 1), "")
        }) {
            assertEquals(new CacheAnswer.Swept(0, ""), all.call(client, sweep));
            assertTrue(all.first.lines().takeSearchWanted());
        }

        generation();
        assertEquals(new CacheAnswer.Swept(0, ""), all.call(client, new Sweep(from, past.to(), "a forged cursor")));
        assertEquals(new CacheAnswer.Swept(1, ""), all.call(client, past));
    }

    @Test
    void aMemberSearchesWhenItLosesAClientThatHasEndedAGeneration() {
        generation();
        assertFalse(all.first.lines().takeSearchWanted());

        all.first.take(new Party.Close(0), all.now);

        assertTrue(all.first.lines().takeSearchWanted());
    }

    @Test
    void clientsLeaveHalfOfTheWaitingCallsToTheirMember() {
        all.paused.add(all.second);
        long refused = IntStream.range(0, 200)
                .mapToObj(
                        number -> new Party.Receive(0, new LoanMessage.Ask(number, Party.GET, Replica.FAR, 100, false)))
                .flatMap(ask -> all.first.take(ask, all.now).stream())
                .filter(effect -> effect instanceof CacheEffect.ToClient send
                        && send.message() instanceof LoanMessage.Answered answered
                        && answered.answer() instanceof Refusal.Overloaded)
                .count();

        assertEquals(150, refused);
        assertEquals(null, all.call(all.first, Party.GET), "the member's own call waits for the home");
    }

    @Test
    void clientsLeaveHalfOfTheListenedCachesToTheirMember() {
        Set<String> many = IntStream.range(0, 513).mapToObj(i -> "c" + i).collect(Collectors.toSet());

        assertInstanceOf(Refusal.Overloaded.class, all.call(client, new CacheRequest.Listen(many)));
    }
}
