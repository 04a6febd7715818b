package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The messages between a client's cache and its member's. They arrive once each, until their connection breaks;
 * nothing outlasts a connection. They keep their order, but those of leases and recalls may overtake the others. Immutable.
 */
@NullMarked
public sealed interface LoanMessage extends Message {
    /** The updater of a client's {@link CacheRequest.Update} at its member, which sends {@link Decide} instead. */
    Updater AT_CLIENT = (present, clusterMillis) -> new Change.Compute((value, millis, end) -> {});

    /** A message of a client. */
    sealed interface FromClient extends LoanMessage {
        /** Whether the member answers it, so that its silence means something. */
        default boolean isAnswered() {
            return this instanceof Renew || this instanceof Ask || this instanceof Decided;
        }
    }

    /** A message of a member. */
    sealed interface FromMember extends LoanMessage {}

    /** Asks for a {@link Lease}. */
    record Renew() implements FromClient {}

    /**
     * Lets the client read its copies.
     *
     * @param nanos for how long, by the client's clock, from when it has asked; 0 if the member has no lease to share
     */
    record Lease(long nanos, long clusterMillis) implements FromMember {}

    /** Reports that the client has dropped all copies, and reads none that it gets on this connection. */
    record Release() implements FromClient {}

    /**
     * Demands a copy back.
     *
     * @param number grows with each recall
     * @param key empty for all copies
     */
    record Recall(long number, Bytes key) implements FromMember {}

    /** Confirms the recalls up to this number. */
    record Recalled(long number) implements FromClient {}

    /** Gives a copy back unasked. Ignored if the member has lent the line again meanwhile. */
    record Return(Bytes key, long loan) implements FromClient {}

    /**
     * Names the copies that the client has read since its last such message.
     *
     * @param loans the numbers of their loans, in ascending order
     */
    record Used(List<Long> loans) implements FromClient {
        /** The most loans of one message. */
        public static final int MAX_LOANS = 1 << 16;

        /** Takes an immutable copy. */
        public Used {
            loans = List.copyOf(loans);
        }
    }

    /**
     * Makes a request, which the member answers once.
     *
     * @param number names this attempt of a call; never repeated on a connection
     * @param room the bytes that the client has reserved for a value in the member's messages
     * @param isBlind whether an update needs only the present value's version, not its bytes
     */
    record Ask(long number, CacheRequest request, long timeoutNanos, int room, boolean isBlind) implements FromClient {}

    /** Answers a request without effect whose value has more bytes than the client has reserved. */
    record TooLarge(int bytes) implements Answer {}

    /** Ends a request that had no effect yet. */
    record Cancel(long number) implements FromClient {}

    /**
     * Asks for the change of an update, while the member holds the line.
     *
     * @param version of the line, also if the key is absent. The change is made at this version or not at all
     * @param knownAfter the line remembers all writes with an idempotency key after this version, and this update is
     *     not among them; {@link #UNRECORDED} if this update has no key
     */
    record Decide(long number, int run, long version, Optional<Present> present, long knownAfter, long clusterMillis)
            implements FromMember {
        /** A version that no line reaches. */
        public static final long UNRECORDED = Long.MAX_VALUE;
    }

    /** Answers {@link Decide}, never with a function or a failure. */
    record Decided(long number, int run, Change change) implements FromClient {}

    /** Ends a request, and may lend its line. */
    record Answered(long number, Answer answer, Optional<Copy> copy, long clusterMillis) implements FromMember {}

    /** Reports a change of a cache that the client listens to. */
    record Notice(Bytes key, long version, ChangeKind kind, boolean evicted) implements FromMember {}

    /**
     * A lent line.
     *
     * @param loan grows with each loan
     * @param value without remembered writes
     */
    record Copy(Bytes key, long loan, MemoryValue value) {}
}
