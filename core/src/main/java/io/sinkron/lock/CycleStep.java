package io.sinkron.lock;

/**
 * One owner of a cycle of owners that wait for each other. Immutable.
 *
 * @param owner the owner that waits
 * @param label the text that {@link LockRequest#label} gave its request for people; may be empty
 * @param waitsFor the lock that it waits for
 * @param mode the mode that it asked for
 * @param heldBy the owner that it waits for, which is the next step's: a holder, or a waiter ahead in the lock's queue
 * @param heldMode the mode in which {@code heldBy} holds the lock, or asked for it
 */
public record CycleStep(
        LockOwner owner, String label, String waitsFor, LockMode mode, LockOwner heldBy, LockMode heldMode) {}
