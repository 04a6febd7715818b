package io.sinkron.spring;

import io.sinkron.logging.Log;
import io.sinkron.spring.cache.ProviderChoice;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.cache.CacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;

/**
 * Provides in-memory caches to an application that has {@code spring.cache.type=sinkron} while the starter is switched
 * off or excluded. Without this class, Spring Boot would reject that cache type. Letting Spring Boot choose a provider
 * would be unsafe, because it might choose a Redis server that the application uses for something else.
 */
@NullMarked
@AutoConfiguration(
        after = SinkronAutoConfiguration.class,
        beforeName = "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration")
@ConditionalOnProperty(name = "spring.cache.type", havingValue = "sinkron")
@ConditionalOnBean(CacheAspectSupport.class)
@ConditionalOnMissingBean(value = CacheManager.class, name = "cacheResolver")
final class SwitchedOffAutoConfiguration implements AopInfrastructureBean {
    private static final Log LOG = Log.of(SwitchedOffAutoConfiguration.class);

    @Bean
    ConcurrentMapCacheManager cacheManager() {
        LOG.info("Sinkron is switched off, so Spring's caches are maps in this process, without bounds or expiry."
                + " For another provider, change spring.cache.type");
        return new ConcurrentMapCacheManager();
    }

    @Bean
    static BeanDefinitionRegistryPostProcessor sinkronProviderBeans(ConfigurableApplicationContext context) {
        return registry -> ProviderChoice.keepOtherBeans(context, registry);
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ConfigurationPropertiesBindHandlerAdvisor sinkronCacheTypeAdvisor() {
        return (ConfigurationPropertiesBindHandlerAdvisor & AopInfrastructureBean) ProviderChoice::ignoringType;
    }
}
