package io.sinkron.examples.http;

/** The body of an answer that is sent in pieces, such as a stream of events. It ends at the latest when the client hangs up or the server closes. */
@FunctionalInterface
public interface ResponseStream {
    /**
     * Begins to send. Called once, on the connection's thread, which it must not block.
     *
     * @return ends the sending; called once, when the connection is about to close or is closed
     */
    Runnable begin(Sink sink);

    /**
     * Whether the body is complete after any piece, as a stream of events is. A server that closes ends such a body in
     * order. Any other body then lacks its last chunk, so that the client sees the cut.
     */
    default boolean mayEndAnywhere() {
        return true;
    }

    /** Takes the pieces of the body. Thread-safe. */
    interface Sink {
        /**
         * Sends a piece, unless the client is slow.
         *
         * @param piece not to be changed from now on, so that many connections can share it
         * @return false if the client hasn't taken enough of what it was sent before; the piece is dropped then
         */
        boolean send(byte[] piece);

        /** Ends the body and the connection. The client can tell an incomplete body by its missing last chunk. */
        void end(boolean isComplete);
    }
}
