package io.sinkron.examples.frameworks;

import static io.sinkron.examples.frameworks.Sample.BOOT;
import static io.sinkron.examples.frameworks.Sample.PAGE;
import static io.sinkron.examples.frameworks.Sample.assertPrinted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.Manual;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Builds applications with Gradle, the Shade plugin and Spring AOT, as the manual describes, and runs them. */
@Tag("long")
@Tag("compatibility")
class BuildGuideTest {
    private static final String TUTORIAL = Manual.block("docs/getting-started.md", "mavenLocal");
    private static final String REPOSITORIES = TUTORIAL.substring(0, TUTORIAL.indexOf("dependencies"));
    private static final String STARTER = Manual.block(PAGE, "sinkron-spring-boot-starter");
    private static final String OLDER_NETTY = "4.2.18.Final";
    private static final String REDIS_AND_WEBFLUX = """
            dependencies {
                implementation("org.springframework.boot:spring-boot-starter-data-redis")
                implementation("org.springframework.boot:spring-boot-starter-webflux")
                implementation("org.springframework.boot:spring-boot-starter-actuator")
            }
            """;
    private static final String ADAPTERS = """
            dependencies {
                implementation("io.sinkron:sinkron-outbox")
                implementation("io.sinkron:sinkron-bucket4j")
            }
            """;

    @Test
    void gradleBuildsTheTutorial() throws Exception {
        Sample build = new Sample("gradle")
                .write("hello/build.gradle", TUTORIAL)
                .write("hello/src/main/java/Quickstart.java", Manual.block("README.md", "class Quickstart"))
                .gradle("libraries");
        List<String> code = build.main("Quickstart", "hello/build/classes/java/main", "hello/build/libraries");
        assertPrinted("received hello", Sample.run(List.of(), code));
    }

    @Test
    void inGradleTheStarterRaisesOnlyLettuce() throws Exception {
        Set<String> replaced = replacedJars(STARTER + ADAPTERS);
        // The second is a library of Lettuce.
        replaced.removeIf(jar -> jar.startsWith("lettuce-") || jar.startsWith("redis-authx-"));
        assertEquals(Set.of(), replaced);
    }

    @Test
    void anEnforcedPlatformKeepsItsVersions() throws Exception {
        assertEquals(Set.of(), replacedJars(Manual.block(PAGE, "enforcedPlatform")));
    }

    /** Runs an application, and returns the libraries that it has only without Sinkron. */
    private static Set<String> replacedJars(String dependencies) throws Exception {
        String script = dependencies.replaceAll("(?<=spring-boot-dependencies:)[\\d.]+", BOOT) + REDIS_AND_WEBFLUX;
        Sample build = new Sample("gradle")
                .write("before/build.gradle", REPOSITORIES + script.replaceAll(".*io\\.sinkron.*", ""))
                .write("after/build.gradle", REPOSITORIES + script);
        build.write("after/src/main/java/shop/Shop.java", Files.readString(build.path("Shop.java")))
                .gradle("libraries");

        Set<String> after = jars(build.path("after/build/libraries"));
        Set<String> replaced = jars(build.path("before/build/libraries"));
        replaced.removeAll(after);
        // These two APIs are raised only by a patch release.
        replaced.removeIf(jar -> jar.startsWith("slf4j-api-2.0.") || jar.startsWith("jspecify-1.0."));
        assertEquals(1, nettyVersions(build, "after").size(), after::toString);

        try (Member member = Member.start();
                LocalRedis redis = LocalRedis.start()) {
            String output = Sample.run(
                    List.of(member.option(), "-Dspring.data.redis.url=" + redis.uri()),
                    build.main("shop.Shop", "after/build/classes/java/main", "after/build/libraries"));
            assertPrinted("the keys are [shop:tea]", output);
        }
        return replaced;
    }

    /** Each of Spring Boot's starters asks for some parts of Netty, and the other parts must fit them. */
    @Test
    void inGradleTheStarterWorksWithoutAPlatform() throws Exception {
        String starter = "implementation('io.sinkron:sinkron-spring-boot-starter:" + Sample.VERSION + "')\n";
        Sample build = new Sample("gradle");
        addPing(build, "alone", dependencies(starter));
        addPing(build, "webflux", dependencies(starter + bootStarter("webflux")));
        addPing(build, "redis", dependencies(starter + bootStarter("data-redis")));
        build.gradle("libraries");

        assertPrinted("Redis says PONG", ping(build, "redis"));
        assertPrinted("Redis says PONG", ping(build, "webflux"));
        assertEquals(1, nettyVersions(build, "webflux").size());
        assertEquals(Set.of(Sample.element("pom.xml", "netty.version")), nettyVersions(build, "alone"));
    }

    /** Without the starter's metadata, the parts that Sinkron doesn't use would keep their older version. */
    @Test
    void inGradleTheStarterRaisesAllPartsOfNetty() throws Exception {
        String older = "implementation('io.netty:netty-codec-http:" + OLDER_NETTY + "')";
        Sample build = new Sample("gradle");
        addPing(build, "shop", directly("sinkron-spring-boot-starter") + dependencies(older));
        build.gradle("libraries");

        assertPrinted("Redis says PONG", ping(build, "shop"));
        assertEquals(1, nettyVersions(build, "shop").size());
    }

    @Test
    void aGradleBuildThatForcesMixedPartsOfNettyIsToldTheCure() throws Exception {
        String forced = """
                configurations.all {
                    resolutionStrategy.force("io.netty:netty-transport-native-epoll:%1$s")
                    resolutionStrategy.force("io.netty:netty-transport-classes-epoll:%1$s")
                }
                """.formatted(OLDER_NETTY);
        Sample build = new Sample("gradle");
        addPing(build, "shop", STARTER + forced);
        build.gradle("libraries");
        assertPrinted("all parts of Netty have the same version", ping(build, "shop"));
    }

    @Test
    void inGradleLettuceComesAndGoesWithTheRedisStore() throws Exception {
        String without = STARTER.replace("starter\")", "starter\") { exclude(module: 'sinkron-redis-store') }");
        Sample build = new Sample("gradle")
                .write("without/build.gradle", REPOSITORIES + without)
                .write("direct/build.gradle", REPOSITORIES + directly("sinkron-redis-store"))
                .gradle("libraries");
        String jars = jars(build.path("without/build/libraries")).toString();
        assertPrinted("sinkron-spring-boot-starter", jars);
        assertFalse(jars.contains("lettuce"), jars);

        jars = jars(build.path("direct/build/libraries")).toString();
        assertPrinted("lettuce-core-" + Sample.element("pom.xml", "lettuce.version"), jars);
    }

    @Test
    void gradlesMetadataNamesTheSameLibrariesAsThePom() throws Exception {
        String starter = REPOSITORIES
                + directly("sinkron-spring-boot-starter")
                + "configurations.all { resolutionStrategy.failOnDynamicVersions() }\n";
        String onlyPoms = """
                repositories.all { metadataSources { mavenPom(); ignoreGradleMetadataRedirection() } }
                """;
        Sample build = new Sample("gradle")
                .write("metadata/build.gradle", starter)
                .write("pom/build.gradle", starter + onlyPoms)
                .gradle("libraries");
        assertEquals(jars(build.path("pom/build/libraries")), jars(build.path("metadata/build/libraries")));
    }

    private static String directly(String module) {
        return dependencies("implementation('io.sinkron:" + module + ":" + Sample.VERSION + "')");
    }

    private static String dependencies(String lines) {
        return "dependencies {\n" + lines + "\n}\n";
    }

    private static String bootStarter(String name) {
        return "implementation('org.springframework.boot:spring-boot-starter-" + name + ":" + BOOT + "')\n";
    }

    private static void addPing(Sample build, String project, String dependencies) throws IOException {
        build.write(project + "/build.gradle", REPOSITORIES + dependencies)
                .write(project + "/src/main/java/shop/Ping.java", Files.readString(build.path("Ping.java")));
    }

    /** Returns what the project's {@code Ping} prints, whether it succeeds or fails. */
    private static String ping(Sample build, String project) throws Exception {
        try (Member member = Member.start();
                LocalRedis redis = LocalRedis.start();
                Program program = Sample.start(
                        List.of("-Dmember=" + member.address(), "-Dsinkron.redis.uri=" + redis.uri()),
                        build.main("shop.Ping", project + "/build/classes/java/main", project + "/build/libraries"))) {
            program.await(Sample.PATIENCE);
            return Sample.output(program);
        }
    }

    private static Set<String> nettyVersions(Sample build, String project) throws IOException {
        return jars(build.path(project + "/build/libraries")).stream()
                .filter(jar -> jar.startsWith("netty-"))
                .map(jar -> jar.replaceFirst(".*-(\\d[\\d.]+Final).*", "$1"))
                .collect(Collectors.toSet());
    }

    @Test
    void inMavenAnApplicationLosesLettuceWithTheRedisStore() throws Exception {
        String starter = "<artifactId>sinkron-spring-boot-starter</artifactId>";
        String exclusion = "<exclusions><exclusion><groupId>io.sinkron</groupId>"
                + "<artifactId>sinkron-redis-store</artifactId></exclusion></exclusions>";
        Sample shop = new Sample("spring-aot")
                .replace("pom.xml", "BOOT_VERSION", BOOT)
                .replace("pom.xml", starter, starter + exclusion)
                .maven("dependency:copy-dependencies");
        String jars = jars(shop.path("target/dependency")).toString();
        assertPrinted("netty-handler", jars);
        assertFalse(jars.contains("lettuce"), jars);
    }

    private static Set<String> jars(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(jar -> jar.getFileName().toString()).collect(Collectors.toCollection(TreeSet::new));
        }
    }

    @Test
    void aMinimizedJarNamesTheCallThatItNeeds() throws Exception {
        String call = "transport(NettyTransport.create())";
        Sample without = new Sample("shaded").replace("src/main/java/shop/Shop.java", "." + call, "");
        assertPrinted(call, runShaded(without));
        assertPrinted("locked", runShaded(new Sample("shaded")));
    }

    private static String runShaded(Sample shop) throws Exception {
        shop.maven("package");
        try (Member member = Member.start()) {
            return Sample.run(
                    List.of(member.option()),
                    List.of("-cp", shop.path("target/shop-1.jar").toString(), "shop.Shop"));
        }
    }

    @Test
    void anAotBuildThatSawNoClusterRefusesToShareNothing() throws Exception {
        Sample shop = new Sample("spring-aot")
                .replace("pom.xml", "BOOT_VERSION", BOOT)
                .maven("package");
        try (Member member = Member.start()) {
            assertAotRefused(shop, "AOT processing chose another cache provider", member.option());
            assertNoAotWarning(runAot(shop, member.option(), "-Dspring.cache.type=caffeine"));
        }
        assertNoAotWarning(runAot(shop, "-Dsinkron.allow-single-node=true"));
    }

    @Test
    void anAotBuildWithTheManualsPropertySharesItsCaches() throws Exception {
        Sample shop = new Sample("spring-aot")
                .replace("pom.xml", "BOOT_VERSION", BOOT)
                .write("src/main/resources/application.properties", Manual.block(PAGE, "spring.cache.type"))
                .maven("package");
        try (Member member = Member.start()) {
            String fresh = runAot(shop, member.option());
            assertPrinted("the price is 200", fresh);
            assertNoAotWarning(fresh);
            assertAotRefused(
                    shop, "AOT processing chose Sinkron's caches", member.option(), "-Dspring.cache.type=caffeine");
        }
    }

    private static String runAot(Sample shop, String... properties) throws Exception {
        return Sample.run(withAot(properties), shop.jar("target/shop-1.jar"));
    }

    private static void assertAotRefused(Sample shop, String reason, String... properties) throws Exception {
        try (Program program = Sample.start(withAot(properties), shop.jar("target/shop-1.jar"))) {
            assertEquals(1, program.await(Sample.PATIENCE), () -> Sample.output(program));
            assertPrinted(reason, Sample.output(program));
        }
    }

    private static List<String> withAot(String... properties) {
        List<String> options = new ArrayList<>(List.of(properties));
        options.add("-Dspring.aot.enabled=true");
        return options;
    }

    private static void assertNoAotWarning(String output) {
        assertFalse(output.contains("AOT processing"), output);
    }
}
