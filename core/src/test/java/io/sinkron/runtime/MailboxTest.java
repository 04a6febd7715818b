package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.runtime.Mailbox.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class MailboxTest {
    private static final Task NOTHING = (node, now) -> {};

    @Test
    void externalInputIsBoundedAndTheNodesOwnIsNot() {
        Mailbox mailbox = new Mailbox(2, System::nanoTime);
        assertTrue(mailbox.offer(NOTHING));
        assertTrue(mailbox.offer(NOTHING));
        assertFalse(mailbox.offer(NOTHING));
        mailbox.leave(NOTHING);
        assertEquals(2, mailbox.refused());
        mailbox.put(NOTHING);
        assertNotNull(mailbox.poll());
        assertNotNull(mailbox.poll());
        assertTrue(mailbox.offer(NOTHING));
    }

    @Test
    void noInputIsLostAndNoSleepMissesOne() throws Exception {
        int writers = 3;
        int each = 20_000;
        Mailbox mailbox = new Mailbox(Integer.MAX_VALUE, System::nanoTime);
        CountDownLatch all = new CountDownLatch(writers * each);
        Thread reader = new Thread(() -> {
            while (all.getCount() > 0) {
                mailbox.await(TimeUnit.SECONDS.toNanos(20));
                for (Task input = mailbox.poll(); input != null; input = mailbox.poll()) {
                    all.countDown();
                }
            }
        });
        mailbox.reader(reader);
        reader.start();
        for (int i = 0; i < writers; i++) {
            new Thread(() -> {
                        for (int k = 0; k < each; k++) {
                            mailbox.put(NOTHING);
                        }
                    })
                    .start();
        }
        assertTrue(all.await(15, TimeUnit.SECONDS));
        reader.join();
        assertEquals(0, all.getCount());
    }

    @Test
    void deferrableInputsKeepTheirOrderAndAreOvertakenOnlyInACrowd() {
        Mailbox mailbox = new Mailbox(Integer.MAX_VALUE, System::nanoTime);
        List<Integer> seen = new ArrayList<>();
        List<Integer> expected = new ArrayList<>();
        for (int i = 0; i < 10 * Mailbox.CROWD; i++) {
            int number = i;
            mailbox.putDeferrable((node, now) -> seen.add(number));
            expected.add(number);
        }
        mailbox.put((node, now) -> seen.add(-1));
        expected.add(Mailbox.CROWD, -1);
        mailbox.deliver(null, 4_096);
        mailbox.putDeferrable((node, now) -> seen.add(-2));
        expected.add(-2);
        while (mailbox.hasInputs()) {
            mailbox.deliver(null, 4_096);
        }
        assertEquals(expected, seen);
    }

    @Test
    void aCallerThatKeepsPaceWithTheLoopCannotProlongATurn() {
        long[] millis = {0};
        Mailbox mailbox = new Mailbox(Integer.MAX_VALUE, () -> millis[0] * 1_000_000);
        Mailbox.Task[] call = new Mailbox.Task[1];
        call[0] = (node, now) -> {
            millis[0]++;
            mailbox.putDeferrable(call[0]);
        };
        mailbox.putDeferrable(call[0]);
        mailbox.deliver(null, 4_096);
        assertTrue(millis[0] < 2 * Mailbox.CROWD, millis[0] + " calls in one turn");
        assertTrue(mailbox.hasInputs());
    }

    /** Returns how many of 1,000 deferrable inputs one turn delivers, if each of them takes the given time. */
    private static int deliveredInOneTurn(long originNanos, long nanosEach) {
        long[] now = {originNanos};
        int[] delivered = {0};
        Mailbox mailbox = new Mailbox(Integer.MAX_VALUE, () -> now[0]);
        for (int i = 0; i < 1_000; i++) {
            mailbox.putDeferrable((node, at) -> {
                now[0] += nanosEach;
                delivered[0]++;
            });
        }
        mailbox.deliver(null, 4_096);
        return delivered[0];
    }

    @ParameterizedTest
    @ValueSource(longs = {-3_600_000_000_000L, 3_600_000_000_000L})
    void aTurnTakesDeferredInputsUntilItsTimeIsUp(long originNanos) {
        assertEquals(1_000, deliveredInOneTurn(originNanos, 1_000));
        int slow = deliveredInOneTurn(originNanos, 1_000_000);
        assertTrue(slow > Mailbox.CROWD && slow < 2 * Mailbox.CROWD, slow + " inputs in one turn");
    }

    @Test
    void aDeferredInputWakesTheReader() throws InterruptedException {
        Mailbox mailbox = new Mailbox(Integer.MAX_VALUE, System::nanoTime);
        for (int i = 0; i < Mailbox.CROWD; i++) {
            mailbox.putDeferrable(NOTHING);
            assertNotNull(mailbox.poll());
        }
        Thread reader = new Thread(() -> {
            while (!mailbox.hasInputs()) {
                mailbox.await(TimeUnit.MINUTES.toNanos(1));
            }
        });
        mailbox.reader(reader);
        reader.start();
        while (reader.getState() != Thread.State.TIMED_WAITING) {
            Thread.sleep(1);
        }
        mailbox.putDeferrable(NOTHING);
        reader.join(15_000);
        assertFalse(reader.isAlive());
    }
}
