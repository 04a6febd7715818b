package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReservationTest {
    @Test
    void aWithdrawalEndsThePresentStepAndAllLaterOnes() {
        List<String> ended = new ArrayList<>();
        Reservation reservation = new Reservation();
        reservation.onWithdrawal(() -> ended.add("earlier"));
        reservation.onWithdrawal(() -> ended.add("present"));

        reservation.withdraw();
        reservation.onWithdrawal(() -> ended.add("later"));

        assertEquals(List.of("present", "later"), ended);
    }
}
