package io.sinkron.lock;

import io.sinkron.NodeId;
import java.util.List;

/**
 * A session with the locks that its owners hold and wait for. Immutable.
 *
 * @param session the session's id
 * @param label the text that it was given for people; may be empty
 * @param ttlMillis how long it lives without a sign of its client, in milliseconds
 * @param node the node that it was opened at
 * @param holds the locks that its owners hold
 * @param waits the locks that its owners wait for
 */
public record SessionStatus(
        String session, String label, long ttlMillis, NodeId node, List<Hold> holds, List<Wait> waits) {
    /**
     * Makes immutable copies.
     *
     * @param session the session's id
     * @param label the text that it was given for people
     * @param ttlMillis how long it lives without a sign of its client, in milliseconds
     * @param node the node that it was opened at
     * @param holds the locks that its owners hold
     * @param waits the locks that its owners wait for
     */
    public SessionStatus {
        holds = List.copyOf(holds);
        waits = List.copyOf(waits);
    }

    /**
     * A lock that an owner of the session holds.
     *
     * @param lock the lock's name
     * @param owner the owner's name in the session
     * @param mode how it is held
     * @param token the fencing token of the hold
     */
    public record Hold(String lock, String owner, LockMode mode, long token) {}

    /**
     * A lock that an owner of the session waits for.
     *
     * @param lock the lock's name
     * @param owner the owner's name in the session
     * @param mode how the owner wants to hold it
     * @param position its place in the lock's queue, from 1
     */
    public record Wait(String lock, String owner, LockMode mode, int position) {}
}
