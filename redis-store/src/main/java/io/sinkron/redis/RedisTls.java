package io.sinkron.redis;

import io.lettuce.core.SslOptions;
import io.netty.handler.ssl.SslContextBuilder;
import io.sinkron.CertificateExpiry;
import io.sinkron.logging.Log;
import io.sinkron.pem.Expiries;
import io.sinkron.pem.Pem;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.NullMarked;

/**
 * The certificates for TLS to Redis and Sentinel: the PEM files that the URI names, otherwise the JVM's key store and
 * trust store. The files are read for each connection, so a renewal needs no restart. Thread-safe.
 */
@NullMarked
final class RedisTls {
    private static final Log LOG = Log.of(RedisTls.class);
    private static final String KEY_STORE = "javax.net.ssl.keyStore";

    private final RedisAddress address;

    /**
     * The contents of the files when they were last read successfully. This and the next fields are guarded by this.
     */
    private Loaded loaded;

    /** The files' modification times, taken just before the last attempt to read them. */
    private List<Long> changedMillis;

    private boolean hasWarned;

    /**
     * @param chain the client's certificate and its issuers; empty unless the URI names them
     * @param authorities the certificates of the trusted authorities; empty unless the URI names them
     */
    private record Loaded(
            Consumer<SslContextBuilder> configure, List<X509Certificate> chain, List<X509Certificate> authorities) {
        static final Loaded NONE = new Loaded(context -> {}, List.of(), List.of());
    }

    /** @throws IOException if a file can't be used; the message names the file and the cause */
    RedisTls(RedisAddress address) throws IOException {
        this.address = address;
        this.changedMillis = changedMillis(address);
        this.loaded = address.isTls() ? read(address) : Loaded.NONE;
    }

    SslOptions options() {
        SslOptions.Builder options = SslOptions.builder().jdkSslProvider();
        if (address.isTls()) {
            options.sslContext(context -> reload().configure().accept(context));
        }
        return options.build();
    }

    /** Returns when the certificates that the URI names expire. Reads the files again if they have changed. */
    synchronized List<CertificateExpiry> certificates() {
        if (address.isTls() && (hasWarned || !changedMillis(address).equals(changedMillis))) {
            reload();
        }
        return Expiries.of("redis", loaded.chain(), loaded.authorities(), Instant.now());
    }

    private static List<Long> changedMillis(RedisAddress address) {
        return Stream.of("tlsCert", "tlsKey", "tlsCa")
                .flatMap(parameter -> address.parameter(parameter).stream())
                .map(file -> new File(file).lastModified())
                .toList();
    }

    private synchronized Loaded reload() {
        try {
            changedMillis = changedMillis(address);
            loaded = read(address);
            hasWarned = false;
        } catch (IOException e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn("{}. The certificates read before stay in use for Redis", e.getMessage());
            }
        }
        return loaded;
    }

    private static Loaded read(RedisAddress address) throws IOException {
        try {
            Loaded own = address.has("tlsCert") ? ownFiles(address) : new Loaded(ownKeyStore(), List.of(), List.of());
            if (!address.has("tlsCa")) {
                return own;
            }
            List<X509Certificate> authorities = pem(address, "tlsCa").certificates();
            return new Loaded(
                    own.configure().andThen(context -> context.trustManager(authorities)), own.chain(), authorities);
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Loaded ownFiles(RedisAddress address) throws IOException, GeneralSecurityException {
        List<X509Certificate> chain = pem(address, "tlsCert").chain(Instant.now());
        PrivateKey key = pem(address, "tlsKey").keyOf(chain.get(0));
        return new Loaded(context -> context.keyManager(key, chain), chain, List.of());
    }

    private static Pem pem(RedisAddress address, String parameter) throws IOException {
        try {
            return Pem.read(Path.of(address.parameter(parameter).orElseThrow()));
        } catch (IOException e) {
            throw new IOException(parameter + " " + e.getMessage(), e);
        }
    }

    /**
     * Loads the client certificate from the JVM's key store, because Netty uses only the JVM's trust store by default.
     * A failure is only logged, because Redis may not require a client certificate.
     */
    private static Consumer<SslContextBuilder> ownKeyStore() {
        String file = System.getProperty(KEY_STORE, "");
        if (file.isEmpty()) {
            return context -> {};
        }
        char[] password = System.getProperty(KEY_STORE + "Password", "").toCharArray();
        try (InputStream in = file.equals("NONE") ? null : Files.newInputStream(Path.of(file))) {
            KeyStore store = KeyStore.getInstance(System.getProperty(KEY_STORE + "Type", KeyStore.getDefaultType()));
            store.load(in, password);
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, password);
            return context -> context.keyManager(keys);
        } catch (IOException | GeneralSecurityException e) {
            LOG.warn("Redis gets no client certificate: {} '{}' cannot be read: {}", KEY_STORE, file, e.getMessage());
            return context -> {};
        }
    }
}
