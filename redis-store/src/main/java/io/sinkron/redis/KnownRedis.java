package io.sinkron.redis;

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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code redis} in a node's data directory, which names the Redis that has accepted the node's cluster. It
 * tells a Redis that is away from a wrong address. A file that is missing or says anything else only makes the next
 * start need Redis. Thread-safe.
 */
@NullMarked
final class KnownRedis {
    private static final Logger LOG = LoggerFactory.getLogger(KnownRedis.class);

    /** The limit is short, because the file is written on a thread that also runs the store's timers. */
    private static final FileRetry RETRY = FileRetry.upTo(Duration.ofSeconds(2));

    private final Path file;
    private final String name;

    /** The address has no user and no password, so that new credentials lead to the same Redis. */
    KnownRedis(Path directory, RedisAddress address, String prefix) {
        this.file = directory.resolve("redis");
        this.name = "address " + address + "\nprefix " + prefix + "\n";
    }

    /** Returns how this Redis spreads its keys, which decides their names; empty if the node has not served with it. */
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

    /** Notes that the node serves with this Redis. Blocks for the disk. */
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
