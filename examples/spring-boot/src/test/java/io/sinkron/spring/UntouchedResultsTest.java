package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Sinkron;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** Only a reactive transaction concerns the locks, so other methods of a transactional bean return their own results. */
class UntouchedResultsTest {
    private static final Mono<String> RESULT = Mono.just("EUR");

    @EnableTransactionManagement
    static class Database {
        @Bean
        DataSourceTransactionManager transactionManager() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    static class Prices {
        public Mono<String> withoutTransaction() {
            return RESULT;
        }

        @Transactional
        public Mono<String> inBlockingTransaction() {
            return RESULT;
        }
    }

    @Test
    void aMethodWithoutAReactiveTransactionReturnsItsOwnResult() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Database.class, Prices.class)) {
            assertSame(RESULT, app.getBean(Prices.class).withoutTransaction());
            assertSame(RESULT, app.getBean(Prices.class).inBlockingTransaction());
        }
    }
}
