package io.sinkron.transport.inmemory.check;

import io.sinkron.Bytes;
import io.sinkron.common.XxHash64;
import io.sinkron.simulation.check.Model;
import java.util.Objects;
import java.util.Optional;

/**
 * A register whose value carries a version that grows with each write, with compare-and-set by version: one key of the
 * coherent cache. The register chooses the version of a write, so the model accepts any greater one. After a write with
 * an unknown answer the version stays open until a read returns it. Stateless.
 */
public final class VersionedRegister
        implements Model<VersionedRegister.State, VersionedRegister.Input, VersionedRegister.Output> {
    /** Writes unconditionally. */
    public static final long ANY_VERSION = -1;

    /**
     * @param value empty while there is none
     * @param version the version of the value, or of its absence
     * @param exact whether the version is known exactly; otherwise it is greater than this one
     */
    public record State(Optional<Bytes> value, long version, boolean exact) {
        private boolean mayHave(long seen) {
            return exact ? version == seen : seen > version;
        }

        private State having(long seen) {
            return exact ? this : new State(value, seen, true);
        }
    }

    /** A request for a key. */
    public sealed interface Input {
        /** The key. */
        Bytes key();
    }

    /** Reads. */
    public record Get(Bytes key) implements Input {
        @Override
        public String toString() {
            return "get " + key.asUtf8();
        }
    }

    /** Writes if the version is the given one, 0 for an absent value; {@link #ANY_VERSION} writes unconditionally. */
    public record Put(Bytes key, Bytes value, long ifVersion) implements Input {
        @Override
        public String toString() {
            return "put " + key.asUtf8() + " = " + value.asUtf8() + condition(ifVersion);
        }
    }

    /** Deletes, with the condition of {@link Put}. */
    public record Delete(Bytes key, long ifVersion) implements Input {
        @Override
        public String toString() {
            return "delete " + key.asUtf8() + condition(ifVersion);
        }
    }

    /** Writes the result of a function of the present value; see {@link #derived}. */
    public record Derive(Bytes key, String mark) implements Input {
        @Override
        public String toString() {
            return "derive " + key.asUtf8() + " by " + mark;
        }
    }

    /** Returns the result of {@link Derive}: a text with the mark and a hash of the value. */
    public static Bytes derived(Optional<Bytes> value, String mark) {
        String from = value.map(bytes -> Long.toHexString(XxHash64.hash(bytes.array(), 0)))
                .orElse("nothing");
        return Bytes.utf8(mark + " of " + from);
    }

    /** An answer for a key. */
    public sealed interface Output {}

    /** The key has this value. */
    public record Found(Bytes value, long version) implements Output {
        @Override
        public String toString() {
            return value.asUtf8() + " version " + version;
        }
    }

    /** The key has no value; the version is at least that of the last delete. */
    public record Missing(long version) implements Output {}

    /** The write succeeded with this version. */
    public record Written(long version) implements Output {}

    /** The delete succeeded; {@code existed} tells whether there was a value. */
    public record Deleted(boolean existed) implements Output {}

    /** The version differs, and nothing was written; 0 for an absent value. */
    public record Mismatch(long version) implements Output {}

    /** The model. */
    public VersionedRegister() {}

    @Override
    public State initial() {
        return new State(Optional.empty(), 0, true);
    }

    @Override
    public Optional<State> step(State state, Input input, Output output) {
        Objects.requireNonNull(output, "output");
        if (output instanceof Mismatch mismatch) {
            return mismatch(state, condition(input), mismatch.version());
        }
        if (input instanceof Get) {
            return get(state, output);
        }
        if (input instanceof Put put && output instanceof Written written) {
            return isNewer(state, written.version()) && mayMatch(state, put.ifVersion())
                    ? Optional.of(new State(Optional.of(put.value()), written.version(), true))
                    : Optional.empty();
        }
        if (input instanceof Derive derive) {
            return derive(state, derive, output);
        }
        if (input instanceof Delete delete && output instanceof Deleted deleted) {
            return deleted.existed() == state.value().isPresent() && mayMatch(state, delete.ifVersion())
                    ? Optional.of(afterDelete(state))
                    : Optional.empty();
        }
        return Optional.empty();
    }

    /** The answer has the written value, or only its version if there were later writes. */
    private static Optional<State> derive(State state, Derive derive, Output output) {
        Bytes value = derived(state.value(), derive.mark());
        long version = output instanceof Found found && found.value().equals(value)
                ? found.version()
                : output instanceof Written written ? written.version() : 0;
        return isNewer(state, version) ? Optional.of(new State(Optional.of(value), version, true)) : Optional.empty();
    }

    private static boolean isNewer(State state, long version) {
        return version > state.version() + (state.exact() ? 0 : 1);
    }

    @Override
    public Optional<State> stepUnknown(State state, Input input) {
        if (input instanceof Get || !mayMatch(state, condition(input))) {
            return Optional.empty();
        }
        if (input instanceof Derive derive) {
            return Optional.of(new State(Optional.of(derived(state.value(), derive.mark())), state.version(), false));
        }
        return Optional.of(
                input instanceof Put put
                        ? new State(Optional.of(put.value()), state.version(), false)
                        : afterDelete(state));
    }

    private static String condition(long ifVersion) {
        return ifVersion == ANY_VERSION ? "" : " if version " + ifVersion;
    }

    private static long condition(Input input) {
        if (input instanceof Put put) {
            return put.ifVersion();
        }
        return input instanceof Delete delete ? delete.ifVersion() : ANY_VERSION;
    }

    private static Optional<State> get(State state, Output output) {
        if (output instanceof Found found) {
            return state.value().filter(found.value()::equals).isPresent() && state.mayHave(found.version())
                    ? Optional.of(state.having(found.version()))
                    : Optional.empty();
        }
        // Once main memory has forgotten the key, nodes may return different versions, none below an earlier one.
        long least = state.version() + (state.exact() ? 0 : 1);
        return output instanceof Missing missing && state.value().isEmpty() && missing.version() >= least
                ? Optional.of(state)
                : Optional.empty();
    }

    private static boolean mayMatch(State state, long ifVersion) {
        if (ifVersion == ANY_VERSION) {
            return true;
        }
        return ifVersion == 0 ? state.value().isEmpty() : state.value().isPresent() && state.mayHave(ifVersion);
    }

    private static Optional<State> mismatch(State state, long ifVersion, long seen) {
        if (ifVersion == ANY_VERSION || seen == ifVersion) {
            return Optional.empty();
        }
        if (seen == 0) {
            return state.value().isEmpty() ? Optional.of(state) : Optional.empty();
        }
        return state.value().isPresent() && state.mayHave(seen) ? Optional.of(state.having(seen)) : Optional.empty();
    }

    /** A delete's answer doesn't have the tombstone's version. The version of an absent key may stay or grow. */
    private static State afterDelete(State state) {
        if (state.value().isPresent()) {
            return new State(Optional.empty(), state.version(), false);
        }
        return new State(Optional.empty(), state.version() - (state.exact() ? 1 : 0), false);
    }
}
