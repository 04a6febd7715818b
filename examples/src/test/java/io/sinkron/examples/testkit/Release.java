package io.sinkron.examples.testkit;

import io.sinkron.common.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** The releases whose data must open, the oldest first. CI also builds those in {@code .config/releases.txt}. */
public enum Release {
    V0_1_0("0.1.0", FeatureLevel.V1),
    V0_2_0("0.2.0", FeatureLevel.V2),
    V0_3_0("0.3.0", FeatureLevel.V3),
    V0_4_0("0.4.0", FeatureLevel.V4),
    V0_5_0("0.5.0", FeatureLevel.V5),
    V0_6_0("0.6.0", FeatureLevel.V5),
    V0_7_0("0.7.0", FeatureLevel.V6),
    V0_8_0("0.8.0", FeatureLevel.V6),
    V0_9_0("0.9.0", FeatureLevel.V7),
    V1_0_0("1.0.0", FeatureLevel.V7),
    V1_1_0("1.1.0", FeatureLevel.V7),
    V2_0_0("2.0.0", FeatureLevel.V8);

    /** The predecessor of the present code. */
    public static final Release LATEST = values()[values().length - 1];

    /** The source of arguments for a second-tier test. The ordinary CI run builds only the latest server. */
    public static final String RECENT = "io.sinkron.examples.testkit.Release#recent";

    /** The source of arguments for the same test in the third tier. */
    public static final String OLDER = "io.sinkron.examples.testkit.Release#older";

    private static final Path BUILT = Path.of("../.config/releases.txt");

    private final String version;
    private final int level;

    Release(String version, int level) {
        this.version = version;
        this.level = level;
    }

    /** Returns the latest release. */
    public static List<Release> recent() {
        return List.of(LATEST);
    }

    /** Returns the other releases that CI builds. */
    public static List<Release> older() {
        return Stream.of(values())
                .filter(release -> release != LATEST && release.listedCommit().isPresent())
                .toList();
    }

    /** Returns the highest feature level that the release knows. */
    public int level() {
        return level;
    }

    /** Returns the release's commit. */
    public String commit() {
        return listedCommit().orElseThrow(() -> new IllegalStateException(BUILT + " doesn't list " + version));
    }

    private Optional<String> listedCommit() {
        try (Stream<String> lines = Files.lines(BUILT)) {
            return lines.filter(line -> line.startsWith(version + " "))
                    .map(line -> line.substring(version.length() + 1))
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the folder with the archives of what the release stored. */
    public Path archives() {
        return Path.of("../core/src/test/resources/formats/release-" + version);
    }

    /** Returns the release's server jar, which has its library too, or skips the test if the jar isn't named. */
    public String jar() {
        String property = "sinkron.jar." + version;
        String jar = System.getProperty(property);
        Assumptions.assumeTrue(
                jar != null, "needs -D" + property + ": the path that `.ci/server-jar " + commit() + "` prints");
        return jar;
    }

    /** Returns the command that starts the release's server on Java 17, which all these releases support. */
    public List<String> code() {
        return List.of(java17(), "-jar", jar());
    }

    /** Returns the path of Java 17's {@code java}, or skips the test if it isn't named. */
    public static String java17() {
        String java = System.getProperty("sinkron.java17");
        Assumptions.assumeTrue(java != null, "needs -Dsinkron.java17: the path of that version's bin/java");
        return java;
    }
}
