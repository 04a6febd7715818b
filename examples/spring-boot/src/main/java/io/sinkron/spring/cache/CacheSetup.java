package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheConfig;
import java.time.Duration;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The options with which one of Spring's caches opens.
 *
 * @param config the options of the coherent cache behind it
 * @param type the class of the values, if the application has named one
 * @param areValuesLocal whether all values stay in their process
 * @param isTransactionAware whether a transaction's writes wait for its commit
 * @param loadTimeout the longest load of {@code sync = true}, if the application has set one
 * @param version the version of the methods' results; empty for none
 */
@NullMarked
public record CacheSetup(
        CacheConfig<String, Bytes> config,
        @Nullable Class<?> type,
        boolean areValuesLocal,
        boolean isTransactionAware,
        @Nullable Duration loadTimeout,
        String version) {

    /**
     * Returns the name of the coherent cache behind one of Spring's. Spring permits any name. If the cluster doesn't,
     * the name is shortened to its end, which usually tells most, and a digest.
     */
    public static String storedName(String name) {
        try {
            return CacheConfig.builder(name).build().name();
        } catch (IllegalArgumentException unfit) {
            String plain = name.replaceAll("[^A-Za-z0-9._-]", "");
            return plain.substring(Math.max(0, plain.length() - 31)) + "#"
                    + HexFormat.of().formatHex(KeyText.digest(name), 0, 16);
        }
    }
}
