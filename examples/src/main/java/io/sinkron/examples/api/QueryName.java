package io.sinkron.examples.api;

import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Request;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The two possible decodings of a name in a query string. Forms and most HTTP libraries encode a space as a plus, while
 * callers that follow RFC 3986 send a plus literally. A plus is therefore read as a space, unless the name exists only
 * with the literal plus.
 */
@NullMarked
record QueryName(String withSpaces, String withPluses) {
    /** Returns both decodings of a parameter; they are empty strings if it is absent. */
    static QueryName of(Request request, String parameter) {
        return new QueryName(
                request.query(parameter, Limits.MAX_NAME_BYTES).orElse(""),
                request.query(parameter, Limits.MAX_NAME_BYTES, '+').orElse(""));
    }

    /** Returns the decoding to use, asking {@code finds} which name exists. Asks nothing if the name has no plus. */
    Pending<String> resolve(Function<String, Pending<Boolean>> finds) {
        if (withSpaces.equals(withPluses)) {
            return Pending.of(withSpaces);
        }
        return finds.apply(withSpaces)
                .then(isFound -> isFound
                        ? Pending.of(withSpaces)
                        : finds.apply(withPluses).map(isFoundToo -> isFoundToo ? withPluses : withSpaces));
    }
}
