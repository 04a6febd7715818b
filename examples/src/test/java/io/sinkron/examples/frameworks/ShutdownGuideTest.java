package io.sinkron.examples.frameworks;

import static io.sinkron.examples.frameworks.Sample.PAGE;
import static io.sinkron.examples.frameworks.Sample.PATIENCE;
import static io.sinkron.examples.frameworks.Sample.assertPrinted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.examples.testkit.Program;
import io.sinkron.queue.MessageQueue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With the manual's code for Quarkus, Micronaut and Log4j 2, a handler that is running at SIGTERM ends in order. */
@Tag("long")
@Tag("compatibility")
class ShutdownGuideTest {
    private record Ending(long acked, String output) {}

    @Test
    void aHandlerCommitsInQuarkus() throws Exception {
        Sample shop = build(new Sample("quarkus").addFromManual("SinkronProducer"));
        assertCommits(shop.jar("target/quarkus-app/quarkus-run.jar"), "quarkus.datasource.jdbc.url");
    }

    @Test
    void aHandlerCommitsInMicronaut() throws Exception {
        Sample shop = build(new Sample("micronaut").addFromManual("SinkronFactory"));
        assertCommits(shop.main("shop.Shop", "target/classes", "target/dependency"), "datasources.default.url");
    }

    @Test
    void log4jWritesTheExceptionOfAHandler() throws Exception {
        Sample shop = build(new Sample("log4j")
                .addFromManual("Shutdown")
                .write("src/main/resources/log4j2.component.properties", Manual.block(PAGE, "shutdownHookEnabled")));
        Ending ending = terminateDuringHandler(shop.main("shop.Shop", "target/classes", "target/dependency"));
        assertPrinted("the shelf is empty", ending.output());
    }

    private static Sample build(Sample shop) throws Exception {
        return shop.addCommon("Sigterm").maven("package");
    }

    private static void assertCommits(List<String> code, String urlProperty) throws Exception {
        Postgres database = Postgres.database();
        database.execute("CREATE TABLE sale (product varchar(255) PRIMARY KEY)");
        Ending ending = terminateDuringHandler(code, "-D" + urlProperty + "=" + database.url());
        assertEquals(List.of("tea"), database.column("SELECT product FROM sale"), ending.output());
        assertEquals(1, ending.acked(), ending.output());
    }

    private static Ending terminateDuringHandler(List<String> code, String... properties) throws Exception {
        try (Member member = Member.start()) {
            MessageQueue<String> orders = member.node().queue("orders", Codec.utf8());
            orders.send("tea");
            List<String> options = new ArrayList<>(List.of(properties));
            options.add(member.option());
            try (Program shop = Sample.start(options, code)) {
                shop.awaitLine("the handler is running"::equals, PATIENCE);
                shop.terminate();
                shop.await(PATIENCE);
                return new Ending(orders.stats().acked(), Sample.output(shop));
            }
        }
    }
}
