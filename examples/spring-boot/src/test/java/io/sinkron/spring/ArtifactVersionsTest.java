package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;

class ArtifactVersionsTest {
    private static final String WARNING = "WARN The Sinkron artifacts";

    @TempDir
    private Path folder;

    static class Unlinked {
        Unlinked() {
            throw new NoSuchMethodError();
        }
    }

    @Test
    void aMixtureIsReportedBeforeABeanFails() throws IOException {
        URL[] path = {artifact("sinkron-core", "0.8.0"), artifact("sinkron-bucket4j", "0.7.0")};
        try (Logs logs = new Logs();
                URLClassLoader loader = new URLClassLoader(path, getClass().getClassLoader())) {
            BeanFactoryPostProcessor classPath = beans -> beans.setBeanClassLoader(loader);
            assertThrows(BeanCreationException.class, () -> Apps.start(classPath, Unlinked.class));
            assertEquals(
                    1,
                    logs.with(WARNING, "sinkron-bucket4j=0.7.0", "sinkron-bom").size(),
                    logs::toString);
        }
    }

    @Test
    void everyArtifactOfTheBomIsChecked() throws IOException {
        List<String> names = Pattern.compile("<artifactId>(sinkron-(?!bom|core)[^<]+)")
                .matcher(Files.readString(Path.of("../../core/bom/pom.xml")))
                .results()
                .map(match -> match.group(1))
                .toList();
        assertTrue(names.contains("sinkron-outbox"), names::toString);
        for (String name : names) {
            String said = warnings(artifact("sinkron-core", "0.8.0"), artifact(name, "0.7.0"))
                    .toString();
            assertTrue(said.contains("sinkron-core=0.8.0") && said.contains(name + "=0.7.0"), name + ": " + said);
        }
    }

    @Test
    void equalVersionsShadowedJarsAndMissingMetadataAreNoMixture() throws IOException {
        assertEquals(List.of(), warnings());
        assertEquals(
                List.of(),
                warnings(
                        artifact("sinkron-core", "0.8.0"),
                        artifact("sinkron-outbox", "0.8.0"),
                        artifact("sinkron-core", "0.7.0")));
    }

    private static List<String> warnings(URL... path) throws IOException {
        try (Logs logs = new Logs();
                URLClassLoader loader = new URLClassLoader(path, null)) {
            ArtifactVersions.warnIfMixed(loader);
            return logs.with(WARNING);
        }
    }

    private URL artifact(String name, String version) throws IOException {
        Path root = folder.resolve(name + version);
        Path metadata = Files.createDirectories(root.resolve("META-INF/maven/io.sinkron/" + name));
        Files.writeString(metadata.resolve("pom.properties"), "version=" + version);
        return root.toUri().toURL();
    }
}
