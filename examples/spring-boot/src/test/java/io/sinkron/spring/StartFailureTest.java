package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;

/** Spring Boot's short report of a failed start. */
class StartFailureTest {
    static class Wrong {
        @WithLock("")
        public void run() {}
    }

    record Sending(QueueSender sender) {}

    private static String report(Class<?> bean, String... arguments) {
        SpringApplication app = new SpringApplication(bean, Apps.Starter.class);
        app.setWebApplicationType(WebApplicationType.NONE);
        app.setBannerMode(Banner.Mode.OFF);
        // Spring Boot resets the logging when it starts, so collect the lines only from then on.
        Logs[] logs = new Logs[1];
        app.addInitializers(context -> logs[0] = new Logs("org.springframework.boot.diagnostics"));
        assertThrows(RuntimeException.class, () -> app.run(arguments).close());
        try (Logs collected = logs[0]) {
            List<String> reports = collected.with("APPLICATION FAILED TO START");
            assertEquals(1, reports.size(), collected::toString);
            return reports.getFirst().replaceAll("\\s+", " ");
        }
    }

    private static void assertHas(String text, String report) {
        assertTrue(report.contains(text), report);
    }

    @Test
    void aRefusalHasItsCauseAndItsAction() {
        assertHas("Wrong.run: the lock has no name Action: Write one such as", report(Wrong.class));
        assertHas(
                "Description: Property sinkron.servers: a client has servers and a member has members Action: Set only",
                report(Sending.class, "--sinkron.servers=127.0.0.1:1", "--sinkron.members=a=127.0.0.1:1"));
        assertHas("Action: Correct this", report(Sending.class, "--sinkron.lock-time-to-live=5ms"));
    }

    @Test
    void aBeanThatIsSwitchedOffNamesTheProperty() {
        assertHas(
                "io.sinkron.spring.QueueSender, but sinkron.enabled is false Action: Remove sinkron.enabled=false",
                report(Sending.class, "--sinkron.enabled=false"));
    }
}
