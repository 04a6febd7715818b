package io.sinkron.transport.netty;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Explains a class or method that is missing because the application's build has mixed versions of Netty, or chosen an
 * old one. It uses no class of Netty, because any of them may be broken.
 */
@NullMarked
final class NettyVersions {
    /** Each Netty jar contains this file, which gives its version under the key {@code ARTIFACT.version}. */
    private static final String FILE = "META-INF/io.netty.versions.properties";

    private static final int MAX_CAUSES = 8;

    private NettyVersions() {}

    /** Returns advice if the failure was caused by a missing class or method of Netty; otherwise empty. */
    static Optional<String> explain(Throwable failure) {
        // Search the causes, because Netty wraps exceptions from the constructors of its channels and event loops.
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            boolean isMissing = cause instanceof LinkageError || cause instanceof ClassNotFoundException;
            if (isMissing && cause.toString().contains("netty")) {
                // The advice comes first, because long log lines are truncated.
                return Optional.of("the class path has Netty " + onClassPath()
                        + "; import a recent io.netty:netty-bom, so that all parts of Netty have its version."
                        + " A class or method is missing: " + cause);
            }
            cause = cause.getCause();
        }
        return Optional.empty();
    }

    private static String onClassPath() {
        Set<String> versions = new TreeSet<>();
        try {
            for (URL file :
                    Collections.list(NettyVersions.class.getClassLoader().getResources(FILE))) {
                Properties facts = new Properties();
                try (InputStream in = file.openStream()) {
                    facts.load(in);
                }
                facts.stringPropertyNames().stream()
                        .filter(key -> key.endsWith(".version"))
                        .forEach(key -> versions.add(facts.getProperty(key)));
            }
        } catch (IOException unreadable) {
            versions.clear();
        }
        return versions.isEmpty() ? "of an unknown version" : String.join(" and ", versions);
    }
}
