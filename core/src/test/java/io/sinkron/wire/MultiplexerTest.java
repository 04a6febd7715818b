package io.sinkron.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.spi.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two ends of a connection, on a link with a rate, a distance and buffers without a bound. */
class MultiplexerTest {
    private static final long MILLI = 1_000_000;
    private static final int MAX_BYTES = 1 << 20;
    private static final byte[] LONG = new byte[MAX_BYTES];

    private final End near = new End();
    private final End far = new End();
    private long now;
    private double clockRate = 1;
    private long megabits = 8;
    private long oneWayNanos = MILLI;

    private interface Frame {
        void arriveAt(End end) throws MalformedMessageException;
    }

    private record UnderWay(long dueNanos, Frame frame) {}

    private final class End implements Multiplexer.Frames {
        final Multiplexer streams = new Multiplexer(MAX_BYTES);
        final ArrayDeque<UnderWay> sent = new ArrayDeque<>();
        final List<ByteBuffer> arrived = new ArrayList<>();
        long freeNanos;
        long carriedBytes;

        @Override
        public void message(byte[] message) {
            write(message.length, end -> {
                end.streams.message(message.length);
                end.arrived.add(ByteBuffer.wrap(message));
            });
        }

        @Override
        public void piece(byte tag, byte[] message, int from, int length) {
            write(length, end -> {
                carriedBytes += length;
                end.streams.piece(tag, ByteBuffer.wrap(message, from, length)).ifPresent(end.arrived::add);
            });
        }

        @Override
        public void acknowledgement(long total, long nanos) {
            write(
                    2 * Long.BYTES,
                    end -> end.streams.acknowledged(total, Long.MAX_VALUE + (long) (nanos * clockRate), now));
        }

        private void write(int bytes, Frame frame) {
            freeNanos = Math.max(freeNanos, now) + (bytes + Multiplexer.FRAME_BYTES) * 8_000L / megabits;
            sent.add(new UnderWay(freeNanos + oneWayNanos, frame));
        }

        void step(End other) throws MalformedMessageException {
            while (streams.next(this, now)) {
                assertTrue(sent.size() < 100_000);
            }
            while (!sent.isEmpty() && sent.peek().dueNanos <= now) {
                sent.remove().frame.arriveAt(other);
            }
        }
    }

    private void pass(int millis) throws MalformedMessageException {
        for (long end = now + millis * MILLI; now < end; now += MILLI) {
            near.step(far);
            far.step(near);
        }
    }

    private void flood(End end, int messages) {
        for (int i = 0; i < messages; i++) {
            end.streams.add(ClientStream.BULK, LONG, now);
        }
    }

    /** Asserts how much of the link's rate the next second uses, and how long a control message would wait after it. */
    private void assertNextSecond(double share, long waitMillis) throws MalformedMessageException {
        long before = near.carriedBytes;
        pass(1_000);
        double used = (near.carriedBytes - before) / (megabits * 125_000.0);
        assertTrue(used >= share, "used " + used);
        assertTrue(near.freeNanos - now <= waitMillis * MILLI, "waits " + (near.freeNanos - now) / MILLI + " ms");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 250", "1, 300, 400", "8, 1, 150", "8, 100, 200", "100, 20, 150"})
    void aFloodUsesTheLinkAndKeepsItsBuffersShort(int rate, int roundTripMillis, int waitMillis) throws Exception {
        megabits = rate;
        oneWayNanos = roundTripMillis * MILLI / 2;
        flood(near, 40);
        pass(1_000);
        assertNextSecond(0.9, waitMillis);
    }

    @Test
    void theWindowFollowsAFallingRateAndALongerRoute() throws Exception {
        flood(near, 20);
        pass(1_000);
        megabits = 2;
        pass(2_000);
        assertNextSecond(0.9, 170);
        oneWayNanos = 150 * MILLI;
        pass(6_000);
        assertNextSecond(0.8, 350);
    }

    @Test
    void aFloodInTheOtherDirectionDoesNotStarveThisOne() throws Exception {
        flood(near, 20);
        pass(1_000);
        flood(far, 20);
        pass(10_000);
        assertNextSecond(0.3, 450);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.9, 1.1})
    void driftingClocksKeepTheWindowWithinBounds(double rate) throws Exception {
        clockRate = rate;
        flood(near, 20);
        pass(10_000);
        assertNextSecond(0.9, 450);
    }

    @Test
    void eachStreamKeepsItsOrderAndNothingOvertakesControl() throws Exception {
        Random random = new Random(1);
        List<ByteBuffer> added = new ArrayList<>();
        List<ClientStream> kinds = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            ClientStream kind = List.of(ClientStream.values()).get(random.nextInt(4));
            byte[] message = new byte[8 + random.nextInt(random.nextInt(8) == 0 ? 50_000 : 100)];
            random.nextBytes(message);
            added.add(ByteBuffer.wrap(message));
            kinds.add(kind);
            near.streams.add(kind, message, now);
            pass(random.nextInt(3));
        }
        pass(2_000);
        assertEquals(added.size(), far.arrived.size());
        List<Integer> places = added.stream().map(far.arrived::indexOf).toList();
        for (int later = 0; later < added.size(); later++) {
            for (int earlier = 0; earlier < later; earlier++) {
                boolean isOrdered =
                        kinds.get(earlier) == kinds.get(later) || kinds.get(earlier) == ClientStream.CONTROL;
                assertTrue(places.get(earlier) >= 0 && (!isOrdered || places.get(earlier) < places.get(later)));
            }
        }
        assertFalse(places.equals(places.stream().sorted().toList()), "some have overtaken");
        assertEquals(0, near.streams.heldBytes() + far.streams.heldBytes());
    }

    @Test
    void anEndThatClosesSendsEverything() throws Exception {
        flood(near, 1);
        near.streams.add(ClientStream.CALLS, new byte[20_000], now);
        near.streams.finish();
        near.step(far);
        assertEquals(0, near.streams.heldBytes());
    }

    @Test
    void onlyTheAcknowledgementsOfABusyLinkAreSignsOfLife() throws Exception {
        near.streams.add(ClientStream.CALLS, new byte[5_000], now);
        near.step(far);
        assertFalse(near.streams.acknowledged(5_010, 0, now));
        flood(near, 1);
        near.step(far);
        assertTrue(near.streams.acknowledged(10_000, 0, now));
    }

    @Test
    void impossibleFramesAreRefused() throws Exception {
        Multiplexer end = near.streams;
        assertThrows(MalformedMessageException.class, () -> end.acknowledged(1, 0, now));
        assertThrows(MalformedMessageException.class, () -> end.acknowledged(0, 0, now));
        for (byte tag : new byte[] {0, 4, -1}) {
            assertThrows(MalformedMessageException.class, () -> end.piece(tag, ByteBuffer.allocate(1)));
        }
        end.piece((byte) 1, ByteBuffer.wrap(LONG));
        assertThrows(MalformedMessageException.class, () -> end.piece((byte) 1, ByteBuffer.allocate(1)));
    }
}
