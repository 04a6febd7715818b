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
 * A message between a client's cache and its member. The member <em>lends</em> the client copies of its lines (its own
 * copies of keys), and <em>recalls</em> them when they must no longer be read. The client may read its copies only
 * while it has a {@link Lease}.
 *
 * <p>Each message arrives exactly once unless the connection breaks, and no loan, lease or request carries over to the
 * next connection. Messages keep their order, except that those about leases and recalls may overtake the others.
 * Immutable.
 */
@NullMarked
public sealed interface LoanMessage extends Message {
    /**
     * The placeholder for the updater of a client's {@link CacheRequest.Update}, because a function can't be sent.
     * Instead of running it, the member asks the client for the change with a {@link Decide}.
     */
    Updater AT_CLIENT = (present, clusterMillis) -> new Change.Compute((value, millis, end) -> {});

    /** A message from a client to its member. */
    sealed interface FromClient extends LoanMessage {
        /** Whether the member answers this message, so that a missing answer indicates a failure. */
        default boolean isAnswered() {
            return this instanceof Renew || this instanceof Ask || this instanceof Decided;
        }
    }

    /** A message from a member to its client. */
    sealed interface FromMember extends LoanMessage {}

    /** Asks for a {@link Lease}. */
    record Renew() implements FromClient {}

    /**
     * Allows the client to read its copies for a limited time.
     *
     * @param nanos the duration by the client's clock, counted from when it sent {@link Renew}; 0 if the member can't
     *     grant a lease, for example because it has none itself
     */
    record Lease(long nanos, long clusterMillis) implements FromMember {}

    /** Reports that the client has dropped all its copies, and won't use any that still arrive on this connection. */
    record Release() implements FromClient {}

    /**
     * Tells the client to drop its copy of a key.
     *
     * @param number identifies the recall, and grows with each one
     * @param key the key, or empty to recall all copies
     */
    record Recall(long number, Bytes key) implements FromMember {}

    /** Confirms the recalls up to this number. */
    record Recalled(long number) implements FromClient {}

    /**
     * Reports that the client has dropped a copy without a recall. Ignored if the member has lent the key again since.
     */
    record Return(Bytes key, long loan) implements FromClient {}

    /**
     * Names the copies that the client has read since its last such message.
     *
     * @param loans the numbers of their loans, in ascending order
     */
    record Used(List<Long> loans) implements FromClient {
        /** The maximum number of loans that one message lists. */
        public static final int MAX_LOANS = 1 << 16;

        /** Makes an immutable copy of the list. */
        public Used {
            loans = List.copyOf(loans);
        }
    }

    /**
     * Starts a request, which the member ends with one {@link Answered}.
     *
     * @param number identifies this attempt of a call, and is unique on its connection
     * @param room the size of the largest value that the member may send in response
     * @param isBlind whether an update needs only the version of the current value, and not its bytes
     */
    record Ask(long number, CacheRequest request, long timeoutNanos, int room, boolean isBlind) implements FromClient {}

    /**
     * Reports that the value which the member would send is larger than {@link Ask#room}. The request had no effect,
     * and the client repeats it with more room.
     */
    record TooLarge(int bytes) implements Answer {}

    /** Cancels a request, unless it has already taken effect. */
    record Cancel(long number) implements FromClient {}

    /**
     * Asks the client which change its update makes. The member holds the key's line while it waits for the answer.
     *
     * @param version the line's version, which even an absent key has. The change is applied only at this version
     * @param knownAfter the line remembers the idempotency keys of all writes after this version, and none of those
     *     writes was an earlier attempt of this update; {@link #UNRECORDED} if this update has no idempotency key
     */
    record Decide(long number, int run, long version, Optional<Present> present, long knownAfter, long clusterMillis)
            implements FromMember {
        /** The {@code knownAfter} of an update without an idempotency key. It is above every real version. */
        public static final long UNRECORDED = Long.MAX_VALUE;
    }

    /**
     * Answers a {@link Decide}. The change is never {@link Change.Compute} or {@link Change.Failed}, which the client
     * handles itself.
     */
    record Decided(long number, int run, Change change) implements FromClient {}

    /** Answers an {@link Ask}, and may lend the client a copy of the key. */
    record Answered(long number, Answer answer, Optional<Copy> copy, long clusterMillis) implements FromMember {}

    /** Reports a change of a cache that the client listens to. */
    record Notice(Bytes key, long version, ChangeKind kind, boolean evicted) implements FromMember {}

    /**
     * A copy of a key that the member lends to the client.
     *
     * @param loan identifies the loan, and grows with each one
     * @param value the key's value, without the idempotency keys of its recent writes
     */
    record Copy(Bytes key, long loan, MemoryValue value) {}
}
