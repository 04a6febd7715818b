package io.sinkron.outbox;

import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells the senders of this process which outbox a running relay reads. The relay finds that out on request, and on its
 * own thread: on a sender's thread, a routing data source would choose the sender's tenant.
 */
@NullMarked
final class RelayLocation {
    private static final Set<RelayLocation> RUNNING = ConcurrentHashMap.newKeySet();

    private final AtomicReference<@Nullable CompletableFuture<Boolean>> request = new AtomicReference<>();
    private volatile @Nullable Location last;
    private boolean hasStopped;

    /** Runs an action if no relay reads an outbox. It doesn't block, and does nothing if a relay can't answer. */
    static void ifUnread(Location written, Runnable action) {
        if (isRead(written)) {
            return;
        }
        // The last answers may predate a migration or a restart of the database.
        CompletableFuture<?>[] answers =
                RUNNING.stream().map(RelayLocation::ask).toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(answers).thenRun(() -> {
            if (!RUNNING.isEmpty() && !isRead(written)) {
                action.run();
            }
        });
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

    /** Leaves an open request to the other relays. */
    synchronized void stop() {
        hasStopped = true;
        RUNNING.remove(this);
        ask().complete(true);
    }

    /** Answers the open request, if there is one. A failure drops it. */
    void answer(Database database) throws SQLException {
        CompletableFuture<Boolean> open = request.getAndSet(null);
        if (open != null) {
            last = database.locate();
            open.complete(true);
        }
    }
}
