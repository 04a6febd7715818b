package recipes;

import io.sinkron.spring.WithLock;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Several transactions within one lock. */
public class Batches {
    private final Bookings bookings;

    public interface Bookings {
        /** Begins a transaction, and within it calls a {@code @WithLock} method that locks the same account. */
        Mono<Void> bookInTransaction(String account, long cents);
    }

    public Batches(Bookings bookings) {
        this.bookings = bookings;
    }

    @WithLock("'account/' + #account")
    public Mono<Void> bookAll(String account, Flux<Long> amounts) {
        return amounts.flatMap(cents -> bookings.bookInTransaction(account, cents)).then();
    }
}
