package io.sinkron.examples.migrate;

import org.jspecify.annotations.NullMarked;

/**
 * A migration was refused, or failed. The message names the cause, and often what to do next; the old data is
 * unchanged.
 */
@NullMarked
public final class MigrationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MigrationException(String message) {
        super(message);
    }

    MigrationException(String message, Throwable cause) {
        super(message, cause);
    }
}
