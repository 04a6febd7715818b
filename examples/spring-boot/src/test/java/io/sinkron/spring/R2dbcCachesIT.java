package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Postgres;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code CachedBalances.kt} of {@code src/it/bank} with R2DBC and PostgreSQL. The balance goes from 100 to 200. */
@Tag("slow")
class R2dbcCachesIT {
    private static final String EXPECTED = """
            STYLE, committed put: [200, 100, 200], then 200 in the cache
            STYLE, rolled-back put: [200, 100, 200], then null in the cache
            STYLE, committed eviction: [200, 100, 200], then null in the cache
            STYLE, rolled-back load: [200, 100], then 100 in the cache
            STYLE, read-only load: [100], then 100 in the cache
            STYLE, old snapshot: [100], then null in the cache
            """;

    @Test
    void onlyATransactionSeesItsChangesBeforeTheCommit() throws Exception {
        Path built = Path.of("target", "it", "bank", "target");
        String url = Postgres.database().url();
        try (Child app = Child.java(
                "-Dr2dbc.url=" + url.replaceFirst("jdbc:postgresql://(.*)\\?.*", "r2dbc:postgresql://test@$1"),
                "-cp",
                built.resolve("classes") + File.pathSeparator + Files.readString(built.resolve("classpath.txt")),
                "caches.CachedBalancesKt")) {
            assertEquals(0, app.exitStatus(), app::toString);
            assertEquals(
                    EXPECTED.replace("STYLE", "Mono") + EXPECTED.replace("STYLE", "suspend"),
                    String.join("\n", app.said("RESULT")) + "\n");
        }
    }
}
