package io.sinkron.examples.frameworks;

import static io.sinkron.examples.frameworks.Sample.assertPrinted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.Program;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A Spring application without a cluster runs from its build tool, but as a jar only with the manual's properties. */
@Tag("long")
@Tag("compatibility")
class SingleNodeGuideTest {
    private static final String SINGLE = "-Dsinkron.allow-single-node=true";

    /** The build may run in a pod, where the starter would not take a class folder for development. */
    private static Sample shop() throws IOException {
        return new Sample("spring-alone")
                .write("src/main/resources/application.properties", "spring.main.cloud-platform=none");
    }

    private static String refusal(List<String> options, List<String> code) throws Exception {
        try (Program program = Sample.start(options, code)) {
            assertEquals(1, program.await(Sample.PATIENCE), () -> Sample.output(program));
            return Sample.output(program);
        }
    }

    @Test
    void withMaven() throws Exception {
        Sample shop = shop().replace("pom.xml", "BOOT_VERSION", Sample.BOOT).maven("package", "spring-boot:run");
        List<String> jar = shop.jar("target/shop-1.jar");
        assertPrinted("no cluster is configured", refusal(List.of(), jar));
        assertPrinted("would lose their messages", refusal(List.of(SINGLE), jar));
        Sample.run(List.of(SINGLE, "-Dsinkron.data-directory=" + shop.path("data")), jar);
    }

    @Test
    void withGradle() throws Exception {
        Sample shop = shop().replace("build.gradle", "BOOT_VERSION", Sample.BOOT)
                .replace("build.gradle", "SINKRON_VERSION", Sample.VERSION)
                .gradle("bootJar", "bootRun");
        assertPrinted("no cluster is configured", refusal(List.of(), shop.jar("build/libs/shop.jar")));
    }

    @Test
    void springBoot3IsRefused() throws Exception {
        Sample shop = shop().replace("pom.xml", "BOOT_VERSION", "3.5.16").maven("package");
        assertPrinted("needs Spring Boot 4.2 or later", refusal(List.of(SINGLE), shop.jar("target/shop-1.jar")));
    }
}
