package io.sinkron.machine.raft.search;

/** A violation of an invariant. */
final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Violation(String message) {
        super(message, null, false, false);
    }
}
