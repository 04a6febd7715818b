package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

/** Runs the manual's provider that takes both locks beside the instances of the deployments before and after it. */
@Tag("slow")
class ShedLockMigrationTest {
    private static final Class<?> RECIPE = Manual.load(Manual.block("docs/migrating.md", "class BothLocks"));
    private static final String NAMESPACE = "sinkron.namespace=billing";

    private final EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
            .setType(EmbeddedDatabaseType.H2)
            .generateUniqueName(true)
            .build();
    private final Sinkron node = Sinkron.inMemory();
    private final BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(RECIPE.getClassLoader());
    private final ConfigurableApplicationContext during = Apps.start(loading, node, database, RECIPE, NAMESPACE);
    private final ConfigurableApplicationContext after = Apps.start(node, NAMESPACE);

    private final LockProvider old = new JdbcTemplateLockProvider(database);
    private final LockProvider both = during.getBean(LockProvider.class);
    private final LockProvider sinkron = after.getBean(LockProvider.class);

    @BeforeEach
    void createTable() {
        new JdbcTemplate(database).execute("""
                CREATE TABLE shedlock (
                    name varchar(64) PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by varchar(255))""");
    }

    @AfterEach
    void stop() {
        during.close();
        after.close();
        node.close();
        database.shutdown();
    }

    private static LockConfiguration job(String name, Duration atLeast) {
        return new LockConfiguration(Instant.now(), name, Duration.ofHours(1), atLeast);
    }

    private static boolean runs(LockProvider instance, LockConfiguration job) {
        var lock = instance.lock(job);
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }

    /** Returns the instances that meet in a deployment, in both orders. */
    private List<List<LockProvider>> pairs() {
        return List.of(List.of(old, both), List.of(both, old), List.of(both, sinkron), List.of(sinkron, both));
    }

    @Test
    void aRunningJobExcludesTheOtherVersionAndLeavesNoLockBehind() {
        for (List<LockProvider> pair : pairs()) {
            SimpleLock running = pair.get(0).lock(job("report", Duration.ZERO)).orElseThrow();
            assertFalse(runs(pair.get(1), job("report", Duration.ZERO)));
            running.unlock();
            assertTrue(runs(pair.get(1), job("report", Duration.ZERO)));
        }
    }

    @Test
    void aLateTimerOfTheOtherVersionDoesNotRepeatAFinishedJob() {
        int jobs = 0;
        for (List<LockProvider> pair : pairs()) {
            LockConfiguration job = job("report-" + jobs++, Duration.ofMinutes(30));
            assertTrue(runs(pair.get(0), job));
            assertFalse(runs(pair.get(1), job));
        }
    }

    @Test
    void aFailureOfSinkronReleasesTheOldLock() {
        node.close();
        assertThrows(SinkronException.class, () -> both.lock(job("report", Duration.ZERO)));
        assertTrue(runs(old, job("report", Duration.ZERO)));
    }
}
