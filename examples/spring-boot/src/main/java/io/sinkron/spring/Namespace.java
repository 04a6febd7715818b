package io.sinkron.spring;

import io.sinkron.common.Rights;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/**
 * Gives the caches and jobs of one service their own names in the cluster. A namespace has no colon, so the names of
 * two namespaces never meet.
 *
 * @param name empty for an application without a namespace
 */
@NullMarked
record Namespace(String name) {
    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9._-]{0,64}");

    Namespace {
        Assert.isTrue(
                FORM.matcher(name).matches(),
                () -> "the namespace is '" + name + "'; write at most 64 of the characters A-Z a-z 0-9 . _ -");
    }

    /** Reads {@code sinkron.namespace}. Jobs need it before {@link SinkronProperties} exist. */
    static Namespace of(Environment environment) {
        try {
            return new Namespace(Binder.get(environment)
                    .bind("sinkron.namespace", String.class)
                    .orElse(""));
        } catch (IllegalArgumentException wrong) {
            throw Property.wrong("namespace", String.valueOf(wrong.getMessage()));
        }
    }

    /** Stops the start of a limited client whose caches and jobs would all be refused. */
    void checkAgainst(Rights rights) {
        if (!name.equals(rights.service())) {
            throw Property.wrong(
                    "namespace",
                    "the certificate limits this client to the service '" + rights.service()
                            + "', but the namespace is '" + name + "'; set it to '" + rights.service() + "'");
        }
    }

    /** Returns the cluster's name for one that the application uses. */
    String qualify(String own) {
        return name.isEmpty() ? own : name + ":" + own;
    }
}
