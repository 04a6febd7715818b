package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.TestCluster;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Two instances of an application with transactions. The first is a member, and the second its client. */
record TwoInstances(TestCluster cluster, ConfigurableApplicationContext first, ConfigurableApplicationContext second)
        implements AutoCloseable {

    static class Database {
        @Bean
        DataSourceTransactionManager transactions() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    static TwoInstances start(Object... parts) {
        TestCluster cluster = TestCluster.start(1);
        return new TwoInstances(
                cluster, instance(cluster.node("n1"), parts), instance(cluster.addClient("second"), parts));
    }

    private static ConfigurableApplicationContext instance(Sinkron node, Object[] parts) {
        return Apps.start(
                Stream.concat(Stream.of(node, Database.class), Stream.of(parts)).toArray());
    }

    /** Returns a source that fails the test if a cached method asks it. */
    static <T> Supplier<T> hit() {
        return Assertions::fail;
    }

    static TransactionTemplate transaction(ConfigurableApplicationContext app) {
        return new TransactionTemplate(app.getBean(DataSourceTransactionManager.class));
    }

    /** Runs some work in a transaction of the first instance. */
    void inTransaction(Runnable work) {
        transaction(first).executeWithoutResult(status -> work.run());
    }

    Cache here(String name) {
        return first.getBean(CacheManager.class).getCache(name);
    }

    Cache there(String name) {
        return second.getBean(CacheManager.class).getCache(name);
    }

    /** Opens the entries of a cache as the older releases do. */
    CoherentCache<String, Bytes> entries(String name) {
        return cluster.node("n1").cache(name, Codec.utf8(), Codec.of("spring-json", Bytes::array, Bytes::wrap));
    }

    @Override
    public void close() {
        first.close();
        second.close();
        cluster.close();
    }
}
