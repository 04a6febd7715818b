package io.sinkron.redis;

import io.sinkron.logging.Log;
import io.sinkron.redis.RedisServers.Slots;
import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Manages the file {@code redis} in a node's data directory, which records the Redis that the node has used
 * successfully. At startup, the node can thus distinguish an outage of that Redis from a wrong address. If the file is
 * missing or has other content, the only consequence is that Redis must be reachable for the node to start.
 * Thread-safe.
 */
@NullMarked
final class KnownRedis {
    private static final Log LOG = Log.of(KnownRedis.class);

    /** Retries a refused rename only briefly, because the thread that writes the file also runs the store's timers. */
    private static final FileRetry RETRY = FileRetry.upTo(Duration.ofSeconds(2));

    private final Path file;
    private final String name;

    /** The recorded address omits the user and the password, so a Redis is still recognized after they change. */
    KnownRedis(Path directory, RedisAddress address, String prefix) {
        this.file = directory.resolve("redis");
        this.name = "address " + address + "\nprefix " + prefix + "\n";
    }

    /**
     * Returns how this Redis distributes keys over hash slots, which determines the names of the keys. Returns empty if
     * the file doesn't record this Redis.
     */
    Optional<Slots> slots() {
        return Arrays.stream(Slots.values()).filter(this::isWritten).findFirst();
    }

    private boolean isWritten(Slots slots) {
        byte[] expected = text(slots);
        try {
            return Files.size(file) == expected.length && Arrays.equals(Files.readAllBytes(file), expected);
        } catch (IOException missing) {
            return false;
        }
    }

    /** Records in the file that the node uses this Redis. Blocks while writing; a failure is only logged. */
    synchronized void served(Slots slots) {
        if (isWritten(slots)) {
            return;
        }
        Path temporary = file.resolveSibling("redis.new");
        try {
            Files.write(
                    temporary,
                    text(slots),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.SYNC);
            RETRY.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            LOG.warn("Can't write {} ({}), so this node's next start needs Redis to be reachable", file, e.toString());
        }
    }

    private byte[] text(Slots slots) {
        return (name + "slots " + slots + "\n").getBytes(StandardCharsets.UTF_8);
    }
}
