package io.sinkron.spring.cache;

import io.sinkron.spring.support.Origin;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.PriorityOrdered;

/**
 * Connects Spring's cache interceptors to Sinkron's caches, so that each annotated call gets its own
 * {@linkplain SinkronCache views}. A cache refuses the reads of any interceptor that isn't connected.
 */
@NullMarked
public final class CacheRoutes
        implements InitializingBean, ApplicationListener<ContextRefreshedEvent>, AopInfrastructureBean {
    private final ListableBeanFactory beans;
    private final CacheManager manager;
    private final List<CacheAspectSupport> aspects;

    /** @param manager Sinkron's manager, or the mock or decorator that has taken its place */
    public CacheRoutes(ListableBeanFactory beans, CacheManager manager, List<CacheAspectSupport> aspects) {
        this.beans = beans;
        this.manager = manager;
        this.aspects = aspects;
    }

    @Override
    public void afterPropertiesSet() {
        aspects.forEach(aspect -> ViewResolver.install(aspect, () -> manager, beans, true));
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent refreshed) {
        connectChild(refreshed.getApplicationContext());
    }

    /**
     * Connects the interceptors of a child context, which may use the cache manager of its parent. A child without the
     * starter is unknown to its parent until it has been refreshed.
     */
    public static void connectChild(ApplicationContext child) {
        child.getBeansOfType(CacheAspectSupport.class, false, false)
                .values()
                .forEach(aspect -> ViewResolver.install(aspect, () -> child.getBean(CacheManager.class), child, false));
        if (child.containsLocalBean("jCacheOperationSource")) {
            ContextSupport.JCacheSource.connect(child);
        }
    }

    /**
     * Connects the interceptor of JCache's annotations, and JPA's factories. An operation gets its resolver when its bean gets a proxy, so
     * this post-processor must be in place before any other one can need such a bean.
     */
    public record Hooks(BeanFactory beans) implements BeanPostProcessor, PriorityOrdered {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            Origin.watch(bean);
            return bean.getClass().getName().equals(ContextSupport.JCACHE_SOURCE)
                    ? ContextSupport.JCacheSource.replace(bean, beans)
                    : bean;
        }

        @Override
        public int getOrder() {
            return 0;
        }
    }
}
