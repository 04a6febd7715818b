package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_THROUGH;
import static io.sinkron.machine.cache.CacheRequest.ANY_VERSION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.CacheAnswer.Written;
import io.sinkron.machine.cache.CacheRequest.DirectPut;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Marks, direct puts and reservations between real clients and members. */
class ShortcutsTest {
    private static final Bytes SEVEN = Bytes.utf8("7");

    private final ManualClients all = new ManualClients();
    private final Party.Client client = all.client();

    private long mark() {
        return assertInstanceOf(Written.class, all.call(client, Party.GET_OR_MARK))
                .version();
    }

    private Bytes read(Party party) {
        return assertInstanceOf(CacheAnswer.Value.class, all.call(party, Party.GET))
                .value();
    }

    @Test
    void aFillIsReadableBeforeItsBackupHasArrived() {
        long mark = mark();
        all.paused.add(all.second);

        assertInstanceOf(Written.class, all.call(client, Party.fill(mark)));
        assertEquals(Party.LOADED, read(all.first));
    }

    static Stream<CacheRequest> durableWrites() {
        return Stream.of(
                Party.put(SEVEN, ANY_VERSION, BACKED_UP),
                new DirectPut(Party.put(SEVEN, ANY_VERSION, BACKED_UP), false),
                new DirectPut(Party.put(SEVEN, ANY_VERSION, WRITE_THROUGH), true));
    }

    @ParameterizedTest
    @MethodSource("durableWrites")
    void otherWritesWaitUntilTheyAreSafe(CacheRequest write) {
        mark();
        all.call(client, Party.RESERVE);
        all.paused.add(all.second);

        long call = all.begin(client, write);
        all.settle();
        assertNull(all.answers.get(call));
        assertEquals(Party.MARK, read(all.first));

        all.paused.clear();
        all.settle();
        assertInstanceOf(Written.class, all.answers.get(call));
    }

    @Test
    void aCopyOfAnAbsentKeyIsReturnedForItsMark() {
        all.call(client, Party.GET);

        all.begin(client, Party.GET_OR_MARK);
        all.paused.add(client);
        all.settle();

        assertEquals(Party.MARK, read(all.first), "the mark needs no recall");
    }

    @Test
    void aValueWithoutALeaseStaysForStaleReads() {
        all.call(client, Party.PUT_FIRST);
        all.paused.add(all.first);
        all.pass(1_100);

        assertNull(all.call(client, Party.GET_OR_MARK));
        assertEquals(LineState.S, client.lines().state(Replica.KEY));
    }

    @Test
    void aDirectPutFollowsEarlierWritesOfItsKey() {
        all.begin(client, Party.INCREMENT);
        all.begin(client, Party.INCREMENT);
        all.call(client, new DirectPut(Party.put(SEVEN, ANY_VERSION, BACKED_UP), false));

        assertEquals(SEVEN, read(all.second));
    }

    @Test
    void anUnusedReservationEndsSoonAndIsNoRefusal() {
        long reservation = all.begin(client, Party.RESERVE);
        all.settle();
        long read = all.begin(all.second, Party.GET);
        all.settle();
        assertNull(all.answers.get(read));

        all.pass(100);

        assertInstanceOf(CacheAnswer.Awaited.class, all.answers.get(reservation));
        assertInstanceOf(CacheAnswer.NoSuchKey.class, all.answers.get(read));
    }

    @Test
    void aReservedWriteFindsItsEffectAfterAFailover() {
        all.call(client, Party.RESERVE);
        long put = all.begin(client, Party.PUT_FIRST);
        all.settleUntil(LoanMessage.Answered.class::isInstance);
        all.paused.clear();

        all.failOver(client);
        all.pass(1_500);

        assertInstanceOf(Written.class, all.answers.get(put));
    }

    @Test
    void aPutKeepsItsDurabilityAfterAReservation() {
        all.call(client, Party.RESERVE);
        all.call(client, Party.put(SEVEN, ANY_VERSION, WRITE_THROUGH));

        assertEquals(1, all.memory.snapshot().entries().size());
    }

    @Test
    void aPutKeepsItsIdempotencyKeyAfterAReservation() {
        CacheRequest put = new CacheRequest.Put(
                Replica.KEY, SEVEN, ANY_VERSION, 0, BACKED_UP, Optional.of(new CacheRequest.Remember("order", 1)));
        all.call(client, Party.RESERVE);
        Written first = assertInstanceOf(Written.class, all.call(client, put));

        assertEquals(first, all.call(all.second, put));
    }
}
