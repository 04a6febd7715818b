package io.sinkron.examples.http;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Makes URLs with the host names of containers usable. For a name with an underscore, such as {@code shop_sinkron_1},
 * {@link URI} reports no host, and the JDK's HTTP client rejects the URL. This class replaces such a name by its
 * address, at each call, because a container may get another address when it restarts. All other URLs stay as they are.
 *
 * <p>With TLS, the server's certificate must then contain that address. Keeping the name would not help, because the
 * JDK doesn't match a name with an underscore against a certificate. Thread-safe.
 */
@NullMarked
public final class HostNames {
    private static final int MAX_PORT = 65_535;
    private static final Pattern AUTHORITY = Pattern.compile("([\\w-]+(?:\\.[\\w-]+)*\\.?)(?::(\\d{1,5}))?");
    private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|\\[(::|(0:){7})1]");

    /** Runs the DNS lookups, which block. The pool has at most one busy thread for each waiting request. */
    private static final Executor LOOK_UPS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "sinkron-http-resolver");
        thread.setDaemon(true);
        return thread;
    });

    /** Finds the address of a name. */
    interface Resolver {
        InetAddress address(String name) throws UnknownHostException;
    }

    private HostNames() {}

    /** Returns whether a URL has a host, with or without underscores, and no port that is out of range. */
    public static boolean hasHost(URI url) {
        if (url.getHost() != null) {
            return url.getPort() <= MAX_PORT;
        }
        Matcher parts = authority(url);
        return parts.matches() && (parts.group(2) == null || Integer.parseInt(parts.group(2)) <= MAX_PORT);
    }

    /** Returns whether a host, as written in a URL, is {@code localhost} or a loopback address. Looks up no name. */
    public static boolean isLoopback(String host) {
        return LOOPBACK.matcher(host).matches();
    }

    /** Returns the URL in a form that the JDK accepts. Blocks only if it must replace the host's name. */
    public static URI resolve(URI url) throws UnknownHostException {
        return resolve(url, InetAddress::getByName);
    }

    static URI resolve(URI url, Resolver resolver) throws UnknownHostException {
        if (url.getHost() != null) {
            return url;
        }
        Matcher parts = authority(url);
        if (!parts.matches()) {
            throw new UnknownHostException("'" + url.getRawAuthority() + "' is not of the form HOST:PORT");
        }
        InetAddress address = resolver.address(parts.group(1));
        String host = address instanceof Inet6Address ? "[" + address.getHostAddress() + "]" : address.getHostAddress();
        String scheme = url.getScheme() + "://";
        return URI.create(scheme + host + url.toString().substring(scheme.length() + parts.end(1)));
    }

    /** Does the same as {@link #resolve(URI)} without blocking. */
    public static CompletableFuture<URI> resolveAsync(URI url) {
        if (url.getHost() != null) {
            return CompletableFuture.completedFuture(url);
        }
        CompletableFuture<URI> resolved = new CompletableFuture<>();
        LOOK_UPS.execute(() -> {
            try {
                resolved.complete(resolve(url));
            } catch (UnknownHostException | RuntimeException e) {
                resolved.completeExceptionally(e);
            }
        });
        return resolved;
    }

    private static Matcher authority(URI url) {
        return AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
    }
}
