package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.transport.inmemory.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the manual's cached bean at two instances, with a real PostgreSQL. */
@Tag("slow")
@Timeout(120)
class CacheRecipeTest {
    private static final Class<?> PRICES = Manual.load(Manual.block("docs/spring-caches.md", "class Prices"));

    private final Postgres database = Postgres.database();
    private final DataSource source = new DriverManagerDataSource(database.url());
    private final TestCluster cluster = TestCluster.start(1);
    private final List<ConfigurableApplicationContext> apps = new ArrayList<>();

    @EnableCaching
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Annotations {
        @Bean
        DataSourceTransactionManager transactions(DataSource source) {
            return new DataSourceTransactionManager(source);
        }

        @Bean
        JdbcTemplate sql(DataSource source) {
            return new JdbcTemplate(source);
        }
    }

    CacheRecipeTest() {
        database.execute("CREATE TABLE price (product text, cents bigint); INSERT INTO price VALUES ('tea', 500)");
    }

    @AfterEach
    void stop() {
        cluster.heal();
        apps.forEach(ConfigurableApplicationContext::close);
        cluster.close();
    }

    /** The bean of one instance. */
    private record Prices(Object bean) {
        long price() {
            return ReflectionTestUtils.<Long>invokeMethod(bean, "price", "tea");
        }

        Object change(long cents) {
            return ReflectionTestUtils.invokeMethod(bean, "change", "tea", cents);
        }
    }

    private Prices start(Sinkron node, String... properties) {
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(PRICES.getClassLoader());
        List<Object> parts = new ArrayList<>(List.of(node, loading, source, Annotations.class, PRICES));
        parts.addAll(List.of(properties));
        ConfigurableApplicationContext app = Apps.start(parts.toArray());
        apps.add(app);
        return new Prices(app.getBean(PRICES));
    }

    /** Runs a transaction at the first instance. */
    private void inSnapshot(Consumer<TransactionStatus> work) {
        TransactionTemplate template = new TransactionTemplate(apps.get(0).getBean(DataSourceTransactionManager.class));
        template.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
        template.executeWithoutResult(work);
    }

    @Test
    void neitherARollbackNorAnOldSnapshotLeavesAWrongPrice() {
        Prices here = start(cluster.addClient("shop"));
        Prices there = start(cluster.node("n1"));
        inSnapshot(transaction -> {
            here.change(5);
            assertEquals(5, here.price());
            assertEquals(500, Apps.inThread(there::price).join());
            transaction.setRollbackOnly();
        });
        assertEquals(List.of(500L, 500L), List.of(here.price(), there.price()));

        inSnapshot(transaction -> {
            new JdbcTemplate(source).execute("SELECT * FROM price");
            Apps.inThread(() -> there.change(600)).join();
            assertEquals(500, here.price(), "from the snapshot");
        });
        assertEquals(List.of(600L, 600L), List.of(here.price(), there.price()));
    }

    @Test
    void aPriceThatIsLoadedBeforeTheCommitIsEvictedAfterIt() {
        Prices here = start(cluster.addClient("shop"));
        Prices there = start(cluster.node("n1"));
        inSnapshot(transaction -> {
            here.change(600);
            assertEquals(500, Apps.inThread(there::price).join());
        });
        assertEquals(600, there.price());
    }

    @Test
    void anInstanceThatRequiresTheClusterThrowsAndEvictsAfterAnOutage() {
        Prices here = start(cluster.addClient("shop"));
        assertEquals(500, here.price());
        cluster.isolate("shop");
        assertThrows(SinkronException.class, () -> here.change(600));
        assertEquals(600, database.number("SELECT cents FROM price"), "the eviction has failed after the commit");
        assertEquals(600, here.price());
        cluster.heal();
        Prices there = start(cluster.node("n1"));
        Apps.await("the eviction is made up for", () -> there.price() == 600);
    }

    @Test
    void anInstanceThatDoesNotRequireTheClusterEvictsAfterAnOutage() {
        Prices here = start(cluster.addClient("shop"), "sinkron.required=false");
        Prices there = start(cluster.node("n1"));
        assertEquals(List.of(500L, 500L), List.of(here.price(), there.price()));
        cluster.isolate("shop");
        here.change(600);
        assertEquals(List.of(600L, 500L), List.of(here.price(), there.price()));
        cluster.heal();
        Apps.await("the eviction is made up for", () -> there.price() == 600);
    }
}
