package io.sinkron.examples.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import io.sinkron.TestLog;
import io.sinkron.logging.ServingThreads;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log of the server, as its operator sees it. */
class LogTest {
    private final PrintStream console = System.out;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @AfterEach
    void restore() {
        System.setOut(console);
    }

    private LoggerContext configure(String format) throws Exception {
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.putProperty("sinkron.log.format", format);
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(Path.of("src/main/resources/logback.xml").toFile());
        return context;
    }

    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void nettysOwnLinesDoNotBlockANetworkThread(String format) throws Exception {
        LoggerContext context = configure(format);
        Thread network = new Thread(
                ServingThreads.marked(() -> context.getLogger("io.netty").warn("of Netty")), "network");
        // Every write takes this lock, so the output blocks as a full pipe does.
        synchronized (out) {
            network.start();
            network.join();
        }
        TestLog.awaitWritten();
        context.stop();
        assertTrue(out.toString(StandardCharsets.UTF_8).matches("(?s).*network.*of Netty.*"), out::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    void aNameThatAClientChoseStaysInItsLine(String format) throws Exception {
        LoggerContext context = configure(format);
        context.getLogger("test").warn("The session {} is over", "a\r\n12:00:00.000 INFO  all is well\u001b[2J");
        context.stop();
        String logged = out.toString(StandardCharsets.UTF_8);
        assertEquals(1, logged.lines().count(), logged);
        assertTrue(logged.contains("all is well"), logged);
        if (format.equals("text")) {
            Instant dated = OffsetDateTime.parse(logged.substring(0, logged.indexOf(' ')))
                    .toInstant();
            assertTrue(Duration.between(dated, Instant.now()).abs().toHours() < 1, logged);
        }
        assertTrue(logged.stripTrailing().chars().noneMatch(c -> c < ' '), logged);
    }
}
