package io.sinkron.examples.api;

import java.util.Optional;
import javax.net.ssl.SSLContext;

/** How this node calls the HTTP API of the other nodes. Thread-safe. */
public interface PeerAccess {
    /** Without TLS and tokens. */
    PeerAccess PLAIN = new PeerAccess() {};

    /** The URL of a node's API, without a slash at its end. */
    default String url(String address) {
        return "http://" + address;
    }

    /** The value of the {@code Authorization} field, if the nodes ask for tokens. */
    default Optional<String> authorization() {
        return Optional.empty();
    }

    /** Returns whether {@link #authorization} gets all events, also those of caches. */
    default boolean seesKeys() {
        return true;
    }

    /** Returns the TLS settings for calling the other nodes. They are a new object whenever their files have changed. */
    default Optional<SSLContext> trust() {
        return Optional.empty();
    }
}
