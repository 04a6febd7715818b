package shop;

import com.zaxxer.hikari.HikariDataSource;
import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Factory;
import io.micronaut.context.annotation.Value;
import jakarta.inject.Singleton;

/** Provides a connection pool, which Micronaut closes at the shutdown. */
@Factory
public class Database {
    @Singleton
    @Bean(preDestroy = "close")
    HikariDataSource pool(@Value("${datasources.default.url}") String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setAutoCommit(false);
        return pool;
    }
}
