package io.sinkron.simulation;

/**
 * The connection to a thing outside of the cluster broke during a call. It is unknown whether the call had its effect,
 * or will still have it.
 */
public final class ConnectionLostException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param message names the thing and the call */
    ConnectionLostException(String message) {
        super(message);
    }
}
