package io.sinkron.examples.api;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Optional;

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

    /** A client that may call the other nodes. */
    default HttpClient newClient(Duration connectTimeout) {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(connectTimeout)
                .build();
    }
}
