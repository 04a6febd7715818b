package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The options that say which entries of a named cache the cluster may evict. From feature level 3 on they follow the
 * codecs in the format of the cache's {@link CacheDescriptor}. So a client of an earlier release, which doesn't know
 * that its writes could be evicted, is refused as one with other codecs. Immutable.
 *
 * @param maxStoredBytes the bound of the cache in main memory; empty if no node has set it
 * @param keepLoaded whether loaded values count as data; empty if no node has set it
 */
@NullMarked
public record Retention(OptionalLong maxStoredBytes, Optional<Boolean> keepLoaded) {
    /** No option is set. */
    public static final Retention DEFAULT = new Retention(OptionalLong.empty(), Optional.empty());

    private static final Pattern OPTIONS = Pattern.compile(
            "(?: maxStoredBytes=([0-9]{1,18}|" + Long.MAX_VALUE + "))?(?: keepLoaded=(true|false))?\\z");

    /** Bounds of more digits are no bounds in any memory. */
    private static final long MAX_BOUND = 999_999_999_999_999_999L;

    /** Returns the options at the end of a descriptor's format. */
    public static Retention of(String format) {
        Matcher found = options(format);
        return new Retention(
                found.group(1) == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(found.group(1))),
                Optional.ofNullable(found.group(2)).map(Boolean::valueOf));
    }

    /** Returns the options in an encoded descriptor; none if this release can't read it. */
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

    /** Returns the format with these options in place of its own. Options that aren't set here stay. */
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

    /** Whether an option is set here and not in the other. */
    public boolean addsTo(Retention other) {
        return (maxStoredBytes.isPresent() && other.maxStoredBytes.isEmpty())
                || (keepLoaded.isPresent() && other.keepLoaded.isEmpty());
    }

    /** Returns the bound; {@link Long#MAX_VALUE} for none. */
    public long boundBytes() {
        return maxStoredBytes.orElse(Long.MAX_VALUE);
    }

    /** Whether loaded values count as data. */
    public boolean keepsLoaded() {
        return keepLoaded.orElse(false);
    }
}
