package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** Runs the first application and the idempotent listener of {@code docs/spring.md} as they are written. */
@Tag("slow")
@Timeout(240)
class SpringPageTest {
    private static final String PAGE = "docs/spring.md";

    /** The file names of libraries that the starter brings. Optional ones and those for tests are left out. */
    private static final Pattern OF_THE_STARTER = Pattern.compile("classes|(sinkron-[a-z-]+|netty-.+|jackson-.+"
            + "|spring-(boot|boot-autoconfigure|boot-jackson|core|beans|aop|context|expression|messaging)"
            + "|micrometer-(observation|commons)|lettuce-core|reactor-core|reactive-streams|slf4j-api|logback-.+"
            + "|commons-logging|jspecify)-\\d[^-]*(-SNAPSHOT)?\\.jar");

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    @Test
    void theFirstApplicationPrintsWhatThePageShows(@TempDir Path folder) throws Exception {
        Path source =
                Files.writeString(folder.resolve("ShopApplication.java"), Manual.block(PAGE, "class ShopApplication"));
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry ->
                        OF_THE_STARTER.matcher(new File(entry).getName()).matches())
                .collect(Collectors.joining(File.pathSeparator, folder + File.pathSeparator, ""));
        String[] options = {"-proc:none", "-cp", classPath, "-d", folder.toString(), source.toString()};
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, options));

        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process app = new ProcessBuilder(
                        java, "-XX:TieredStopAtLevel=1", "-cp", classPath, "com.example.shop.ShopApplication")
                .redirectErrorStream(true)
                .start();
        // JUnit's timeout can't interrupt a read from a silent process.
        var _ = app.onExit().completeOnTimeout(app, 3, TimeUnit.MINUTES).thenAccept(Process::destroyForcibly);
        try {
            List<String> shown = Manual.block(PAGE, "sold tea")
                    .lines()
                    .map(SpringPageTest::withoutToken)
                    .toList();
            List<String> output = new ArrayList<>();
            List<String> printed = app.inputReader()
                    .lines()
                    .peek(output::add)
                    .filter(line -> line.startsWith("loading ") || line.startsWith("sold "))
                    .limit(shown.size())
                    .map(SpringPageTest::withoutToken)
                    .toList();
            assertEquals(shown, printed, () -> String.join("\n", output));
            assertTrue(app.isAlive());
        } finally {
            app.destroyForcibly().waitFor();
        }
    }

    private static String withoutToken(String line) {
        return line.replaceAll("token \\d+", "token N");
    }

    @Test
    void theListenerBooksOnceAfterAFailureARedriveAndADuplicate() {
        Postgres database = Postgres.database();
        database.execute(Manual.block("docs/queues.md", "CREATE TABLE handled_messages"));
        var source = new DriverManagerDataSource(database.url());
        Class<?> listener = Manual.load(Manual.block(PAGE, "class Payments"));
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(listener.getClassLoader());
        try (var app = Apps.start(
                loading,
                new JdbcTemplate(source),
                new DataSourceTransactionManager(source),
                Transactions.class,
                listener,
                "sinkron.queues.payments.max-deliveries=1",
                "sinkron.queues.payments.dead-letter-queue=failed")) {
            Sinkron node = app.getBean(Sinkron.class);
            MessageQueue<String> payments = node.queue("payments", Codec.utf8());
            Message<String> payment = Message.of("o-1").header("idempotency-key", "payment/o-1");
            app.getBean(QueueSender.class).send("payments", payment);
            Apps.await(
                    "the booking has failed without its table",
                    () -> node.queue("failed", Codec.utf8()).stats().ready() == 1);

            database.execute("CREATE TABLE payments (order_id text)");
            node.queues().redrive("failed", "payments", 0);
            payments.send(payment);
            Apps.await("both messages are handled", () -> payments.stats().acked() == 2);
            assertEquals(List.of("o-1"), database.column("SELECT order_id FROM payments"));
        }
    }
}
