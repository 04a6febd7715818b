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
    static final Duration CONNECT = Duration.ofSeconds(5);

    /**
     * From this Java version on, an HTTP client inspects its TLS context even for plain HTTP, so a dummy context can't
     * be used.
     */
    private static final int JAVA_WITH_QUIC = 26;

    /**
     * The group of all the clients' threads. Java 17 can't close an {@code HttpClient}, but a client's threads inherit
     * the group of the thread that builds it, so {@link #stopAll} can interrupt them.
     */
    private static final ThreadGroup THREADS = new ThreadGroup("sinkron-http-clients");

    private HttpClients() {}

    /**
     * Returns a client for these URLs that trusts the certificate authorities of {@code tls}, or the JVM's default ones
     * if {@code tls} is empty.
     */
    static HttpClient create(List<String> urls, Optional<SSLContext> tls) {
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT);
        if (Runtime.version().feature() < JAVA_WITH_QUIC && urls.stream().allMatch(url -> url.startsWith("http://"))) {
            // Pass a dummy TLS context, because loading the default one slows the start. The dummy is never used, since
            // all URLs are plain HTTP and the client follows no redirects.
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
