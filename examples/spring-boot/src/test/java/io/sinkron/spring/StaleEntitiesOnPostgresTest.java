package io.sinkron.spring;

import io.sinkron.Postgres;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class StaleEntitiesOnPostgresTest extends StaleEntitiesTest {
    @Override
    String url() {
        return Postgres.database().url();
    }
}
