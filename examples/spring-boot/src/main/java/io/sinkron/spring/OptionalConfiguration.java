package io.sinkron.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.micrometer.SinkronMetrics;
import io.sinkron.spring.cache.CacheMeters;
import io.sinkron.spring.cache.SinkronCacheManager;
import java.time.Duration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.integration.support.locks.LockRegistry;

/** Defines the beans for optional libraries. Each nested class applies only if its library is on the class path. */
@NullMarked
@Configuration(proxyBeanMethods = false)
final class OptionalConfiguration implements AopInfrastructureBean {
    /**
     * A SpEL expression that is true if Sinkron's health indicator is enabled. Like Spring Boot's own indicators, it
     * falls back to {@code management.health.defaults.enabled}.
     */
    static final String IS_HEALTH_ON =
            "#{!'${management.health.sinkron.enabled:${management.health.defaults.enabled:true}}'.equalsIgnoreCase('false')}";

    private static final String INDICATOR = "sinkronHealthIndicator";

    private OptionalConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static class Meters implements AopInfrastructureBean {
        /** Lazy, so that an application without a meter registry doesn't start the thread that polls the node. */
        @Bean
        @Lazy
        @ConditionalOnMissingBean
        SinkronMetrics sinkronMetrics(Sinkron node) {
            return new SinkronMetrics(node, Duration.ofSeconds(5));
        }

        /** Binds the meters of all caches, because Spring Boot itself binds only the caches that exist at startup. */
        @Bean
        @Lazy
        MeterBinder sinkronCacheMeters(ObjectProvider<CacheManager> managers) {
            return registry -> managers.forEach(manager -> {
                if (CircularBeans.bare(manager) instanceof SinkronCacheManager own) {
                    CacheMeters.bind(own, registry);
                }
            });
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnMissingBean(name = INDICATOR)
    @ConditionalOnExpression(IS_HEALTH_ON)
    static class Indicator implements AopInfrastructureBean {
        @Bean(INDICATOR)
        HealthIndicator indicator(NodeHealth health) {
            return () -> {
                NodeHealth.Report report = health.report();
                return Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockProvider.class)
    static class ShedLock implements AopInfrastructureBean {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        SinkronLockProvider sinkronLockProvider(Sinkron node, UsedServices used, Environment environment) {
            used.add(ServiceKind.LOCKS);
            return new SinkronLockProvider(node, Namespace.of(environment).name());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockRegistry.class)
    static class Integration implements AopInfrastructureBean {
        @Bean
        @ConditionalOnMissingBean(LockRegistry.class)
        SinkronLockRegistry sinkronLockRegistry(Sinkron node, UsedServices used) {
            used.add(ServiceKind.LOCKS);
            return new SinkronLockRegistry(node);
        }
    }
}
