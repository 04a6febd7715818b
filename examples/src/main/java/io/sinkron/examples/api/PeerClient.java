package io.sinkron.examples.api;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for the other nodes' APIs. It is created on first use, and again when the TLS files have changed, so
 * that no connection or TLS session of a former authority is reused. Thread-safe.
 */
@NullMarked
final class PeerClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private final PeerAccess access;
    private Optional<SSLContext> trusted = Optional.empty();
    private @Nullable HttpClient client;

    PeerClient(PeerAccess access) {
        this.access = access;
    }

    synchronized HttpClient get() {
        Optional<SSLContext> trust = access.trust();
        if (client == null || !trust.equals(trusted)) {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_TIMEOUT);
            trust.ifPresent(builder::sslContext);
            client = builder.build();
            trusted = trust;
        }
        return client;
    }
}
