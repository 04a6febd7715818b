package io.sinkron.simulation;

import io.sinkron.lock.FencingGuard;
import java.util.Objects;
import java.util.Optional;

/**
 * A value outside of the cluster that a lock guards, such as a row of a database with a column for the fencing token.
 * It refuses the requests of a client that has lost its lock without knowing it, once a later holder has read or
 * written.
 *
 * <p>Reads need the token as well. Otherwise a late write of the former holder could come between the new holder's read
 * and write.
 *
 * @param <T> the value's type; immutable
 */
public final class FencedRegister<T> {
    private final Remote remote;
    private final FencingGuard guard = new FencingGuard();
    private T value;

    /**
     * Creates a register that exists outside of the cluster.
     *
     * @param remote the way to it
     * @param initial its first value
     */
    public FencedRegister(Remote remote, T initial) {
        this.remote = Objects.requireNonNull(remote, "remote");
        this.value = Objects.requireNonNull(initial, "initial");
    }

    /**
     * Reads it over the network. From now on requests with lower tokens are refused.
     *
     * @param token the {@linkplain io.sinkron.lock.LockHandle#fencingToken fencing token} of the lock that guards it
     * @return the value; empty if a later holder has used the register already
     * @throws ConnectionLostException if the connection breaks
     */
    public Optional<T> read(long token) {
        return remote.call(
                "read with token " + token, () -> guard.admits(token) ? Optional.of(value) : Optional.empty());
    }

    /**
     * Writes it over the network.
     *
     * @param token the fencing token
     * @param newValue the new value
     * @return false if a later holder has used the register already; then nothing is changed
     * @throws ConnectionLostException if the connection breaks: it may be written, now or later
     */
    public boolean write(long token, T newValue) {
        return remote.call("write " + newValue + " with token " + token, () -> {
            boolean isAdmitted = guard.admits(token);
            if (isAdmitted) {
                value = newValue;
            }
            return isAdmitted;
        });
    }

    /** {@return the value, at once: for invariants} */
    public T value() {
        return value;
    }

    @Override
    public String toString() {
        return String.valueOf(value);
    }
}
