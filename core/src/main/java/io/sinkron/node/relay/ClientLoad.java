package io.sinkron.node.relay;

import io.sinkron.Refusal;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientRequest;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the open calls and commands of a member's clients. A <em>command</em>, such as a lock operation, is forwarded
 * to the leader for the log. A <em>call</em>, such as a send to a queue or a keepalive, is made by this member on the
 * client's behalf. The totals stay below the member's own limits, so that the member can still make its own calls. When
 * a total gets close to its limit, each client is limited to an equal share.
 *
 * <p>Commands have a separate total, so that a flood of sends can't keep a lock from being acquired or released. Calls
 * that receive messages have a separate total too, because they wait for a long time and must leave room for sends and
 * acknowledgements. Uses no threads, clocks or I/O.
 */
@NullMarked
final class ClientLoad {
    private static final int CLIENT_CALLS = 2 * ClientLimits.OPEN_CALLS;
    private static final int CLIENT_LISTINGS = 2 * ClientLimits.OPEN_LISTINGS;
    private static final long CLIENT_BYTES = 2L * ClientLimits.OPEN_BYTES;

    /**
     * The total number of open calls at which the member counts as busy. Each client is then limited to an equal share
     * of {@link #SHARED_CALLS}. At a total of {@code BUSY_CALLS + SHARED_CALLS}, that share drops to 0.
     * {@link #BUSY_BYTES} and {@link #SHARED_BYTES} limit the size of the calls in the same way.
     */
    private static final int BUSY_CALLS = 32_768;

    private static final long BUSY_BYTES = 64 << 20;
    private static final int SHARED_CALLS = 16_384;
    private static final long SHARED_BYTES = 32 << 20;

    private final Total calls = new Total();
    private final Total receives = new Total();
    private final Total commands = new Total();
    private int clients;

    /** The number and size of the open requests of one kind, summed over all clients. */
    private final class Total {
        int count;
        long bytes;

        int allowedCount() {
            return (int) allowed(count, BUSY_CALLS, SHARED_CALLS, CLIENT_CALLS);
        }

        long allowedBytes() {
            return allowed(bytes, BUSY_BYTES, SHARED_BYTES, CLIENT_BYTES);
        }

        private long allowed(long total, long busy, long shared, long alone) {
            if (total < busy) {
                return alone;
            }
            return total < busy + shared ? shared / Math.max(1, clients) : 0;
        }

        void add(int more, int moreBytes) {
            count += more;
            bytes += moreBytes;
        }
    }

    /** Sets the number of clients that are served. */
    void clients(int count) {
        clients = count;
    }

    /**
     * Returns a refusal if the open calls of this client, or of all clients together, have reached a limit. Keepalives
     * have a higher limit, so that the load of other clients doesn't make a session expire.
     */
    Optional<Refusal> refusal(ServedClient client, ClientRequest request) {
        if (request.isListing() && client.listings >= CLIENT_LISTINGS) {
            return Optional.of(new Refusal.Overloaded("open listings of a client", CLIENT_LISTINGS));
        }
        if (request.isReceive() && client.receives >= receives.allowedCount()) {
            return Optional.of(new Refusal.Overloaded("open receives of a client", receives.allowedCount()));
        } else if (request.isReceive()) {
            return Optional.empty();
        }
        boolean isKeepAlive = request instanceof ClientRequest.KeepAlive;
        boolean isLockRead = request instanceof ClientRequest.ReadLocks && !request.isListing();
        int most = isKeepAlive ? 2 * CLIENT_CALLS : calls.allowedCount() + (isLockRead ? ClientLimits.LOCK_READS : 0);
        most += request.isSettlement() ? ClientLimits.SETTLEMENTS : 0;
        boolean mayExceedBytes = isKeepAlive
                || isLockRead
                || (request.isSettlement()
                        && client.callBytes < CLIENT_BYTES + ClientLimits.SETTLEMENT_BYTES
                        && calls.bytes < BUSY_BYTES + 2 * SHARED_BYTES);
        if (client.calls.size() - client.receives >= most || calls.count >= BUSY_CALLS + 2 * SHARED_CALLS) {
            return Optional.of(new Refusal.Overloaded("open calls of a client", most));
        } else if (!mayExceedBytes && client.callBytes >= calls.allowedBytes()) {
            return Optional.of(new Refusal.Overloaded("open bytes of a client", calls.allowedBytes()));
        }
        return Optional.empty();
    }

    /** Whether a client is within its limits, so that another of its commands may be forwarded to the leader. */
    boolean mayPropose(ServedClient client) {
        return client.proposed.size() < commands.allowedCount() && client.commandBytes < commands.allowedBytes();
    }

    void opened(ServedClient.OpenCall call) {
        count(call, 1);
    }

    void ended(ServedClient.OpenCall call) {
        count(call, -1);
    }

    /**
     * Adds a call to the totals, or subtracts it. The bytes of receives aren't counted, because each receive is small
     * and their number is limited.
     */
    private void count(ServedClient.OpenCall call, int sign) {
        if (call.isReceive()) {
            receives.add(sign, 0);
            call.client().receives += sign;
        } else {
            calls.add(sign, sign * call.bytes());
            call.client().callBytes += (long) sign * call.bytes();
        }
    }

    void proposed(ServedClient client, int size) {
        commands.add(1, size);
        client.commandBytes += size;
    }

    void proposalEnded(ServedClient client, int size) {
        commands.add(-1, -size);
        client.commandBytes -= size;
    }
}
