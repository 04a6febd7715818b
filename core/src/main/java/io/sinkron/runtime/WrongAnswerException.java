package io.sinkron.runtime;

import org.jspecify.annotations.NullMarked;

/** An external store has given an answer that its interface doesn't allow. The message completes "The store ...". */
@NullMarked
final class WrongAnswerException extends RuntimeException {
    private static final long serialVersionUID = 1;

    WrongAnswerException(String message) {
        super(message, null, false, false);
    }
}
