package io.sinkron.outbox;

import io.sinkron.runtime.SystemPlatform;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets a <i>sender</i>, which is a thread that inserts messages into an outbox table, check that a
 * {@linkplain OutboxRelay relay} of this process reads that table. Each relay has one instance, and looks up its own
 * {@link Location} when a sender asks. It does so on the relay's thread, because on a sender's thread a routing data
 * source would select the sender's tenant.
 */
@NullMarked
final class RelayLocation {
    private static final Set<RelayLocation> RUNNING = ConcurrentHashMap.newKeySet();
    private static final Duration START_WAIT = Duration.ofSeconds(5);

    private final AtomicReference<@Nullable CompletableFuture<Boolean>> request = new AtomicReference<>();
    private final CompletableFuture<Boolean> hasTried = new CompletableFuture<>();
    private volatile @Nullable Location last;

    /** Unlike {@link #last}, this is set only if the table exists. */
    private volatile @Nullable Location read;

    private boolean hasStopped;

    /**
     * Runs an action if relays are running in this process, but none of them reads the given outbox. Doesn't block, and
     * does nothing if a relay fails to look up its location.
     */
    static void ifUnread(Location written, Runnable action) {
        if (isRead(written)) {
            return;
        }
        // Ask the relays again, because their last locations may predate a migration or a restart of the database.
        CompletableFuture<?>[] answers =
                RUNNING.stream().map(RelayLocation::ask).toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(answers).thenRun(() -> {
            if (!RUNNING.isEmpty() && !isRead(written)) {
                action.run();
            }
        });
    }

    /**
     * Returns whether a relay of this process has read the given outbox. It waits for relays that have only just
     * started, but not for long, because they may need the caller's connection.
     */
    static boolean isReadOnceStarted(Location written) {
        return RUNNING.stream().anyMatch(relay -> {
            if (!SystemPlatform.shared().awaitUninterruptibly(relay.hasTried, START_WAIT.toNanos())) {
                relay.hasTried.complete(true);
            }
            return written.isSameOutbox(relay.read);
        });
    }

    /** Returns whether every relay of this process has found its table. */
    static boolean areAllKnown() {
        return RUNNING.stream().allMatch(relay -> relay.read != null);
    }

    /** Notes that the relay has tried to read its table, and where it has found it. A failure keeps the last location. */
    void tried(@Nullable Location found) {
        if (found != null) {
            read = found;
        }
        hasTried.complete(true);
    }

    private static boolean isRead(Location written) {
        return RUNNING.stream().anyMatch(relay -> written.isSameOutbox(relay.last));
    }

    private CompletableFuture<Boolean> ask() {
        CompletableFuture<Boolean> created = new CompletableFuture<>();
        CompletableFuture<Boolean> open = request.compareAndExchange(null, created);
        return open == null ? created : open;
    }

    synchronized void register() {
        if (!hasStopped) {
            RUNNING.add(this);
        }
    }

    /** Unregisters this relay and completes its pending request, so that {@link #ifUnread} doesn't wait for it. */
    synchronized void stop() {
        hasStopped = true;
        RUNNING.remove(this);
        tried(null);
        ask().complete(true);
    }

    /** Looks up this relay's location if a sender has asked for it. If that fails, the request is never answered. */
    void answer(Database database) throws SQLException {
        CompletableFuture<Boolean> open = request.getAndSet(null);
        if (open != null) {
            last = database.locate();
            open.complete(true);
        }
    }
}
