package io.sinkron.redis;

import io.lettuce.core.RedisClient;
import io.netty.channel.Channel;
import io.netty.util.Version;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Explains a startup failure that is caused by incompatible versions of Lettuce and Netty. That can happen because the
 * application chooses both versions.
 */
@NullMarked
final class LibraryVersions {
    private LibraryVersions() {}

    /** Returns an explanatory exception for a class or method that Lettuce couldn't find. */
    static IOException mismatch(LinkageError cause) {
        return new IOException(
                "import io.netty:netty-bom, so that all parts of Netty have the same version. Lettuce 7 needs Netty 4.2;"
                        + " with Netty 4.1 use Lettuce 6.6 or a later 6.x. Lettuce " + version(RedisClient.class)
                        + " cannot run with Netty " + nettyVersions() + ": " + cause,
                cause);
    }

    private static String nettyVersions() {
        String all = Version.identify(Channel.class.getClassLoader()).values().stream()
                .map(Version::artifactVersion)
                .distinct()
                .sorted()
                .collect(Collectors.joining(" and "));
        return all.isEmpty() ? version(Channel.class) : all;
    }

    private static String version(Class<?> type) {
        return Objects.requireNonNullElse(type.getPackage().getImplementationVersion(), "of an unknown version");
    }
}
