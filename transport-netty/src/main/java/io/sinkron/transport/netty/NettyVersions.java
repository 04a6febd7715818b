package io.sinkron.transport.netty;

import io.sinkron.logging.Log;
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
 * Detects that the application's build has mixed versions of Netty, or chosen an old one, and explains what follows from
 * that. It uses no class of Netty, because any of them may be broken.
 */
@NullMarked
final class NettyVersions {
    private static final Log LOG = Log.of(NettyVersions.class);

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

    /**
     * Returns whether the parts of epoll have one version, and logs a warning if they don't. A native library of another
     * version may load, and then lack a function that Netty's classes call.
     */
    static boolean checkNativeParts() {
        Set<String> versions = versions("netty-transport-(native-epoll|classes-epoll|native-unix-common)");
        if (versions.size() > 1) {
            LOG.warn(
                    "Sinkron uses NIO instead of epoll, because the native parts of Netty have the versions {}."
                            + " Import io.netty:netty-bom, so that all parts of Netty have its version",
                    String.join(" and ", versions));
        }
        return versions.size() <= 1;
    }

    private static String onClassPath() {
        Set<String> versions = versions(".*");
        return versions.isEmpty() ? "of an unknown version" : String.join(" and ", versions);
    }

    /** Returns the versions of the artifacts whose names match a regular expression. */
    private static Set<String> versions(String artifacts) {
        Set<String> versions = new TreeSet<>();
        try {
            for (URL file :
                    Collections.list(NettyVersions.class.getClassLoader().getResources(FILE))) {
                Properties facts = new Properties();
                try (InputStream in = file.openStream()) {
                    facts.load(in);
                }
                facts.stringPropertyNames().stream()
                        .filter(key -> key.matches(artifacts + "\\.version"))
                        .forEach(key -> versions.add(facts.getProperty(key)));
            }
        } catch (IOException unreadable) {
            versions.clear();
        }
        return versions;
    }
}
