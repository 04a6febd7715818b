package io.sinkron.spring;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PropertiesLoaderUtils;

/**
 * Warns if the application's Sinkron artifacts have different versions. It reads the versions from the Maven metadata
 * in the jars, which every release has. It uses no class of those artifacts, because classes of mixed versions may fail
 * to link.
 */
@NullMarked
final class ArtifactVersions {
    private static final Logger LOG = LoggerFactory.getLogger(ArtifactVersions.class);
    private static final List<String> ARTIFACTS = List.of(
            "sinkron-bucket4j",
            "sinkron-core",
            "sinkron-micrometer",
            "sinkron-outbox",
            "sinkron-redis-store",
            "sinkron-spring-boot-starter",
            "sinkron-transport-inmemory",
            "sinkron-transport-netty");

    private ArtifactVersions() {}

    static void warnIfMixed(@Nullable ClassLoader loader) {
        Map<String, String> versions = new TreeMap<>();
        for (String artifact : ARTIFACTS) {
            Resource metadata =
                    new ClassPathResource("META-INF/maven/io.sinkron/" + artifact + "/pom.properties", loader);
            try {
                versions.put(
                        artifact, PropertiesLoaderUtils.loadProperties(metadata).getProperty("version", "unknown"));
            } catch (IOException absent) {
                // The application doesn't use this artifact, or has repackaged it without the metadata.
            }
        }
        if (Set.copyOf(versions.values()).size() > 1) {
            LOG.warn(
                    "The Sinkron artifacts on the class path have different versions: {}. This can cause errors such as"
                            + " NoSuchMethodError. Import io.sinkron:sinkron-bom, and remove the versions of the"
                            + " individual dependencies",
                    versions);
        }
    }
}
