package io.sinkron.spi;

/**
 * Reports received or stored bytes that are malformed. The message names what was found, what was allowed, and where.
 */
public final class MalformedMessageException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what was found and what is allowed
     */
    public MalformedMessageException(String message) {
        super(message);
    }
}
