package io.sinkron.examples.api;

import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Request;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The two readings of a name in a query. Forms and most HTTP libraries write a space as a plus, while callers that
 * follow RFC 3986 send a plus as it is. So a plus is a space, unless only the other reading finds a name.
 */
@NullMarked
record QueryName(String withSpaces, String withPluses) {
    /** Returns the readings of a parameter, which are empty if it is absent. */
    static QueryName of(Request request, String parameter) {
        return new QueryName(
                request.query(parameter, Limits.MAX_NAME_BYTES).orElse(""),
                request.query(parameter, Limits.MAX_NAME_BYTES, '+').orElse(""));
    }

    /** Returns the reading that counts. Looks nothing up if the parameter has no plus. */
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
