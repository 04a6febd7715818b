package io.sinkron.spring;

import io.sinkron.common.Rights;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/**
 * A prefix that separates the names of one service's caches and jobs from those of other services. A colon follows the
 * prefix, and a namespace can't contain one, so the names of two namespaces never collide.
 *
 * @param name the prefix without the colon; empty for an application without a namespace
 */
@NullMarked
record Namespace(String name) {
    private static final Pattern FORM = Pattern.compile("[A-Za-z0-9._-]{0,64}");

    Namespace {
        Assert.isTrue(
                FORM.matcher(name).matches(),
                () -> "the namespace is '" + name + "'; write at most 64 of the characters A-Z a-z 0-9 . _ -");
    }

    /**
     * Reads {@code sinkron.namespace}. It comes directly from the environment, because jobs need it before the
     * {@link SinkronProperties} bean exists.
     */
    static Namespace of(Environment environment) {
        try {
            return new Namespace(Binder.get(environment)
                    .bind("sinkron.namespace", String.class)
                    .orElse(""));
        } catch (IllegalArgumentException wrong) {
            throw Property.wrong("namespace", String.valueOf(wrong.getMessage()));
        }
    }

    /**
     * Fails the startup if the client's rights are limited to a service whose name differs from this namespace. The
     * cluster would refuse all caches and jobs of such a client.
     */
    void checkAgainst(Rights rights) {
        if (!name.equals(rights.service())) {
            throw Property.wrong(
                    "namespace",
                    "the certificate limits this client to the service '" + rights.service()
                            + "', but the namespace is '" + name + "'; set it to '" + rights.service() + "'");
        }
    }

    /** Returns the name that a cache or job has in the cluster, given its name in the application. */
    String qualify(String own) {
        return name.isEmpty() ? own : name + ":" + own;
    }
}
