package io.sinkron.examples.api;

import io.sinkron.examples.http.ProblemException;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The conditions of a request on a cache entry: {@code If-Match} and {@code If-None-Match} (RFC 9110, section 13), and
 * the API's own parameter {@code if_version}. An entry's tag is its version in quotes. Version 0 stands for an absent
 * key. Immutable.
 */
@NullMarked
final class Preconditions {
    /** A special version that means that any version is acceptable. */
    static final long ANY_VERSION = -1;

    private static final List<String> ANY_TAG = List.of("*");

    /** Matches one entity tag of a list. A version without quotes is accepted too, because shells remove them. */
    private static final Pattern TAG = Pattern.compile("[\\s,]*+(?:((?:W/)?\"[^\"]*\")|(\\d++))[\\s,]*+");

    private static final Pattern VERSION = Pattern.compile("\"[1-9]\\d{0,15}\"");

    private final List<String> match;
    private final List<String> noneMatch;
    private final long ifVersion;
    private final boolean hasIdempotencyKey;

    private Preconditions(Request request, long ifVersion) {
        this.match = tags(request, "If-Match");
        this.noneMatch = tags(request, "If-None-Match");
        this.ifVersion = ifVersion;
        this.hasIdempotencyKey = request.header(Input.IDEMPOTENCY_KEY).isPresent();
    }

    static Preconditions of(Request request, long ifVersion) {
        return new Preconditions(request, ifVersion);
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read the result
    private static List<String> tags(Request request, String field) {
        String text = request.header(field).orElse(null);
        if (text == null) {
            return List.of();
        }
        if (text.strip().equals("*")) {
            return ANY_TAG;
        }
        List<String> tags = new ArrayList<>();
        Matcher tag = TAG.matcher(text);
        do {
            if (!tag.lookingAt()) {
                throw ProblemException.badRequest(field, field + " must be * or versions in quotes, such as \"7\"");
            }
            tags.add(tag.group(1) != null ? tag.group(1) : '"' + tag.group(2) + '"');
            tag.region(tag.end(), text.length());
        } while (tag.regionStart() < text.length());
        return tags;
    }

    static Map<String, String> entityTag(long version) {
        return Map.of("ETag", tag(version));
    }

    private static String tag(long version) {
        return "\"" + version + "\"";
    }

    static ProblemException failed(long version) {
        return new ProblemException(Failures.versionMismatch(
                (version == 0 ? "The key is absent" : "The key has the version " + version)
                        + ", so the request's If-Match or If-None-Match condition fails",
                version));
    }

    /**
     * Returns the answer to a read of a key that is present: its value, or 304 if {@code If-None-Match} matches. Throws
     * if {@code If-Match} fails.
     */
    Response answerRead(long version, Supplier<Response> value) {
        if (!matches(version)) {
            throw failed(version);
        }
        return (isExcluded(version) ? Response.of(304, "", new byte[0]) : value.get()).withHeaders(entityTag(version));
    }

    /** Returns whether the only condition is that the key is present. */
    boolean isPresenceOnly() {
        return match.equals(ANY_TAG) && noneMatch.isEmpty() && ifVersion == ANY_VERSION;
    }

    /**
     * Returns the version that a write requires, or {@link #ANY_VERSION}. Empty if the conditions can't be expressed as
     * one version, so that the caller must read the key's current version first.
     */
    OptionalLong requiredVersion() {
        if (match.isEmpty() && noneMatch.isEmpty()) {
            return OptionalLong.of(ifVersion);
        }
        long only = ifVersion;
        if (noneMatch.equals(ANY_TAG)) {
            only = 0;
        } else if (match.size() == 1 && VERSION.matcher(match.get(0)).matches()) {
            only = Long.parseLong(match.get(0).replace("\"", ""));
        }
        return only != ANY_VERSION && allows(only) ? OptionalLong.of(only) : OptionalLong.empty();
    }

    /**
     * Rejects an idempotency key on a write that has to read the current version first. A retry would read the version
     * that the first request wrote, and so couldn't return the same answer.
     */
    void refuseIdempotencyKey() {
        if (hasIdempotencyKey) {
            throw ProblemException.badRequest(
                    Input.IDEMPOTENCY_KEY,
                    "With an idempotency key, a write's condition must be * or one version in If-Match");
        }
    }

    /** Returns {@code version}, the key's current version, if the conditions allow a write; otherwise throws. */
    long require(long version) {
        if (!allows(version)) {
            throw failed(version);
        }
        return version;
    }

    private boolean allows(long version) {
        return matches(version) && !isExcluded(version) && (ifVersion == ANY_VERSION || ifVersion == version);
    }

    private boolean matches(long version) {
        return match.isEmpty() || names(match, version);
    }

    /**
     * Whether {@code If-None-Match} matches this version. Unlike {@code If-Match}, it accepts weak tags, which a proxy
     * produces when it compresses a response.
     */
    private boolean isExcluded(long version) {
        return names(noneMatch, version) || (version != 0 && noneMatch.contains("W/" + tag(version)));
    }

    private static boolean names(List<String> tags, long version) {
        return version != 0 && (tags.equals(ANY_TAG) || tags.contains(tag(version)));
    }
}
