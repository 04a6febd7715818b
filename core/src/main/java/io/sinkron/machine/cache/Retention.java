package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The options that determine which entries of a named cache the cluster may evict. From feature level 3 on, they are
 * appended to the codecs in {@link CacheDescriptor#format}. A client of an earlier release, which doesn't expect its
 * writes to be evicted, therefore sees different codecs and is refused. Immutable.
 *
 * @param maxStoredBytes the cache's size limit (bound) in main memory; empty if no node has set it
 * @param keepLoaded whether loaded values are kept like values that were put, instead of being evicted when memory is
 *     short; empty if no node has set it
 */
@NullMarked
public record Retention(OptionalLong maxStoredBytes, Optional<Boolean> keepLoaded) {
    /** No option is set. */
    public static final Retention DEFAULT = new Retention(OptionalLong.empty(), Optional.empty());

    private static final Pattern OPTIONS = Pattern.compile(
            "(?: maxStoredBytes=([0-9]{1,18}|" + Long.MAX_VALUE + "))?(?: keepLoaded=(true|false))?\\z");

    /**
     * The largest finite bound that {@link #OPTIONS} can parse. No memory is that large, so a higher bound is stored as
     * {@link Long#MAX_VALUE}, which means unlimited.
     */
    private static final long MAX_BOUND = 999_999_999_999_999_999L;

    /** Returns the options at the end of a descriptor's format. */
    public static Retention of(String format) {
        Matcher found = options(format);
        return new Retention(
                found.group(1) == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(found.group(1))),
                Optional.ofNullable(found.group(2)).map(Boolean::valueOf));
    }

    /** Returns the options in an encoded descriptor; {@link #DEFAULT} if this release can't read it. */
    public static Retention of(Bytes descriptor) {
        return CacheDescriptor.generationOf(descriptor) == 0
                ? DEFAULT
                : of(CacheDescriptor.decode(descriptor).format());
    }

    /** Returns a descriptor's format without the options. */
    public static String codecsOf(String format) {
        return format.substring(0, options(format).start());
    }

    private static Matcher options(String format) {
        Matcher found = OPTIONS.matcher(format);
        if (!found.find()) {
            throw new AssertionError("the pattern matches the end of every text");
        }
        return found;
    }

    /**
     * Returns a descriptor's format with these options applied. An option that is empty here keeps its value in the
     * format.
     */
    public String applyTo(String format) {
        Retention old = of(format);
        OptionalLong bytes = maxStoredBytes.isPresent() ? maxStoredBytes : old.maxStoredBytes;
        String bound = bytes.isEmpty()
                ? ""
                : " maxStoredBytes=" + (bytes.getAsLong() > MAX_BOUND ? Long.MAX_VALUE : bytes.getAsLong());
        return codecsOf(format)
                + bound
                + keepLoaded
                        .or(old::keepLoaded)
                        .map(kept -> " keepLoaded=" + kept)
                        .orElse("");
    }

    /** Whether this sets an option that {@code other} leaves unset. */
    public boolean addsTo(Retention other) {
        return (maxStoredBytes.isPresent() && other.maxStoredBytes.isEmpty())
                || (keepLoaded.isPresent() && other.keepLoaded.isEmpty());
    }

    /** Returns the cache's size limit in main memory; {@link Long#MAX_VALUE} if it has none. */
    public long boundBytes() {
        return maxStoredBytes.orElse(Long.MAX_VALUE);
    }

    /** Whether loaded values are kept like values that were put. The default is false. */
    public boolean keepsLoaded() {
        return keepLoaded.orElse(false);
    }
}
