package io.sinkron.service.queue;

import io.sinkron.spi.VersionTicket;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the tickets of one process's overlapping {@code sendLatest} calls in the order of those calls. A
 * <em>ticket</em> is a sequence number from the queue's <em>owner</em>, the member that serves the queue, by which the
 * store decides which message of a key is the latest. The requests for tickets can overtake each other when a
 * connection breaks or the queue's owner changes. A key has an entry here only while a call waits for its ticket.
 * Thread-safe.
 */
@NullMarked
final class TicketOrder {
    private record Key(String queue, String group) {}

    private final Map<Key, CompletableFuture<VersionTicket>> last = new ConcurrentHashMap<>();

    /**
     * Returns the ticket for a new call, once the key's earlier calls have theirs.
     *
     * @param drawn completes with the ticket that the owner has issued for this call, or with
     *     {@link VersionTicket#NONE} if the call got none; it must not fail
     */
    @SuppressWarnings("FutureReturnValueIgnored") // the removal can't fail
    CompletableFuture<VersionTicket> next(String queue, String group, CompletableFuture<VersionTicket> drawn) {
        Key key = new Key(queue, group);
        CompletableFuture<VersionTicket> ticket =
                last.merge(key, drawn, (earlier, own) -> earlier.thenCombine(own, TicketOrder::behind));
        ticket.thenRun(() -> last.remove(key, ticket));
        return ticket;
    }

    /**
     * Returns a call's ticket, adjusted so that it isn't below the previous call's ticket, {@code earlier}. The result
     * is normally {@code own}. If {@code earlier} is higher, the result is a ticket just above {@code earlier}. Only
     * {@link VersionTicket#step}, the least significant part of a ticket, is raised, so the result stays below all
     * tickets that the owner issues later.
     */
    private static VersionTicket behind(VersionTicket earlier, VersionTicket own) {
        return earlier.isAbove(own)
                ? new VersionTicket(earlier.epoch(), earlier.series(), earlier.number(), earlier.step() + 1)
                : own;
    }
}
