package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Postgres;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code Scenarios.kt} of {@code src/it/bank} with PostgreSQL. */
@Tag("slow")
class CoroutinesIT {
    @Test
    void locksAndTheGuidesRecipesHoldThroughCancelsAndRetries() throws Exception {
        Path built = Path.of("target", "it", "bank", "target");
        String url = Postgres.database().url();
        try (Child app = Child.java(
                "-Djdbc.url=" + url,
                "-Dr2dbc.url=" + url.replaceFirst("jdbc:postgresql://(.*)\\?.*", "r2dbc:postgresql://test@$1"),
                "-cp",
                built.resolve("classes") + File.pathSeparator + Files.readString(built.resolve("classpath.txt")),
                "recipes.ScenariosKt")) {
            assertEquals(0, app.exitStatus(), app::toString);
            assertEquals("""
                    cancelled function: held
                    cancelled unconfined: held
                    cancelled child: held
                    cancelled transactional: held
                    cancelled inner transaction: held
                    cancelled outer transaction: held
                    cancelled inner lock: held
                    cancelled flow: held
                    cancelled transactional flow: held
                    cancelled inner flow: held
                    cancelled job: held
                    forced release: free
                    late cancel: held
                    cancel before a statement: 100
                    the same with REQUIRES_NEW: 100
                    the same with SUPPORTS: 100
                    shielded from a cancel: 0
                    cancel in a new transaction: 100
                    the same in a coroutine: 100
                    cancel of a joined call: held
                    distinct sets of context keys: 1
                    cancelled wait: never ran
                    detached coroutine: outlives the lock
                    completed calls: [free]
                    JDBC in a coroutine: 130
                    JDBC in a Mono: 130
                    batch: 110
                    payments: 20
                    retried flow: NotHolderException, 100
                    failing flows: [[a, b, bad row]]
                    rolled-back loads: [old, old]
                    inner timeouts of the function: [101, 102]
                    inner timeouts of the flow: [101, 102]
                    inner timeouts of the operator: [101, 102]""", String.join("\n", app.said("RESULT")));
        }
    }
}
