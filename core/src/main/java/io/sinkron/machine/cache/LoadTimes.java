package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.machine.cache.LoanMessage.Copy;
import io.sinkron.spi.MemoryValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Reads and removes the load time in a value of a named cache. The load time determines when the entry is refreshed. If
 * the {@link #FLAG} is set in the value's first byte, the last eight bytes are the cluster time of the load.
 *
 * <p>Releases before {@link #LEVEL} reject a value with this flag. Once the cluster is at that level, no member runs
 * such a release, but clients still may. A member therefore removes the time from every value that it sends to such a
 * client. Pure functions.
 */
@NullMarked
public final class LoadTimes {
    /** The feature level from which loaded values may carry their load time. */
    public static final int LEVEL = FeatureLevel.V4;

    /** The bit that is set in a value's first byte if the value ends with its load time. */
    public static final int FLAG = 4;

    private LoadTimes() {}

    /** Whether a value of a named cache ends with a load time. */
    public static boolean isIn(Bytes value) {
        return value.size() > Long.BYTES && (value.at(0) & FLAG) != 0;
    }

    /** Returns a value's load time, in cluster time. {@link #isIn} must be true for the value. */
    public static long of(Bytes value) {
        return ByteBuffer.wrap(value.array()).getLong(value.size() - Long.BYTES);
    }

    /** Returns a key's value without its load time, as the releases before {@link #LEVEL} would write it. */
    static Bytes without(Bytes key, Bytes value) {
        if (CacheKeys.generation(key) == 0 || !isIn(value)) {
            return value;
        }
        byte[] bytes = Arrays.copyOf(value.array(), value.size() - Long.BYTES);
        bytes[0] = (byte) (bytes[0] & ~FLAG);
        return Bytes.wrap(bytes);
    }

    static Present without(Bytes key, Present present) {
        return new Present(without(key, present.value()), present.version(), present.ttlMillis());
    }

    static Copy without(Copy copy) {
        MemoryValue line = copy.value();
        Bytes value = line.deleted() ? line.value() : without(copy.key(), line.value());
        return new Copy(
                copy.key(),
                copy.loan(),
                new MemoryValue(line.version(), line.deleted(), value, line.expiresAtMillis(), line.recent()));
    }

    static Answer without(Answer answer) {
        if (answer instanceof Value read) {
            Bytes value = without(read.key(), read.value());
            return new Value(read.key(), value, read.version(), read.state(), read.hit(), read.expiresAtMillis());
        } else if (answer instanceof Updated updated) {
            return new Updated(
                    updated.key(),
                    updated.effect(),
                    updated.value().map(value -> without(updated.key(), value)),
                    updated.version(),
                    updated.expiresAtMillis(),
                    updated.repeated());
        }
        return answer;
    }
}
