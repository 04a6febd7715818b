package io.sinkron.spring.reactive;

import io.sinkron.common.Limits;
import io.sinkron.spring.support.LockSet;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * A locked method or a transaction, within which nested calls share one lock owner. They can therefore re-enter a lock
 * that the scope holds, instead of waiting for it forever.
 *
 * <p>The cluster grants a lock to all calls of one owner, even if they run concurrently. To exclude each other, these
 * calls also acquire a second lock, each under a different owner name.
 *
 * @param id distinguishes nested scopes that have the same owner
 */
@NullMarked
record Scope(String owner, String id) {
    /**
     * Makes the ids unique to this process. It isn't a random UUID, whose generation may read a device and block an
     * event loop.
     */
    private static final String PREFIX =
            "call-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + "-";

    private static final AtomicLong COUNT = new AtomicLong();

    /** The length to which a long lock name is cut, so that it fits into 512 bytes together with a digest and an id. */
    private static final int MAX_NAME_CHARACTERS = 100;

    /** Returns a new scope. */
    static Scope of(String owner) {
        return new Scope(owner, newId());
    }

    static String newId() {
        return PREFIX + COUNT.incrementAndGet();
    }

    /**
     * Returns the second locks, with which the calls in this scope take turns. The name of each is the original
     * lock's name plus a suffix that begins with {@code #sinkron:}. The original name is shortened only if the result
     * would be too long, because a restricted client's access rights are checked against the part before the suffix.
     */
    LockSet turn(LockSet locks) {
        return locks.names(locks.names().stream().map(this::turn).toList()).owner("");
    }

    private String turn(String lock) {
        String name = lock;
        String suffix = "#sinkron:" + id;
        if ((name + suffix).getBytes(StandardCharsets.UTF_8).length > Limits.MAX_NAME_BYTES) {
            name = name.substring(0, name.offsetByCodePoints(0, MAX_NAME_CHARACTERS))
                    + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
        }
        return name + suffix;
    }
}
