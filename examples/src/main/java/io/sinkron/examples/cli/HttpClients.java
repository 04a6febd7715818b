package io.sinkron.examples.cli;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.NullMarked;

/** Creates the commands' HTTP clients so that they delay neither the start nor the exit of the process. Thread-safe. */
@NullMarked
public final class HttpClients {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** From this version on, a client inspects its TLS context even for plain HTTP. */
    private static final int JAVA_WITH_QUIC = 26;

    /** Java 17 can't close a client, but the client's threads inherit the group of the thread that builds it. */
    private static final ThreadGroup THREADS = new ThreadGroup("sinkron-http-clients");

    private HttpClients() {}

    /** Returns a client for these URLs that trusts the authorities of {@code tls}, or else those of the JVM. */
    static HttpClient create(List<String> urls, Optional<SSLContext> tls) {
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT);
        if (Runtime.version().feature() < JAVA_WITH_QUIC && urls.stream().allMatch(url -> url.startsWith("http://"))) {
            // The default context would load all of TLS. This one is never used, as the client follows no redirects.
            builder.sslContext(new SSLContext(null, null, "none") {}).sslParameters(new SSLParameters());
        } else {
            tls.ifPresent(builder::sslContext);
        }
        return CompletableFuture.supplyAsync(builder::build, task -> new Thread(THREADS, task).start())
                .join();
    }

    /**
     * Stops all clients. Call this just before the process exits, because the JVM's exit waits 300 ms for threads that
     * are in a system call, as a client's selector is.
     */
    public static void stopAll() {
        THREADS.interrupt();
    }
}
